using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Keeps the plans of running jobs, and what is decided later: each written once, then read by all its tasks, from memory where they can.</summary>
public sealed class JobPlans(IObjectStore store)
{
    // A plan never changes once it is written, so that a copy cannot be stale; a few suffice, as tasks come job by job.
    private const int Kept = 16;

    private readonly Lock _gate = new();
    private readonly LinkedList<(string Path, object Plan)> _recent = new();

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
            await store.WriteAsync(JobFiles.Container, PathOf(run, name), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(plan, Responses.Json)), WriteCondition.IfAbsent, cancellationToken);
            return Keep(PathOf(run, name), plan);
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
        lock (_gate)
        {
            if (_recent.FirstOrDefault(r => r.Path == path).Plan is T kept)
                return kept;
        }
        return Keep(path, await store.ReadJsonAsync<T>(JobFiles.Container, path, Responses.Json, cancellationToken));
    }

    private static string PathOf(JobRun run, string name) => $"{run.Folder}{name}.json";

    private T Keep<T>(string path, T plan)
        where T : class
    {
        lock (_gate)
        {
            if (!_recent.Any(r => r.Path == path))
                _recent.AddFirst((path, plan));
            if (_recent.Count > Kept)
                _recent.RemoveLast();
        }
        return plan;
    }
}
