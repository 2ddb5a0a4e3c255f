using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Finds whether a table, or some of its partitions, lack changes of the tables that they were computed from.</summary>
/// <param name="datasets">The app's catalog.</param>
/// <param name="table">The table.</param>
/// <param name="hasTarget">Whether a freshness target says how far the table's last write may be behind.</param>
internal sealed partial class SourceLag(DatasetCatalog datasets, DeltaSnapshot table, bool hasTarget)
{
    private const int MaxShownPartitions = 3;

    private readonly ReadChecks _checks = new(datasets, table);
    private readonly List<string> _sources = [.. TableHealth.SourcesOf(table, onlyDirect: true)];

    /// <summary>What the table lacks; null for nothing.</summary>
    public async Task<string?> FindAsync(CancellationToken ct)
    {
        if (ViewState.Of(table) is { } view)
        {
            return !hasTarget && await IsBehindAsync(view, ct)
                ? $"a source of '{table.Dataset}' has changed since its last refresh." : null;
        }

        if (ReadRecord.Of(table) is { Count: > 0 } records) return await FindByRecordsAsync(records, ct);
        return !hasTarget && await HasLoadedSinceAsync(table.CommittedAt, ct)
            ? $"a source of '{table.Dataset}' has loaded files since it was written." : null;
    }

    private async Task<bool> IsBehindAsync(ViewState view, CancellationToken ct)
    {
        var reads = view.Reads().Where(read => TableHealth.IsStored(read.Dataset)).ToList();
        return (await Concurrent.SelectAsync(reads, read => _checks.HasChangedAsync(read, ct), ct)).Any(changed => changed != false);
    }

    private async Task<string?> FindByRecordsAsync(List<ReadRecord> records, CancellationToken ct)
    {
        if (table.Metadata.PartitionColumns.Count == 0 || (table.Files.Count == 0 && records.Count == 1))
        {
            return !hasTarget && await IsBehindAsync(records[0], ct)
                ? $"a source of '{table.Dataset}' has changed since it was written." : null;
        }

        // The oldest record comes first, because its check reads the commits that the others need.
        var isBehind = await Concurrent.SelectAsync([.. records.AsEnumerable().Reverse()], record => IsBehindAsync(record, ct), ct);
        Array.Reverse(isBehind);
        var latest = records.Index().SelectMany(one => one.Item.Partitions, (one, key) => (Key: key, one.Index))
            .DistinctBy(one => one.Key).ToDictionary();
        var behind = new List<DeltaAdd>();
        foreach (var files in table.Files.Values.GroupBy(file => ReadRecord.KeyOf(file.PartitionValues)))
        {
            var isRecorded = latest.TryGetValue(files.Key, out var index) && records[index].Reads.Count > 0;
            var written = TableCommit.TimeOf(files.Max(file => file.ModificationTime)) ?? table.CommittedAt;
            var lacksChanges = isRecorded ? isBehind[index] : await HasLoadedSinceAsync(written, ct);
            var isAllowed = hasTarget && isRecorded && index == 0;
            if (lacksChanges && !isAllowed) behind.Add(files.First());
        }

        var filled = records.Index().Where(one => one.Item.IsOfEmptyPeriod() && isBehind[one.Index] && !(hasTarget && one.Index == 0))
            .Select(one => one.Item).ToList();
        if (behind.Count == 0) return filled.Count == 0 ? null : Describe(filled);
        return filled.Count == 0 ? Describe(behind) : $"{Describe(behind)} Also, {Describe(filled)}";
    }

    // A table that was written as a whole is a snapshot, unless it is about a period, or files are delivered to one of its sources.
    private async Task<bool> IsBehindAsync(ReadRecord record, CancellationToken ct)
    {
        if (record.ReplacesAll && record.Reads.All(read => read.Period is null)
            && await LastLoadAsync([.. TableHealth.SourcesOf(table)], ct) is null)
            return false;
        foreach (var read in record.Reads.Where(read => _sources.Contains(read.Dataset)))
        {
            if (await _checks.HasChangedAsync(read, ct) == true) return true;
        }

        return false;
    }

    // For rows without a record. The times of blobs are whole seconds.
    private async Task<bool> HasLoadedSinceAsync(DateTimeOffset written, CancellationToken ct) =>
        await LastLoadAsync(_sources, ct) > written.AddSeconds(1);

    private async Task<DateTimeOffset?> LastLoadAsync(List<string> sources, CancellationToken ct) =>
        (await Concurrent.SelectAsync(sources, name => datasets.Relations.OnceAsync(name, nameof(SourceLag), async () =>
            FileRecords.Of((await datasets.Relations.FindAsync(name, ct)).Table).Values
                .Where(file => file.Hash is not null).Max(file => (DateTimeOffset?)file.At)), ct)).Max();

    // A warning may outlive an erasure, so it has only the values of calendar columns.
    private string Describe(List<DeltaAdd> partitions)
    {
        var snapshot = DatasetCatalog.SnapshotOf(table, partitions);
        var shown = snapshot.Columns.Where(column => PeriodFilter.IsCalendar(column.Name, column.Type)).Select(one => one.Name).ToHashSet();
        var names = snapshot.Files.Select(file => string.Join('/', snapshot.PartitionColumns.Zip(file.Partition)
                .Where(pair => shown.Contains(pair.First)).Select(pair => $"{pair.First}={pair.Second ?? "null"}")))
            .Where(name => name.Length > 0).Distinct().Order(StringComparer.Ordinal).ToList();
        return $"a source of '{table.Dataset}' has changed for {ReadReport.Plural(partitions.Count, "partition")}"
            + $"{Listed(names)}. Run the job again for each, and delete the rows of those for which it finds none.";
    }

    // Such a period has no partition, so the dates in its filter name it.
    private string Describe(List<ReadRecord> emptyPeriods)
    {
        var dates = emptyPeriods.SelectMany(record => record.Reads).SelectMany(read => Date().Matches(read.Period?.Predicate ?? ""))
            .Select(date => date.Value).Distinct().Order(StringComparer.Ordinal).ToList();
        return $"a source of '{table.Dataset}' has changed for {ReadReport.Plural(emptyPeriods.Count, "period")} in which the job found "
            + $"no rows{Listed(dates)}. Run the job again for each.";
    }

    private static string Listed(List<string> names) => names.Count == 0 ? ""
        : $" ({string.Join(", ", names.Take(MaxShownPartitions))}{(names.Count > MaxShownPartitions ? ", …" : "")})";

    [GeneratedRegex("(?<=')[0-9]{4}-[0-9]{2}(?:-[0-9]{2})?")]
    private static partial Regex Date();
}
