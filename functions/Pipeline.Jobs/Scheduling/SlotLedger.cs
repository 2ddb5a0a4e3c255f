using System.Globalization;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The claims of all jobs on the slots of several instances. No result depends on them.</summary>
internal sealed class SlotLedger(
    IObjectStore store, TimeProvider time, IConfiguration? configuration = null, Topology? topology = null,
    IClusterDirectory? cluster = null) : ITaskQueue, IJobRemains
{
    /// <summary>The setting with the slots of an app that has scaled out fully.</summary>
    public const string Setting = "PipelineMaxSlots";

    private static readonly TimeSpan s_maxNoteAge = TimeSpan.FromSeconds(3);

    private volatile Sample? _last;

    /// <summary>Whether the app has several instances, and can count their slots.</summary>
    public bool IsInUse => topology?.IsSingleProcess != true && (cluster is not null || configuration?[Setting] is { Length: > 0 });

    /// <summary>An app that scales by its queue must see at once that a job can use all instances.</summary>
    public int FirstWindow => int.TryParse(configuration?[Setting], CultureInfo.InvariantCulture, out var slots)
        ? Math.Max(JobSlots.SmallWindow, 2 * slots)
        : JobSlots.SmallWindow;

    /// <returns>Null if the number of slots is unknown.</returns>
    /// <exception cref="FormatException">The setting is invalid.</exception>
    public async Task<SlotPool?> ReadPoolAsync(CancellationToken ct)
    {
        if (configuration?[Setting] is { Length: > 0 } text)
        {
            return int.TryParse(text, CultureInfo.InvariantCulture, out var slots) && slots > 0
                ? new SlotPool(slots)
                : throw new FormatException($"The setting {Setting} is '{text}'; it must be a positive integer.");
        }
        return await new TaskPlacement(configuration, cluster).FindMembersAsync([], ct) is { } members
            ? new SlotPool(Math.Max(1, members.Sum(member => member.Slots)), members.Count(member => member.Slots > 1))
            : null;
    }

    /// <summary>Reads all claims, and deletes those that have expired.</summary>
    public async Task<List<SlotClaim>> ReadAsync(CancellationToken ct)
    {
        var claims = new List<SlotClaim>();
        await foreach (var blob in store.ListAsync(JobFiles.Container, SlotClaim.Prefix, ct))
        {
            if (SlotClaim.Read(blob, time.GetUtcNow()) is { } claim)
                claims.Add(claim);
            else
                await store.DeleteAsync(JobFiles.Container, blob.Path, ct);
        }
        return claims;
    }

    public Task WriteAsync(SlotClaim claim, CancellationToken ct) =>
        store.WriteAsync(JobFiles.Container, claim.Path, new MemoryStream(), WriteCondition.None, ct);

    public Task DeleteAsync(IEnumerable<SlotClaim> claims) =>
        Task.WhenAll(claims.Select(claim => store.DeleteAsync(JobFiles.Container, claim.Path, CancellationToken.None)));

    /// <summary>Ends the claims of a cancelled job. Its programs end their own when they have stopped.</summary>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        if (!IsInUse)
            return;
        var claims = await ReadAsync(cancellationToken);
        await DeleteAsync(claims.Where(claim => claim.Share.Job == jobId && (claim.IsWaiting || claim.Class != TaskClass.Program)));
    }

    public async Task<JobView> ExplainAsync(JobView job, CancellationToken ct)
    {
        if (job.Status != JobStatus.Running || job.Kind == WorkflowSpec.Kind)
            return job;
        var sample = _last;
        if (sample is null || time.GetElapsedTime(sample.Timestamp) >= s_maxNoteAge)
            _last = sample = new Sample(await FindUsageAsync(ct), time.GetTimestamp());
        if (sample.Usage?.Explain(job.Id) is not { } wait)
            return job;
        var progress = job.Progress ?? new JobProgress("plan");
        return job with { Progress = progress with { Note = progress.Note is null ? wait : $"{progress.Note} · {wait}" } };
    }

    private async Task<SlotUsage?> FindUsageAsync(CancellationToken ct)
    {
        try
        {
            var claims = await ReadAsync(ct);
            return claims.Count > 0 && await ReadPoolAsync(ct) is { } pool ? new SlotUsage(pool, claims) : null;
        }
        catch (Exception e) when (e is StorageException or FormatException)
        {
            return null; // The job's status is worth more than the note.
        }
    }

    private sealed record Sample(SlotUsage? Usage, long Timestamp);
}
