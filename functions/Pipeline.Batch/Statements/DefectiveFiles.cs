using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Carries the records of defective files from the tasks of a COPY INTO to its commit. A sound file costs no request.</summary>
internal static class DefectiveFiles
{
    public static async Task WriteAsync(IObjectStore store, BatchPlan plan, JobRun run, TaskInput input, CancellationToken ct)
    {
        if (plan.Records is not { AwaitsTasks: true }) return;
        var filled = plan.Tables.SelectMany(table => table.PartitionColumns.Concat(table.Defaults?.Keys ?? []));
        var needed = plan.Written().Select(column => column.Name).Except(filled, StringComparer.OrdinalIgnoreCase).ToList();
        foreach (var (slice, local) in input.Slices.Where(file => ConnectedName.Is(file.Slice.Path)))
        {
            var rows = local.Converted?.Footer.Rows ?? local.RowGroups.Sum(group => group.Rows);
            var record = new FileRecord(ExternalDeliveries.NameOf(slice.Path), rows, default);
            var own = local.Converted?.Footer.Columns ?? local.Columns;
            var missing = needed.Except(own.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).ToList();
            if (LoadRules.DefaultDefects(record, local.Converted?.Warnings ?? [], missing) is not { Count: > 0 } defects) continue;
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(record with { Defects = defects }, StoredJson.Options));
            await store.WriteAsync(JobFiles.Container, $"{FolderOf(run)}{Fingerprint.Of(record.Name)}.json", json, WriteCondition.None, ct);
        }
    }

    public static async Task<IEnumerable<FileRecord>> ReadAsync(IObjectStore store, JobRun run, CancellationToken ct) =>
        await Concurrent.SelectAsync(await store.ListAsync(JobFiles.Container, FolderOf(run), ct).ToListAsync(ct), async blob =>
        {
            var record = await store.ReadJsonAsync<FileRecord>(JobFiles.Container, blob.Path, StoredJson.Options, ct);
            return record with { At = blob.LastModified };
        }, ct);

    private static string FolderOf(JobRun run) => $"{JobFiles.Work(run.JobId, run.Run)}defects/";
}
