using BitFaster.Caching.Lru;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Finds whether the files that a source has not loaded all lie outside the periods that a result has read of that source.</summary>
/// <param name="datasets">The app's catalog.</param>
/// <param name="result">The table or materialized view.</param>
internal sealed class RejectedFiles(DatasetCatalog datasets, DeltaSnapshot result)
{
    // A longer list is not read, and concerns every period.
    private const int MaxFiles = 256;

    // By the fingerprint of a period and the files' statistics.
    private static readonly ConcurrentLru<string, bool> s_overlaps = new(capacity: 16_384);

    /// <summary>Whether no such file concerns the result.</summary>
    /// <param name="name">The source.</param>
    /// <param name="sources">All direct and indirect sources of the result.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task<bool> AreOfOtherPeriodsAsync(string name, List<string> sources, CancellationToken ct)
    {
        if (await FindAsync(name, ct) is not { } source || PeriodsOf(source) is not { Count: > 0 } reads) return false;
        if (await IsAlsoIndirectAsync(name, sources, ct)) return false;
        var list = await datasets.Relations.OnceAsync(
            name, nameof(RejectedFiles), () => UnloadedList.ReadShortAsync(datasets.Store, name, MaxFiles, ct));
        if (list is null || list.Entries.Values.Any(entry => entry.Statistics is null)) return false;
        var statistics = list.Entries.Values.Select(entry => entry.Statistics!).Distinct().ToList();
        foreach (var read in reads)
        {
            if (await MayOverlapAsync(read, read.ColumnsIn(source), statistics, ct)) return false;
        }

        return true;
    }

    private static async Task<bool> MayOverlapAsync(SourceRead read, List<ColumnSchema> columns, List<string> files, CancellationToken ct)
    {
        var groups = files.Select(file => DeltaStatistics.Read(file, columns)).OfType<RowGroupStatistics>().ToList();
        if (columns.Count == 0 || groups.Count < files.Count) return true;
        var key = Fingerprint.Of([read.Period!.Predicate, .. columns.Select(column => $"{column.StoredName} {column.Type}"), .. files]);
        if (!s_overlaps.TryGet(key, out var overlaps))
            s_overlaps.AddOrUpdate(key, overlaps = groups.Count > 0 && (await read.KeepAsync(columns, groups, ct)).Contains(true));
        return overlaps;
    }

    private async Task<DeltaSnapshot?> FindAsync(string name, CancellationToken ct) =>
        (await datasets.Relations.FindOrUnreadableAsync(name, ct)).Table;

    // The reads of the source behind all rows of the result; none if some rows have an unknown period.
    private List<SourceRead> PeriodsOf(DeltaSnapshot source)
    {
        List<IEnumerable<SourceRead>> runs = ViewState.Of(result) is { } view ? [view.Reads()] : [.. RecordedRuns()];
        var reads = runs.ConvertAll(run => run.Where(read => read.Dataset == source.Dataset).ToList());
        var areKnown = reads.TrueForAll(
            run => run.Count > 0 && run.TrueForAll(read => read.Period is not null && read.TableId == source.Metadata.Id));
        return areKnown ? [.. reads.SelectMany(run => run)] : [];
    }

    private IEnumerable<IEnumerable<SourceRead>> RecordedRuns()
    {
        var records = ReadRecord.Of(result);
        var hasOtherRows = ReadRecord.KeysOf(result.Files.Values).Except(records.SelectMany(record => record.Partitions)).Any();
        return hasOtherRows ? [] : records.Select(record => record.Reads);
    }

    private async Task<bool> IsAlsoIndirectAsync(string name, List<string> sources, CancellationToken ct) =>
        TableLineage.Of(result.Metadata).Sources.Any(source => source.Via is not null && source.Name == DataUse.Dataset(name))
        || (await Concurrent.SelectAsync(sources, other => FindAsync(other, ct), ct))
            .Any(other => other is not null && TableHealth.SourcesOf(other).Contains(name));
}
