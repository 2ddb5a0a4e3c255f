using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Makes the warnings and the <see cref="SourceReport"/> of a workbook. Its readers are unknown, so it names only the tables in its query,
/// and those that no grant restricts.
/// </summary>
internal sealed class SourceReporter(DatasetCatalog catalog, IReadOnlyCollection<string> named)
{
    private const int MaxVersions = 500;
    private const int MaxFiles = 50_000;

    private readonly DatasetCatalog _datasets = catalog.OfApp().ForStatement();

    public async Task<(List<string> Warnings, SourceReport Report)> DescribeAsync(
        IReadOnlyList<SourceRead> reads, List<HealthIssue> issues, CancellationToken ct)
    {
        var (warnings, gaps) = (new List<string>(), new List<ReportedGap>());
        foreach (var ofTable in issues.GroupBy(issue => issue.Table))
        {
            var isShown = await IsShownAsync(ofTable.Key, ct);
            warnings.AddRange(ofTable.Select(issue => issue.ToWarning(isShown)));
            if (isShown) gaps.AddRange(await FindGapsAsync(ofTable.Key, ct));
        }

        return ([.. warnings.Distinct()], new SourceReport(await FindVersionsAsync(reads, ct), gaps));
    }

    private async Task<DeltaSnapshot?> FindAsync(string name, CancellationToken ct) =>
        (await _datasets.Relations.FindOrUnreadableAsync(name, ct)).Table;

    // A table is as restricted as its sources.
    private async Task<bool> IsShownAsync(string name, CancellationToken ct)
    {
        if (named.Contains(name)) return true;
        var sources = TableLineage.Of((await FindAsync(name, ct))?.Metadata).Sources.Where(source => source.EndedAt is null);
        foreach (var subject in sources.Select(source => source.Name).Prepend(DataUse.Dataset(name)))
        {
            if (await catalog.Access.IsClosedAsync(subject, ct)) return false;
        }

        return true;
    }

    private async Task<List<ReportedVersion>> FindVersionsAsync(IReadOnlyList<SourceRead> reads, CancellationToken ct)
    {
        var versions = new List<ReportedVersion>();
        var open = new Queue<(SourceRead Read, string By)>(reads.Select(read => (read, "this workbook")));
        while (versions.Count < MaxVersions && open.TryDequeue(out var next))
        {
            var (read, version) = (next.Read, new ReportedVersion(next.Read.Dataset, next.Read.Version, next.By));
            if (versions.Contains(version) || !TableHealth.IsStored(read.Dataset) || !await IsShownAsync(read.Dataset, ct)) continue;
            versions.Add(version);
            foreach (var upstream in await FindReadsAsync(read, ct)) open.Enqueue((upstream, read.Dataset));
        }

        return versions;
    }

    private async Task<List<SourceRead>> FindReadsAsync(SourceRead read, CancellationToken ct)
    {
        // A table that has never had a source needs no earlier version.
        if (await FindAsync(read.Dataset, ct) is not { } table || table.Metadata.Id != read.TableId
            || TableLineage.Of(table.Metadata).Sources.Count == 0)
            return [];
        try
        {
            if (table.Version != read.Version) table = await _datasets.Log.ReadAsync(table, new(read.Dataset, read.Version), ct);
            return [.. ReadChecks.ReadsOf(table)];
        }
        catch (DeltaException)
        {
            return []; // That version is no longer retained.
        }
    }

    private async Task<IEnumerable<ReportedGap>> FindGapsAsync(string name, CancellationToken ct)
    {
        var (_, _, files) = await UnloadedList.ReadIssuesAsync(_datasets.Store, name, MaxFiles, ct);
        if (await FindAsync(name, ct) is { } table) files.AddRange(FileIssue.InLog(table));
        return from file in files
               let start = file.Path.LastIndexOf('/') + 1
               orderby file.Path
               group file.Path[start..] by (Folder: file.Path[..start].TrimEnd('/'), Problem: ProblemOf(file)) into same
               select new ReportedGap(name, same.Key.Folder, [.. same], same.Key.Problem);
    }

    private static string ProblemOf(FileIssue file) => file switch
    {
        { Kind: FileIssueKind.NotLoaded } => $"Not loaded. {file.Reason}",
        { LostValues: > 0 } => $"Lost {ReadReport.Plural(file.LostValues, "value")}. {file.Reason}",
        _ => file.Reason,
    };
}
