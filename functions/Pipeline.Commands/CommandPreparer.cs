using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Writes the plan of a run. What it reuses of an earlier job it copies, so that job may be deleted.</summary>
internal sealed class CommandPreparer(
    IObjectStore store, JobSpecs specs, JobPlans plans, CommandPlanner planner, TaskPlacement placement, Topology topology)
{
    private const int AzureParallel = 64;

    public async Task<CommandShape> PrepareAsync(JobRun run, CancellationToken ct)
    {
        var job = await specs.ReadAsync(run.JobId, ct);
        var plan = job.Find<CommandPlan>() ?? await planner.PlanAsync(job.Once(CommandSpecReader.Read), ct);
        var spec = plan.Spec;
        var sources = plan.Shared.Concat(plan.Tasks.SelectMany(task => task.Files)).Select(file => file.Source).Distinct();
        foreach (var bundle in sources.Where(blob => spec.Bundles.Contains(blob.Path)))
            await Bundle.VerifyAsync(store, bundle, ct);
        await LastRun.NoteAsync(store, run.JobId, run.Run, ct);

        var earlier = spec.From is { } id && await LastRun.FindAsync(store, id, ct) is { } last ? new JobRun(id, last) : null;
        var reused = earlier is null || spec.Gang is not null ? [] : await ReuseTasksAsync(earlier, run, plan, ct);
        plan = await plans.WriteAsync(run, plan with { Pending = [.. Enumerable.Range(0, plan.Tasks.Count).Except(reused)] }, ct);
        if (spec.Gang is not null)
        {
            if (earlier is not null)
                await ReuseCheckpointAsync(earlier, run, plan, ct);
            return new CommandShape(1, 1, spec.Retries, 0, 0, spec.Requires) { Needs = spec.Needs() };
        }
        var slots = topology.IsSingleProcess ? Environment.ProcessorCount
            : (await placement.FindMembersAsync(spec.Requires, ct))?.Sum(spec.TasksOn) ?? AzureParallel;
        return new CommandShape(plan.Tasks.Count, plan.Pending.Count, plan.MaxFailures(),
            spec.Parallel ?? Math.Clamp(slots, 1, CommandFields.MaxParallel), topology.IsSingleProcess ? 1 : 10, spec.Requires)
        {
            Needs = spec.Needs(),
        };
    }

    private async Task<IEnumerable<int>> ReuseTasksAsync(JobRun earlier, JobRun run, CommandPlan plan, CancellationToken ct)
    {
        var path = $"{run.Results()}reused.json";
        var blobs = await store.ListAsync(JobFiles.Container, earlier.Staged(), ct)
            .Concat(store.ListAsync(JobFiles.Results, earlier.Archives(), ct))
            .ToDictionaryAsync(blob => Path.GetFileName(blob.Path), cancellationToken: ct);
        var completed = (await TaskResult.ReadAllAsync(store, earlier.Results(), ct))
            .Where(result => result.Exit.Error is null && FilesOf(result).All(blobs.ContainsKey))
            .GroupBy(result => result.Key).ToDictionary(same => same.Key, same => new Queue<TaskResult>(same));
        var reused = new List<TaskResult>();
        for (var task = 0; task < plan.Tasks.Count; task++)
        {
            if (completed.GetValueOrDefault(plan.KeyOf(task))?.TryDequeue(out var result) == true)
                reused.Add(result! with { Task = task, IsReused = true });
        }
        await Parallel.ForEachAsync(reused.SelectMany(FilesOf).Distinct(), CommandFiles.Concurrently(ct), async (name, token) =>
        {
            var (container, source) = (blobs[name].Container, blobs[name].Path);
            await store.CopyAsync(
                (container, source), (container, (container == JobFiles.Results ? run.Archives() : run.Staged()) + name), token);
        });
        return (await store.GetOrAddAsync(path, reused, ct)).Select(result => result.Task);

        static IEnumerable<string> FilesOf(TaskResult result) =>
            result.Staged.Select(file => file.Name).Append(result.Archive?.Split('/')[0]).OfType<string>();
    }

    private async Task ReuseCheckpointAsync(JobRun earlier, JobRun run, CommandPlan plan, CancellationToken ct)
    {
        // Listed by attempt; in each, what it has saved replaces what it started from.
        var latest = await store.ListAsync(JobFiles.Container, earlier.Gang(), ct)
            .Where(blob => Path.GetFileName(blob.Path) is "saved.json" or "start.json")
            .OrderBy(blob => Path.GetDirectoryName(blob.Path), StringComparer.Ordinal)
            .ThenBy(blob => Path.GetFileName(blob.Path) == "saved.json")
            .LastOrDefaultAsync(ct);
        if (latest is null || await store.FindAsync<Checkpoint>(latest.Path, ct) is not { } checkpoint || checkpoint.Key != plan.KeyOf(0))
            return;
        var layers = new List<IReadOnlyList<string?>>();
        foreach (var (layer, snapshots) in checkpoint.Layers.Index())
        {
            string?[] copies =
                [.. snapshots.Select((snapshot, host) => snapshot is null ? null : $"{run.Gang()}reused/{layer}-{host}.tar")];
            foreach (var (snapshot, copy) in snapshots.Zip(copies).Where(pair => pair.First is not null))
                await store.CopyAsync((JobFiles.Container, snapshot!), (JobFiles.Container, copy!), ct);
            layers.Add(copies);
        }
        await store.TryAddAsync(new GangAttempt(store, run, 0).Start, checkpoint with { Layers = layers }, ct);
    }
}
