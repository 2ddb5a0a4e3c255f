using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Carries the records of the files that the tasks of a COPY INTO have read to its commit, in one blob for each task.</summary>
internal static class TaskRecords
{
    public static async Task WriteAsync(
        IObjectStore store, FooterReader footers, BatchPlan plan, JobRun run, TaskInput input, CancellationToken ct)
    {
        if (plan.Records is not { AwaitsTasks: true }) return;
        var files = input.Slices.Where(file => ConnectedName.Is(file.Slice.Path))
            .OrderByDescending(file => HasStart(file.Slice)).DistinctBy(file => file.Slice.Path).ToList();
        if (files.Count == 0) return;
        var filled = plan.Tables.SelectMany(table => table.PartitionColumns.Concat(table.Defaults?.Keys ?? []));
        var needed = plan.Written().Select(column => column.Name).Except(filled, StringComparer.OrdinalIgnoreCase).ToList();
        var records = await Concurrent.SelectAsync(files, async file =>
        {
            var own = file.Local.Converted?.Footer.Columns ?? file.Local.Columns;
            var missing = needed.Except(own.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).ToList();
            var record = await IdentifyAsync(store, footers, file.Slice, file.Local, ct);
            return LoadRules.DescribeByDefault(record, file.Local.Findings ?? new FileFindings(record.Hash), missing);
        }, ct);
        var name = ContentHash.Of(string.Join('\n', records.Select(record => $"{record.Name} {record.Hash}")));
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(records, StoredJson.Options));
        await store.WriteAsync(JobFiles.Container, $"{FolderOf(run)}{name}.json", json, WriteCondition.None, ct);
    }

    public static async Task<IEnumerable<FileRecord>> ReadAsync(IObjectStore store, JobRun run, CancellationToken ct)
    {
        var blobs = await store.ListAsync(JobFiles.Container, FolderOf(run), ct).ToListAsync(ct);
        var byTask = await Concurrent.SelectAsync(blobs, async blob =>
        {
            var records = await store.ReadJsonAsync<FileRecord[]>(JobFiles.Container, blob.Path, StoredJson.Options, ct);
            return records.Select(record => record with { At = blob.LastModified });
        }, ct);
        return byTask.SelectMany(records => records).OrderBy(record => record.Hash is null).DistinctBy(record => record.Name);
    }

    /// <summary>Checks for the duplicates that show only now that the tasks have read the files.</summary>
    /// <param name="table">The table.</param>
    /// <param name="ledger">Its records after the commit.</param>
    /// <param name="loaded">The records of the tasks, each with its name in the ledger, which a pseudonymised table conceals.</param>
    /// <exception cref="IncompatibleColumnsException">One is a duplicate, and the table rejects those.</exception>
    public static void RejectDuplicates(
        DeltaSnapshot table, List<FileRecord> ledger, IEnumerable<(FileRecord File, FileRecord Stored)> loaded)
    {
        if (LoadOptions.Of(table).Duplicates != LoadPolicy.Reject) return;
        var duplicates = ledger.Where(file => file.Find(FileDefectKind.Duplicate) is not null).Select(file => file.Name).ToHashSet();
        var rejected = loaded.Where(one => duplicates.Contains(one.Stored.Name)).Select(one => one.File.Name).ToList();
        if (rejected.Count == 0) return;
        throw new IncompatibleColumnsException($"Nothing was loaded, as these files equal others: {FileNames.Some(rejected)}. "
            + $"Remove or exclude them, or to count their rows again, run {LoadOptions.Statement(table.Dataset, "duplicates", "allow")}.");
    }

    private static async Task<FileRecord> IdentifyAsync(
        IObjectStore store, FooterReader footers, ParquetSlice slice, LocalSlice local, CancellationToken ct)
    {
        var record = new FileRecord(ExternalDeliveries.NameOf(slice.Path), local.RowGroups.Sum(group => group.Rows), default);
        if (local.Converted is { } converted)
            return record with { Rows = converted.Footer.Rows, Bytes = local.BytesFetched };
        if (RowFileVersion.Is(slice.ETag)) return await IdentifyNetCdfAsync(store, slice, record, ct);
        return await store.FindAsync(slice.Container, slice.Path, ct) is { } file && file.Is(slice.ETag)
            ? record with { Hash = await ContentHash.OfParquetAsync(store, footers, file, ct), Bytes = file.Length }
            : throw ConditionFailedException.ChangedDuringJob(slice.Container, slice.Path);
    }

    // Of the tasks that share such a file, the first one hashes it.
    private static async Task<FileRecord> IdentifyNetCdfAsync(
        IObjectStore store, ParquetSlice slice, FileRecord record, CancellationToken ct)
    {
        var version = RowFileVersion.Parse(slice.ETag);
        var file = new ObjectInfo(slice.Container, slice.Path, version.Length, version.ETag, default);
        return record with { Hash = HasStart(slice) ? await ContentHash.OfNetCdfAsync(store, file, ct) : null, Bytes = file.Length };
    }

    private static bool HasStart(ParquetSlice slice) => slice.RowGroups.Contains(0);

    private static string FolderOf(JobRun run) => $"{JobFiles.Work(run.JobId, run.Run)}records/";
}
