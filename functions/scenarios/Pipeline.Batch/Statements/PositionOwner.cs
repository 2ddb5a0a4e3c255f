using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Finds a job's position in its output, and checks that it is the job's own. A position is stored under the ids of its table and of the
/// job. Two claims beside it record which workflow it belongs to, and which table had the source's name. Version 1.1 stored none, so the
/// first run that commits afterwards claims the position.
/// </summary>
/// <param name="spec">The job.</param>
/// <param name="table">The incremental table, as the spec names it.</param>
/// <param name="source">Its latest version.</param>
/// <param name="output">The latest version of the output; null if there is none.</param>
internal sealed class PositionOwner(BatchSpec spec, DatasetVersion table, DeltaSnapshot source, DeltaSnapshot? output)
{
    private const string SourceClaims = $"{ReadPosition.Prefix}source/";
    private const string WorkflowClaims = $"{ReadPosition.Prefix}workflow/";

    private readonly string _prefix = ReadPosition.PrefixOf(source);
    private readonly bool _isNamed = table.Checkpoint is not "";
    private readonly string _name = table.Checkpoint is "" ? spec.Name : table.Checkpoint!;

    /// <summary>The position, and the claims that commit with it.</summary>
    /// <param name="mayRepeat">Whether reading rows again does no harm.</param>
    /// <exception cref="StorageException">The job would skip rows, or write them twice.</exception>
    public (ReadPosition Position, IReadOnlyList<ReadPosition> Claims) Find(bool mayRepeat)
    {
        var position = Read(_prefix + _name, source.Version);
        var ofSource = Read($"{SourceClaims}{Fingerprint.Of(source.Dataset)}/{_name}", Hash(source.Metadata.Id));
        var ofWorkflow = Read($"{WorkflowClaims}{source.Metadata.Id}/{_name}", Hash(table.Workflow));
        if (!_isNamed && output?.Transactions.ContainsKey(position.AppId) == false && Stored(_prefix).FirstOrDefault() is { } other)
            throw Taken("a job with another name", other[_prefix.Length..], _name);
        if (!_isNamed && IsOthers(ofWorkflow))
            throw Taken($"a job or step '{_name}' outside this {(table.Workflow is "" ? "job" : "workflow")}", _name, "NEW-NAME");
        if (!mayRepeat && (position.From == ReadPosition.Lost || ofSource.From == ReadPosition.Lost))
            throw Repeats($"Dataset '{output!.Dataset}' was replaced since the last run, so it is unknown which rows it has.");
        List<ReadPosition> claims = _isNamed ? [ofSource] : [ofSource, ofWorkflow];
        if (output?.Transactions.ContainsKey(position.AppId) == false && FindInFormerLog(mayRepeat) is { } former)
            return (former, [position, .. claims]);
        if (!mayRepeat && position.From == ReadPosition.None && (IsOthers(ofSource) || HasUnclaimedPosition()))
            throw Repeats($"Dataset '{source.Dataset}' is not the table that earlier runs read: it was deleted and created again.");
        return (position, claims);
    }

    // The job's position from before the table was renamed or brought back, which stays as it is; null for none.
    private ReadPosition? FindInFormerLog(bool mayRepeat)
    {
        foreach (var (id, lastVersion) in (TableLineage.Of(source.Metadata).FormerLogs ?? []).Reverse())
        {
            var position = Read($"{ReadPosition.Prefix}{id}/{_name}", source.Version);
            if (position.From == ReadPosition.None || (!_isNamed && IsOthers(Read($"{WorkflowClaims}{id}/{_name}", Hash(table.Workflow)))))
                continue;
            if (position.From >= 0 && position.From <= lastVersion) return position with { To = position.From };
            return mayRepeat ? null
                : throw Repeats($"Earlier runs have read '{source.Dataset}' under another name, up to an unknown version.");
        }

        return null;
    }

    private static bool IsOthers(ReadPosition claim) => claim.From >= 0 && claim.From != claim.To;

    /// <summary>A hash in place of a version. It has 60 bits, and so is never negative.</summary>
    public static long Hash(string text) =>
        long.Parse(Fingerprint.Of(text).AsSpan(0, 15), NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    private ReadPosition Read(string id, long next) => new(id, ReadPosition.Stored(output, id), next);

    private IEnumerable<string> Stored(string prefix) =>
        from txn in output?.Transactions.Values ?? []
        where txn.Version >= 0 && txn.AppId.StartsWith(prefix, StringComparison.Ordinal)
        select txn.AppId;

    // This job's position in another table, from before claims were stored.
    private bool HasUnclaimedPosition() => !Stored(SourceClaims).Any(IsOwn) && Stored(ReadPosition.Prefix).Any(IsOwn);

    private bool IsOwn(string id) => id.EndsWith($"/{_name}", StringComparison.Ordinal);

    private StorageException Taken(string by, string toContinue, string toStartOver) => new(
        $"Dataset '{output!.Dataset}' already has rows of '{source.Dataset}' from {by}. "
        + $"To continue where that one stopped, set \"incremental\": \"{toContinue}\". "
        + $"To read all rows again, set \"incremental\": \"{toStartOver}\".");

    private static StorageException Repeats(string cause) => new(
        $"{cause} To start over, delete the output. To add all rows to it as they are, give \"incremental\" a new name.");
}
