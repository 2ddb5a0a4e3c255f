using System.Collections.Concurrent;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The commits of one source, and the periods that they have changed. The partitions of a report share each request.</summary>
internal sealed class SourceCommits(DatasetCatalog datasets, DeltaSnapshot source)
{
    // A commit that has cut more files of a period counts as a change of that period.
    private const int MaxCuts = 16;

    private readonly ConcurrentDictionary<long, Lazy<Task<TableCommit?>>> _commits = [];
    private readonly ConcurrentDictionary<(string Path, string Columns), Lazy<Task<List<RowGroupStatistics>?>>> _lostDays = [];
    private readonly Dictionary<long, Task<TableDiff>> _diffs = [];

    /// <summary>The commit of a version; null if it has expired.</summary>
    public Task<TableCommit?> AtAsync(long version, CancellationToken ct) =>
        _commits.GetOrAdd(version, _ => new(() => datasets.Log.CommitAtAsync(source, version, ct))).Value;

    /// <summary>Whether the commits that follow a version may have added or removed rows of a read's period.</summary>
    /// <exception cref="UntrackedRowsException">That version is no longer retained.</exception>
    public async Task<bool> MayChangeAsync(SourceRead read, long before, IReadOnlyList<TableCommit> commits, CancellationToken ct)
    {
        var (whole, cuts) = (new List<DeltaAdd>(), new List<List<FileCut>>());
        foreach (var (index, commit) in commits.Index())
        {
            var removed = commit.Removed.Count == 0 ? [] : await RemovedByAsync(before, commits, index, ct);
            var own = FileCut.In(commit, removed);
            whole.AddRange(commit.Added.Except(own.Select(cut => cut.Rest)).Concat(removed.Except(own.Select(cut => cut.Source))));
            if (own.Count > 0) cuts.Add(own);
        }

        if (whole.Count > 0 && await read.MayNeedAnyAsync(source, whole, ct)) return true;
        foreach (var ofCommit in cuts)
        {
            if (await MayHaveLostRowsAsync(read, ofCommit, ct)) return true;
        }

        return false;
    }

    // Only the action that added a file has its statistics. One earlier version serves all the commits from the index on.
    private async Task<IReadOnlyList<DeltaAdd>> RemovedByAsync(
        long before, IReadOnlyList<TableCommit> commits, int index, CancellationToken ct)
    {
        Task<TableDiff>? diff;
        lock (_diffs)
        {
            if (!_diffs.TryGetValue(before + 1 + index, out diff))
            {
                diff = TableDiff.OfAsync(datasets.Log, source, before + index, [.. commits.Skip(index)], ct);
                for (var later = index; later < commits.Count; later++) _diffs.TryAdd(before + 1 + later, diff);
            }
        }

        var paths = commits[index].Removed.Select(file => file.Path).ToHashSet();
        return [.. (await diff).Removed.Where(file => paths.Contains(file.Path))];
    }

    private async Task<bool> MayHaveLostRowsAsync(SourceRead read, List<FileCut> cuts, CancellationToken ct)
    {
        var columns = read.ColumnsIn(source);
        var ofPeriod = (await read.KeepAsync(source, cuts.ConvertAll(cut => cut.Source), ct)).Select(file => file.Key).ToHashSet();
        if (columns.Count == 0 || ofPeriod.Count > MaxCuts) return true;
        foreach (var cut in cuts.Where(cut => ofPeriod.Contains(cut.Source.Key)))
        {
            var key = (cut.Rest.Path, string.Join(',', columns.Select(column => column.Name)));
            var days = await _lostDays.GetOrAdd(key, _ => new(() => cut.FindLostDaysAsync(datasets, source, columns, ct))).Value;
            if (days is null || (days.Count > 0 && (await read.KeepAsync(columns, days, ct)).Contains(true))) return true;
        }

        return false;
    }
}
