using System.Text.Json;
using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Keeps the plans of running jobs, and what is decided later: each written once, then read by all its tasks, from memory where they can.</summary>
public sealed class JobPlans(IObjectStore store)
{
    // A plan never changes once it is written, so that a copy cannot be stale; a few suffice, as tasks come job by job.
    private readonly ClassicLru<string, object> _cache = new(capacity: 64);

    /// <summary>Writes a plan. Should this run have one already, that one holds: tasks may have begun on it.</summary>
    /// <param name="run">The run.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="name">Which of its plans, where it has several.</param>
    /// <returns>The plan that holds.</returns>
    public async Task<T> WriteAsync<T>(JobRun run, T plan, CancellationToken cancellationToken, string name = "plan")
        where T : class
    {
        ArgumentNullException.ThrowIfNull(run);
        try
        {
            await store.WriteAsync(JobFiles.Container, PathOf(run, name), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(plan, StoredJson.Options)), WriteCondition.IfAbsent, cancellationToken);
            _cache.AddOrUpdate(PathOf(run, name), plan);
            return plan;
        }
        catch (ConditionFailedException)
        {
            return await ReadAsync<T>(run, cancellationToken, name);
        }
    }

    /// <summary>The plan of a run.</summary>
    public async Task<T> ReadAsync<T>(JobRun run, CancellationToken cancellationToken, string name = "plan")
        where T : class
    {
        ArgumentNullException.ThrowIfNull(run);
        DataFlow.EnterJob(run.JobId);
        var path = PathOf(run, name);
        if (_cache.TryGet(path, out var cached) && cached is T plan)
            return plan;
        plan = await store.ReadJsonAsync<T>(JobFiles.Container, path, StoredJson.Options, cancellationToken);
        _cache.AddOrUpdate(path, plan);
        return plan;
    }

    /// <summary>A decision that not every run makes; null if this one has not.</summary>
    internal async Task<T?> FindAsync<T>(JobRun run, string name, CancellationToken ct)
        where T : class
    {
        DataFlow.EnterJob(run.JobId);
        var path = PathOf(run, name);
        var exists = _cache.TryGet(path, out _) || await store.FindAsync(JobFiles.Container, path, ct) is not null;
        return exists ? await ReadAsync<T>(run, ct, name) : null;
    }

    internal static string PathOf(JobRun run, string name = "plan") => $"{run.Folder}{name}.json";
}
