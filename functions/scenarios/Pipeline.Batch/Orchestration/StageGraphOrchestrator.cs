using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>
/// Runs the stages of a job in its orchestration, each as soon as those that it reads have ended. All share the job's task slots.
/// </summary>
internal sealed class StageGraphOrchestrator(
    TaskOrchestrationContext context, JobRun run, BatchShape shape, BatchProgress progress, JobSlots shared)
{
    private readonly Queue<(int Slots, TaskCompletionSource Granted)> _waiting = [];
    private int _free = shape.ParallelTasks;

    /// <summary>The attempts that others were faster than, and that may still write.</summary>
    public List<Task> Overtaken { get; } = [];

    /// <summary>The first error, and the stage that had it. No task starts after it.</summary>
    public (string Stage, JobError Error)? Failure { get; private set; }

    /// <summary>Completes when no task runs any more, also after an error.</summary>
    public Task RunAsync()
    {
        var stages = new List<Task>();
        foreach (var (index, stage) in shape.Stages.Index())
            stages.Add(RunStageAsync(index, stage, [.. stage.DependsOn?.Select(i => stages[i]) ?? stages.TakeLast(1)]));
        return Task.WhenAll(stages);
    }

    /// <summary>A chunk's number in its id. It is octal, so that every eight chunks get all eight partitions of the task hub.</summary>
    /// <remarks>A partition is the low bits of the id's FNV-1a hash, which differ if the ids differ only in one octal digit.</remarks>
    public static string ChunkNumber(int index) => Convert.ToString(index, toBase: 8);

    private async Task RunStageAsync(int index, BatchShapeStage stage, List<Task> inputs)
    {
        foreach (var input in inputs) await input;
        var first = new BatchTaskRef(run.JobId, run.Run, index, 0, 0, stage.Name) { Transaction = run.Transaction };
        if (Failure is null && stage.Reduces && await LayOutAsync(first, stage) is { } laidOut)
            progress.LaidOut(stage, stage = stage.With(laidOut));
        for (var level = 0; level < stage.Levels().Count && Failure is null; level++)
        {
            var name = level == 0 ? stage.Name : $"{stage.Name} merge {level}";
            progress.Enter(name);
            var all = ChunkOf(first with { Level = level, StageName = name }, stage, stage.Levels()[level]);
            var done = Reporter(name, stage.Deals);
            if (level == 0 && stage.EnoughRows is { } enough)
                progress.LaidOut(stage, stage = stage.With(await RunUntilAsync(all, enough, done)));
            else if (level == 0 && stage.MayBundle)
                await RunInBundlesAsync(all, stage.Probes, done);
            else
                await RunLevelAsync(all, done);
        }
    }

    private BatchChunk ChunkOf(BatchTaskRef first, BatchShapeStage stage, int tasks) =>
        new(first with { ReadsOutline = stage.ReadsOutline }, tasks, shape.ParallelTasks, shape.Races);

    private Action<TaskReport> Reporter(string name, bool isShuffle) => report =>
    {
        if (report.Error is { } error) Failure ??= (name, error);
        progress.Done(name, report, isShuffle);
    };

    // Each wave has as many tasks as all before it, so a scan reads at most about twice what its LIMIT needs. Returns how many have run.
    private async Task<int> RunUntilAsync(BatchChunk all, long enough, Action<TaskReport> done)
    {
        var (tasks, rows) = (0, 0L);
        do
        {
            var wave = all with { First = all.First with { Index = tasks }, Count = Math.Clamp(tasks, 1, all.Count - tasks) };
            rows += (await RunLevelAsync(wave, done, $"w{tasks}")).Rows;
            tasks += wave.Count;
        }
        while (Failure is null && rows < enough && tasks < all.Count);

        if (Failure is null && tasks < all.Count) await DecideAsync(nameof(BatchActivities.StopScan), all.First with { Index = tasks });
        return tasks;
    }

    // All probes report the same number of bundles, so the others start as soon as one has ended.
    private async Task RunInBundlesAsync(BatchChunk all, int probes, Action<TaskReport> done)
    {
        var running = Enumerable.Range(0, probes)
            .Select(i => RunLevelAsync(all with { First = all.First with { Index = i, IsProbe = true }, Count = 1 }, done)).ToList();
        var probe = await await Task.WhenAny(running);
        var splits = all.Count - probes;
        var activities = probe.Bundles > 0 ? probe.Bundles : splits;
        progress.Bundled(all.First.StageName, splits - activities);
        running.Add(RunLevelAsync(all with { First = all.First with { Index = probes }, Count = activities }, done));
        await Task.WhenAll(running);
    }

    private async Task<int?> LayOutAsync(BatchTaskRef first, BatchShapeStage stage)
    {
        var layout = await DecideAsync(nameof(BatchActivities.LayOutPartitions), first);
        if (layout is not { Relays: > 0 }) return layout?.Tasks;
        var relay = first with { IsRelay = true, StageName = BatchShapeStage.RelayName(stage.Name) };
        progress.Precede(stage.Name, relay.StageName, layout.Relays);
        progress.Enter(relay.StageName);
        await RunLevelAsync(ChunkOf(relay, stage, layout.Relays), Reporter(relay.StageName, isShuffle: true), "r");
        return Failure is null ? (await DecideAsync(nameof(BatchActivities.LayOutPartitions), relay))?.Tasks : null;
    }

    private async Task<StageLayout?> DecideAsync(string activity, BatchTaskRef stage)
    {
        StageLayout layout;
        try
        {
            layout = await context.CallActivityAsync<StageLayout>(activity, stage, JobOrchestration.Retries);
        }
        catch (TaskFailedException e)
        {
            layout = new StageLayout(0, JobOrchestration.ErrorOf(e, stage.StageName));
        }

        if (layout.Error is null) return layout;
        Failure ??= (stage.StageName, layout.Error);
        return null;
    }

    // The suffix tells apart the sub-orchestrations of several calls for one level.
    private Task<TaskReport> RunLevelAsync(BatchChunk all, Action<TaskReport> done, string suffix = "")
    {
        const int Width = BatchOrchestrator.MaxFanOut;
        var (first, tasks, parallel, _) = all;
        if (tasks <= Width) return BatchOrchestrator.RunTasksAsync(context, all, shared, Overtaken, start => InSlotsAsync(1, start, done));
        // Each chunk makes its own claim.
        _ = shared.ReleaseAsync();
        var atOnce = Math.Max((parallel + Width - 1) / Width, shape.MinChunks);
        var chunks = (tasks + Width - 1) / Width;
        if (shape.MinChunks > 0) chunks = (chunks + atOnce - 1) / atOnce * atOnce;
        return BatchOrchestrator.FanOutAsync(chunks, atOnce, i =>
        {
            var (start, count) =
                shape.MinChunks > 0 ? TaskPacking.ShareOf(tasks, i, chunks) : (i * Width, Math.Min(Width, tasks - (i * Width)));
            var chunk = all with
            {
                First = first with { Index = first.Index + start },
                Count = count,
                Parallel = Math.Max(1, parallel / atOnce),
                Share = shared.Share,
                FirstWindow = i < atOnce ? shared.FirstWindow / atOnce : 0,
            };
            var name = $"{first.Run}-{first.Stage}-{first.Level}{suffix}-{ChunkNumber(i)}{JobRecovery.ChunkSuffix(run.Restarts)}";
            return InSlotsAsync(chunk.Parallel, () => RunChunkAsync(chunk, OrchestrationId.Of(context.InstanceId, name)), done);
        });
    }

    // A chunk returns the errors of its tasks, and those may run twice.
    private async Task<TaskReport> RunChunkAsync(BatchChunk chunk, string id)
    {
        for (var restarts = 0; restarts <= JobRestarts.Max; restarts++)
        {
            try
            {
                var report = await context.CallSubOrchestratorAsync<TaskReport>(
                    BatchOrchestrator.ChunkName, chunk, new SubOrchestrationOptions(instanceId: id));
                return restarts == 0 ? report
                    : report with { Warnings = [JobRestarts.Describe("A part of the job", restarts), .. report.Warnings ?? []] };
            }
            catch (TaskFailedException e) when (run.Restarts is not null && InstanceShutdown.Caused(e))
            {
                // The instance that is stopping may still hold the chunk's queue.
                await context.CreateTimer(TimeSpan.FromSeconds(1 << restarts), CancellationToken.None);
            }
        }

        return new TaskReport(Error: JobRestarts.Stopped);
    }

    // Slots are granted in the order of the requests, which a replay repeats.
    private async Task<TaskReport> InSlotsAsync(int slots, Func<Task<TaskReport>> start, Action<TaskReport> done)
    {
        var granted = new TaskCompletionSource();
        _waiting.Enqueue((slots, granted));
        Grant();
        await granted.Task;
        try
        {
            if (Failure is { Error: var error }) return new TaskReport(Error: error);
            var report = await start();
            done(report);
            return report;
        }
        finally
        {
            _free += slots;
            Grant();
        }
    }

    private void Grant()
    {
        while (_waiting.TryPeek(out var next) && next.Slots <= _free)
        {
            _free -= _waiting.Dequeue().Slots;
            next.Granted.SetResult();
        }
    }
}
