using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds, by lineage and history, where a person's data may be although no search for her identifier finds it.</summary>
internal sealed class SubjectCopies
{
    private const int NamesPerLine = 100;

    private readonly Dictionary<string, SubjectReceipt> _datasets;
    private readonly List<string> _derived;
    private readonly List<string> _unverified;

    public SubjectCopies(DerivationGraph graph, SubjectPlan plan, IReadOnlyList<SubjectReceipt> receipts)
    {
        _datasets = plan.Places.Zip(receipts).Where(pair => pair.First.Place == DatasetFolders.Container)
            .ToDictionary(pair => pair.First.Name, pair => pair.Second);
        _derived = graph.DerivedFrom(Datasets(receipt => HadRows(receipt) || receipt.Rest.Count > 0));
        var unsearchable = Datasets(receipt => receipt.Trace is { IsIncomplete: true }).Concat(graph.Orphans);
        _unverified = [.. graph.DerivedFrom(unsearchable).Union(graph.Orphans).Except(_derived)];
    }

    /// <summary>The models that were trained on affected datasets.</summary>
    public IReadOnlyList<string> Models => Named(_derived, DataUse.Model(""));

    /// <summary>The rows that earlier versions had.</summary>
    public IEnumerable<SubjectPlace> EarlierVersions => _datasets.Where(dataset => dataset.Value.Trace?.EarlierRows > 0)
        .Select(dataset => new SubjectPlace("earlier versions", dataset.Key, dataset.Value.Trace!.EarlierRows));

    /// <summary>What may remain.</summary>
    public IEnumerable<SubjectRest> Remains()
    {
        const string Unverified = "whose sources can no longer be fully searched";
        return UnmatchedRows()
            .Concat(Describe(_derived, "which may have the person's data in another column or form"))
            .Concat(Describe(_unverified, Unverified))
            .Concat(Lines($"models, {Unverified}", Named(_unverified, DataUse.Model("")), "until they are retrained or deleted"));
    }

    private static bool HadRows(SubjectReceipt receipt) => receipt.Rows > 0 || receipt.Trace?.EarlierRows > 0;

    private static List<string> Named(IEnumerable<string> all, string prefix) =>
    [
        .. all.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..])
            .Order(StringComparer.Ordinal),
    ];

    private static string Quote(IEnumerable<string> names) => $"'{string.Join("', '", names)}'";

    private static IEnumerable<SubjectRest> Lines(string what, IEnumerable<string> names, string until) =>
        names.Chunk(NamesPerLine).Select(some => new SubjectRest($"{what}: {Quote(some)}", until));

    private IEnumerable<string> Datasets(Func<SubjectReceipt, bool> isWanted) =>
        _datasets.Where(dataset => isWanted(dataset.Value)).Select(dataset => DataUse.Dataset(dataset.Key));

    private IEnumerable<SubjectRest> UnmatchedRows()
    {
        const string Until = "until you erase them by another column";
        foreach (var (name, receipt) in _datasets)
        {
            if (receipt.Trace is not { } trace) continue;
            if (trace.LostColumns.Count > 0 && (HadRows(receipt) || trace.IsIncomplete))
                yield return new($"rows of dataset '{name}', which no longer has the column {Quote(trace.LostColumns)}", Until);
            else if (trace.HasUpdates && HadRows(receipt))
                yield return new($"rows and old files of dataset '{name}', if a statement changed or removed their identifier", Until);
        }
    }

    private List<SubjectRest> Describe(List<string> names, string why)
    {
        var datasets = Named(names, DataUse.Dataset("")).Where(_datasets.ContainsKey);
        List<SubjectRest> rests =
        [
            .. Lines($"derived datasets and their earlier versions, {why}", datasets,
                "until they are deleted, or recomputed and their earlier versions expire"),
            .. Lines($"exports, {why}", Named(names, DerivationGraph.External), "until they are deleted there"),
        ];
        // An app may have millions.
        if (Named(names, DataUse.Result("")) is { Count: > 0 } jobs)
        {
            var more = jobs.Count > NamesPerLine ? $" and {SqlText.Number(jobs.Count - NamesPerLine)} more" : "";
            rests.Add(new($"results, specs and working files of jobs, {why}: {Quote(jobs.Take(NamesPerLine))}{more}",
                "until the jobs are deleted"));
        }

        return rests;
    }
}
