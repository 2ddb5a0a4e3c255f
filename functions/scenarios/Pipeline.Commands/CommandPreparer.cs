using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Writes the plan of a run. What it reuses of an earlier job it copies, so that job may be deleted.</summary>
internal sealed class CommandPreparer(
    IObjectStore store, JobSpecs specs, JobPlans plans, CommandPlanner planner, TaskPlacement placement, Topology topology,
    PoolPlacement pools, ProgramPolicy policy, DatasetOutput dataset)
{
    private const int ElasticParallel = 64;

    public async Task<CommandShape> PrepareAsync(JobRun run, CancellationToken ct)
    {
        var job = await specs.ReadAsync(run.JobId, ct);
        // The run's own commit may have made the spec invalid.
        var stored = run.Restarts > 0 ? await plans.FindAsync<CommandPlan>(run, "plan", ct) : null;
        var plan = stored ?? job.Find<CommandPlan>() ?? await planner.PlanAsync(job.Once(CommandSpecReader.Read), ct);
        plan = stored ?? await PlaceAsync(run, plan, ct);
        var spec = plan.Spec;
        var sources = plan.Shared.Concat(plan.Tasks.SelectMany(task => task.Files)).Select(file => file.Source).Distinct();
        foreach (var bundle in sources.OfType<ObjectInfo>().Where(blob => spec.Bundles.Contains(blob.Path)))
            await Bundle.VerifyAsync(store, bundle, ct);
        await LastRun.NoteAsync(store, run.JobId, run.Run, ct);

        var earlier = spec.From is { } id ? await store.FindRunAsync(id, ct) : null;
        List<TaskResult> reused = [];
        // Standard input is not part of a task's key.
        if (earlier is not null && spec is { Gang: null, Stdin: null or ProgramStreams.Terminal })
        {
            reused = await ReuseTasksAsync(earlier, run, plan, ct);
            if (spec.Output is { SameColumns: true })
                await new ColumnAgreement(store, run).InheritAsync(earlier, reused, ct);
            if (reused.Count > 0)
                plan = plan with { Warnings = [.. plan.Warnings, await DescribeReuseAsync(earlier, run, plan, reused, ct)] };
        }
        var pending = Enumerable.Range(0, plan.Tasks.Count).Except(reused.Select(result => result.Task));
        plan = await plans.WriteAsync(run, plan with { Pending = [.. pending] }, ct);
        if (spec.Gang is not null && earlier is not null)
            await ReuseCheckpointAsync(earlier, run, plan, ct);
        var shape = spec.Gang is null ? await ShapeOfArrayAsync(plan, ct) : new CommandShape(1, 1, spec.Retries, 0, 0, spec.Requires);
        return shape with { Needs = spec.Needs(), Site = SiteOf(plan) };
    }

    // The hosts of a gang are placed on members by their names.
    private RunnerSite SiteOf(CommandPlan plan) => plan switch
    {
        { IsOnPool: true } => RunnerSite.Pools,
        { Spec.Requires.Count: > 0 } or { Spec.Gang.Hosts: > 1 } when placement.IsCluster => RunnerSite.Members,
        _ => RunnerSite.None,
    };

    private async Task<CommandShape> ShapeOfArrayAsync(CommandPlan plan, CancellationToken ct)
    {
        var spec = plan.Spec;
        var (slots, seconds) = (plan.IsOnPool, topology.IsSingleProcess) switch
        {
            (true, _) => (ElasticParallel, 30),
            (_, true) => (Environment.ProcessorCount, 1),
            _ => ((await placement.FindMembersAsync(spec.Requires, ct))?.Sum(spec.TasksOn) ?? ElasticParallel, 10),
        };
        var parallel = spec.Parallel ?? Math.Clamp(slots, 1, CommandFields.MaxParallel);
        return new CommandShape(plan.Tasks.Count, plan.Pending.Count, plan.MaxFailures(), parallel, seconds, spec.Requires);
    }

    private async Task<CommandPlan> PlaceAsync(JobRun run, CommandPlan plan, CancellationToken ct)
    {
        if (plan.Spec.Output is { Dataset: not null } output)
        {
            var columns = await dataset.ColumnsAsync(output, ct);
            plan = plan with { OutputColumns = columns.Names.ToDictionary(name => name, columns.TypeOf) };
        }
        if (plan.IsOnPool || (!plan.Spec.InPlace && await pools.UsesPoolsAsync(plan.Spec.Requires, ct)))
            return plan with { IsOnPool = true, ProgramVersion = null };
        // The job may have been admitted for a pool, which takes no right to run programs on the app's own instances.
        if (plan.Spec.Requires.Count > 0 && await JobOwnerFile.FindAsync(store, run.JobId, ct) is { RunsAs: { } owner })
        {
            owner.ToCaller().Enter();
            policy.Authorize(plan.Spec);
        }
        return plan;
    }

    // A task's read set cannot tell whether it would read a file that was not there.
    private async Task<string> DescribeReuseAsync(
        JobRun earlier, JobRun run, CommandPlan plan, List<TaskResult> reused, CancellationToken ct)
    {
        var text = $"{reused.Count:N0} of {plan.Tasks.Count:N0} tasks were reused from job {earlier.JobId}.";
        if (plan.Spec.InPlace)
            return $"{text} In place, only the program and the files that the job names are compared.";
        var added = plan.Implicit.Keys.Except((await plans.ReadAsync<CommandPlan>(earlier, ct)).Implicit.Keys).ToList();
        if (added.Count > 0)
            added = [.. added.Except((await TaskArchive.ListAsync(store, run, reused, ct)).Select(entry => entry.File.Path))];
        return added.Count == 0 ? text : $"{text} They ran without these new files: {NameList.Format(added)}.";
    }

    private async Task<List<TaskResult>> ReuseTasksAsync(JobRun earlier, JobRun run, CommandPlan plan, CancellationToken ct)
    {
        var path = $"{run.Results()}reused.json";
        var blobs = await store.ListAsync(JobFiles.Container, earlier.Staged(), ct)
            .Concat(store.ListAsync(JobFiles.Results, earlier.Archives(), ct))
            .ToDictionaryAsync(blob => Path.GetFileName(blob.Path), cancellationToken: ct);
        var completed = (await TaskResult.ReadAllAsync(store, earlier.Results(), ct))
            .Where(result => result.Exit.Error is null && FilesOf(result).All(blobs.ContainsKey))
            .Where(result => result.Reads?.IsCurrent(plan) != false && !result.HadInput)
            .Where(result => result.ProgramVersion is null || result.ProgramVersion == plan.ProgramVersion)
            .Where(result => !result.Missing.Intersect(plan.Spec.RequiredArtifacts).Any())
            .GroupBy(result => result.Key).ToDictionary(same => same.Key, same => new Queue<TaskResult>(same));
        var reused = new List<TaskResult>();
        for (var task = 0; task < plan.Tasks.Count; task++)
        {
            if (completed.GetValueOrDefault(plan.KeyOf(task))?.TryDequeue(out var result) == true)
                reused.Add(result! with { Task = task, IsReused = true, Fallback = null });
        }
        await Parallel.ForEachAsync(reused.SelectMany(FilesOf).Distinct(), CommandFiles.Concurrently(ct), async (name, token) =>
        {
            var (container, source) = (blobs[name].Container, blobs[name].Path);
            await store.CopyAsync(
                (container, source), (container, (container == JobFiles.Results ? run.Archives() : run.Staged()) + name), token);
        });
        return await store.GetOrAddAsync(path, reused, ct);

        static IEnumerable<string> FilesOf(TaskResult result) =>
            result.Staged.Select(file => file.Name).Append(result.Archive?.Split('/')[0]).OfType<string>();
    }

    private async Task ReuseCheckpointAsync(JobRun earlier, JobRun run, CommandPlan plan, CancellationToken ct)
    {
        if (await Checkpoint.FindLatestAsync(store, earlier, ct) is not { } checkpoint || checkpoint.Key != plan.KeyOf(0))
            return;
        for (var host = 0; host < plan.Spec.Gang!.Hosts; host++)
            await OutputJournal.CopyAsync(store, earlier, run, host, ct);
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
