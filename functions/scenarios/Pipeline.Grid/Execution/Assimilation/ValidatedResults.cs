using System.Text.Json;
using Microsoft.Extensions.Logging;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Auditing;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Assimilation;

/// <summary>The validated rows of a job that has not completed: its parts, and one more file with the units that wait for theirs.</summary>
/// <remarks>
/// While the job runs, that file is a preview, written on request and named by its units. Before the job is closed, which deletes what the
/// volunteers sent, the file is written for good and a manifest lists all files. The first manifest of a run counts.
/// </remarks>
internal sealed class ValidatedResults(
    IObjectStore store, GridShards shards, UnitPages pages, Assimilator assimilator, OutputTable table, JobSpecs specs, EndedJobs ended,
    IEnumerable<IGridApplication> applications, TimeProvider time, ILogger<ValidatedResults> logger) : IPartialResults
{
    private const int MaxAttempts = 3;

    // A request may still be reading a preview that is outdated.
    private static readonly TimeSpan s_previewLifetime = TimeSpan.FromMinutes(10);

    public string Kind => "grid";

    public async Task<JobOutput?> FindAsync(string jobId, bool hasEnded, CancellationToken ct)
    {
        DataFlow.EnterJob(jobId);
        // A cancelled job's cleanup may not have run yet.
        if (hasEnded) await RetainAsync(jobId, ct);
        var current = hasEnded ? null : await CollectAsync(jobId, isFinal: false, ct);
        if (current is not null) return current.Output;
        var retained = (await FindManifestAsync(jobId, ct))?.Value.Output;
        return retained is null ? null : await EndedJobs.WithWarningAsync(store, jobId, retained, ct);
    }

    /// <summary>Stores the rows of a job that is about to be closed.</summary>
    public async Task RetainAsync(string jobId, CancellationToken ct)
    {
        DataFlow.EnterJob(jobId);
        try
        {
            if (await CollectAsync(jobId, isFinal: true, ct) is not { Output: not null } manifest) return;
            var stored = await FindManifestAsync(jobId, ct);
            if (stored?.Value.Run == manifest.Run) return;
            var unchanged = stored is var (_, etag) ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
            await WriteAsync(ManifestOf(jobId), manifest, unchanged, ct);
        }
        catch (ConditionFailedException)
        {
            // Another instance has stored them.
        }
        catch (Exception e) when (e is DataPolicyException or SpecException or ObjectNotFoundException)
        {
            // The job must still be closed, or volunteers would go on working for it.
            logger.LogError("Could not retain the validated results of job '{Job}': {Reason}", jobId, e.Message);
        }
    }

    public async Task<bool> AreRetainedAsync(string jobId, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Container, ManifestOf(jobId), ct) is not null;

    /// <summary>Deletes the previews that were written before a time.</summary>
    public async Task DeletePreviewsAsync(string jobId, DateTimeOffset before, CancellationToken ct)
    {
        await foreach (var file in store.ListAsync(JobFiles.Results, PreviewsOf(jobId), ct).Where(file => file.LastModified < before))
        {
            await store.DeleteAsync(JobFiles.Container, ReportOf(file.Path), ct);
            await store.DeleteAsync(JobFiles.Results, file.Path, ct);
        }
    }

    private static string ManifestOf(string jobId) => $"{jobId}/validated.json";

    private static string PreviewsOf(string jobId) => $"{JobFiles.Result(jobId)}_previews/";

    private static string ReportOf(string file) => Path.ChangeExtension(file, "json");

    private static JobOutput? OutputOf(List<PartReport> parts, string? warning)
    {
        if (parts.Find(part => part.File is not null)?.Columns is not { } columns) return null;
        var files = parts.Select(part => part.File).OfType<string>().ToList();
        var (rows, bytes) = (parts.Sum(part => part.Rows), parts.Sum(part => part.Bytes));
        return new JobOutput(columns, JobFiles.Results, files, files.Count, rows, bytes, new Dictionary<string, long>())
        {
            Warnings = warning is null ? null : [warning],
        };
    }

    // Null if the job is not open.
    private async Task<Manifest?> CollectAsync(string jobId, bool isFinal, CancellationToken ct, int attempt = 1)
    {
        // A unit stops waiting only after its part is written. So in this order none is missed, but one may be in both.
        var views = await shards.ExecuteAsync((transaction, _, _) => ShardView.Validated(transaction, jobId), ct);
        if (views[0].Job is not { } job || views.Any(view => view.Job?.Setup.Run != job.Setup.Run)) return null;
        var run = new JobRun(jobId, job.Setup.Run);
        var parts = await pages.ReadPartsAsync(run, ct);
        var waiting = views.SelectMany(view => view.Units).ExceptBy(parts.SelectMany(part => part.Units ?? []), unit => unit.Setup.Number)
            .OrderBy(unit => unit.Setup.Number).ToList();
        string? warning = null;
        PartReport? rest = null;
        try
        {
            if (waiting.Count > 0) rest = await WriteWaitingAsync(job, waiting, isFinal, ct);
        }
        catch (InvalidDataException) when (attempt < MaxAttempts)
        {
            // A new part may have taken the units, and deleted their files.
            return await CollectAsync(jobId, isFinal, ct, attempt + 1);
        }
        catch (InvalidDataException e)
        {
            warning = $"The rows of {waiting.Count:N0} validated work units are missing. {e.Message}";
            logger.LogWarning("Job '{Job}': {Warning}", jobId, warning);
        }

        try
        {
            if (isFinal && !await TryFinishTableAsync(run, parts, rest, ct))
            {
                return attempt < MaxAttempts ? await CollectAsync(jobId, isFinal, ct, attempt + 1)
                    : throw new StorageException($"Job '{jobId}' is still writing its table. Try again.") { IsTransient = true };
            }
        }
        catch (Exception e) when (GridFaults.Describe(e, "close") is not null)
        {
            warning = $"{warning} The output table lacks some of these rows. {e.Message}".TrimStart();
            logger.LogWarning("Job '{Job}': its output table lacks validated rows. Its result gives the reason.", jobId);
        }
        if (rest is not null) parts.Add(rest);
        if (isFinal && parts.Exists(part => part.File is not null))
        {
            var distrusted = views.SelectMany(view => view.Job!.Audit.Distrusted);
            await ended.AddAsync(run, (await ReadSpecAsync(jobId, ct)).Output?.Name, parts, [.. distrusted], ct);
        }

        return new Manifest(run.Run, OutputOf(parts, warning));
    }

    private async Task<bool> TryFinishTableAsync(JobRun run, List<PartReport> parts, PartReport? rest, CancellationToken ct) =>
        await ReadSpecAsync(run.JobId, ct) is not { Output: not null } spec || await table.TryFinishAsync(run, spec, parts, rest, ct);

    private async Task<GridSpec> ReadSpecAsync(string jobId, CancellationToken ct) =>
        GridSpec.Read(await specs.ReadAsync(jobId, ct), [.. applications]);

    private async Task<PartReport> WriteWaitingAsync(JobRow job, List<WorkUnit> units, bool isFinal, CancellationToken ct)
    {
        var jobId = job.Setup.JobId;
        var folder = isFinal ? JobFiles.Result(jobId) : PreviewsOf(jobId);
        var path = $"{folder}{job.Setup.Run}-rest-{Fingerprint.Of(units.Select(unit => $"{unit.Setup.Number}"))}.parquet";
        if (await store.FindJsonAsync<PartReport>(JobFiles.Container, ReportOf(path), StoredJson.Options, ct) is var (written, _))
            return written;
        await DeletePreviewsAsync(jobId, time.GetUtcNow() - s_previewLifetime, ct);
        var application = (await ReadSpecAsync(jobId, ct)).Application;
        var report = await assimilator.WriteRowsAsync(path, application, job, units, ct);
        await WriteAsync(ReportOf(path), report, WriteCondition.None, ct);
        return report;
    }

    private Task<(Manifest Value, string ETag)?> FindManifestAsync(string jobId, CancellationToken ct) =>
        store.FindJsonAsync<Manifest>(JobFiles.Container, ManifestOf(jobId), StoredJson.Options, ct);

    private async Task WriteAsync<T>(string path, T document, WriteCondition condition, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options));
        await store.WriteAsync(JobFiles.Container, path, json, condition, ct);
    }

    private sealed record Manifest(string Run, JobOutput? Output);
}
