using System.Globalization;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The claims of all jobs on the slots of several instances. No result depends on them.</summary>
/// <remarks>A small pool has all claims in one table. A larger one has those of its programs in <see cref="ProgramShards"/>.</remarks>
internal sealed class SlotLedger(
    IObjectStore store, TimeProvider time, IConfiguration? configuration = null, Topology? topology = null,
    IClusterDirectory? cluster = null) : ITaskQueue, IJobRemains
{
    /// <summary>The setting with the slots of an app that has scaled out fully.</summary>
    public const string Setting = "PipelineMaxSlots";

    /// <summary>A container of working state, which has no versions.</summary>
    public const string Container = "slots";

    private const int SlotsPerShard = 32;

    private static readonly TimeSpan s_maxNoteAge = TimeSpan.FromSeconds(3);

    private volatile Sample? _last;
    private volatile CountedPool? _counted;

    /// <summary>The claims of short tasks, of peers and of waiting jobs; in a small pool, also those of programs.</summary>
    public ClaimTable Jobs { get; } = new(store, time, "jobs.json");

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
        // Counting reads the heartbeats of all members, so each member of a large cluster does it less often.
        if (_counted is { } counted && time.GetElapsedTime(counted.Timestamp).TotalSeconds < counted.Pool.Slots / SlotsPerShard)
            return counted.Pool;
        if (await new TaskPlacement(configuration, cluster).FindMembersAsync([], ct) is not { } members)
            return null;
        var pool = new SlotPool(Math.Max(1, members.Sum(member => member.Slots)), members.Count(member => member.Slots > 1));
        _counted = new CountedPool(pool, time.GetTimestamp());
        return pool;
    }

    /// <returns>Null for a small pool.</returns>
    public ProgramShards? ShardsOf(SlotPool pool) =>
        pool.Slots > SlotsPerShard ? new ProgramShards(store, time, ((pool.Slots - 1) / SlotsPerShard) + 1) : null;

    /// <summary>The claims that are not in <see cref="Jobs"/>.</summary>
    public async Task<List<SlotClaim>> ReadShardedAsync(SlotPool pool, CancellationToken ct) =>
        ShardsOf(pool) is { } shards ? [.. (await shards.ReadSummaryAsync(ct)).ToClaims()] : [];

    /// <summary>Ends the claims of a cancelled job. Its programs end their own when they have stopped.</summary>
    public Task RemoveAsync(string jobId, CancellationToken cancellationToken) => IsInUse
        ? Jobs.RemoveAsync(claim => claim.Share.Job == jobId && (claim.IsWaiting || claim.Class != TaskClass.Program), cancellationToken)
        : Task.CompletedTask;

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
            return await ReadPoolAsync(ct) is { } pool
                ? new SlotUsage(pool, [.. await Jobs.ReadAsync(ct), .. await ReadShardedAsync(pool, ct)])
                : null;
        }
        catch (Exception e) when (e is StorageException or FormatException)
        {
            return null; // The job's status is worth more than the note.
        }
    }

    private sealed record Sample(SlotUsage? Usage, long Timestamp);

    private sealed record CountedPool(SlotPool Pool, long Timestamp);
}
