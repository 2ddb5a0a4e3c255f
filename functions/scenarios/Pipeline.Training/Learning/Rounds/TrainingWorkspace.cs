using System.Text.Json;
using BitFaster.Caching.Lru;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Keeps the indexes of running jobs, and what is built from them and the plans, in memory where it can.</summary>
public sealed class TrainingWorkspace(JobPlans plans, TrainingPrograms programs, IObjectStore store)
{
    private readonly ClassicLru<JobRun, TrainingJob> _jobs = new(capacity: 16);

    /// <summary>Where the app runs; null if unknown.</summary>
    internal Topology? Topology { get; init; }

    /// <summary>Knows where a job can run.</summary>
    internal TaskPlacement? Placement { get; init; }

    /// <summary>Null in an app without runners.</summary>
    internal PoolPlacement? Pools { get; init; }

    /// <summary>Null leaves the number of workers to the spec.</summary>
    internal WorkerPlanner? Workers { get; init; }

    /// <summary>Connects the workers of an estimator.</summary>
    internal RoundExchange? Exchange { get; init; }

    /// <summary>Puts what the tasks made of their rows together.</summary>
    /// <exception cref="TrainingException">There are too few samples.</exception>
    public async Task<DataIndex> WriteIndexAsync(JobRun run, CancellationToken cancellationToken)
    {
        var plan = await plans.ReadAsync<TrainingPlan>(run, cancellationToken);
        var paths = plan.Tasks.Select((_, task) => run.DataReport(task)).ToList();
        var reports = await Concurrent.SelectAsync(paths, path => ReadAsync<DataReport>(path, cancellationToken), cancellationToken);
        var index = DataIndex.Of(plan.Spec, reports);
        if (plan.Parent is { } parent)
            index = index with { Scaling = parent.For(index.Complete(plan.Spec)).Scale(index.Scaling) };
        plan = plan with { Spec = index.Complete(plan.Spec) };
        Network? network;
        try
        {
            network = plan.BuildNetwork(programs);
        }
        catch (SpecException e)
        {
            throw new TrainingException(e.Faults[0].Detail,
                "Use fewer 'categories' for string features, or fewer units in the network; leave 'units' out of the last layer.");
        }
        if (Workers is not null)
            index = index with { Choices = await Workers.ChooseAsync(new TrainingJob(run, plan, index, network), cancellationToken) };
        await store.WriteAsync(JobFiles.Container, run.Index, Json(index), WriteCondition.None, cancellationToken);
        return index;
    }

    /// <summary>Plan, index and what is built from them.</summary>
    internal async Task<TrainingJob> OpenAsync(JobRun run, CancellationToken cancellationToken)
    {
        if (_jobs.TryGet(run, out var cached))
            return cached;
        var plan = await plans.ReadAsync<TrainingPlan>(run, cancellationToken);
        var index = await ReadAsync<DataIndex>(run.Index, cancellationToken);
        plan = plan with { Spec = index.Complete(plan.Spec) };
        if (index.Choices?.Warnings is { } warnings)
            plan = plan with { Warnings = [.. plan.Warnings ?? [], .. warnings] };
        var job = new TrainingJob(run, plan, index, plan.BuildNetwork(programs));
        _jobs.AddOrUpdate(run, job);
        return job;
    }

    private Task<T> ReadAsync<T>(string path, CancellationToken cancellationToken) => store.ReadJsonAsync<T>(JobFiles.Container, path, StoredJson.Options, cancellationToken);

    private static MemoryStream Json<T>(T value) => new(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options));
}
