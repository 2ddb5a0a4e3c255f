using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Runs a training job: plan, samples, rounds with a test after each epoch, model. It sees names and counts only; data stays
/// in blobs.</summary>
public static class TrainingOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "TrainingJob";

    /// <summary>The event that asks for another number of workers.</summary>
    public const string WorkersEvent = "Workers";

    // The history of one generation: enough to make starting the next a small part of the work, little enough to be replayed at once.
    private const int TasksPerGeneration = 1_000;
    private const int Parallel = 64;

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput?> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, TrainingInput input)
    {
        context.EnsureIsOfThisRelease(input);
        var progress = new TrainingProgress(context);
        var slots = new JobSlots(context, input.Share, input.FirstWindow, isContinued: input.At is not null);
        using var workers = new WorkerOrchestrator(context, input, slots, progress);
        var estimators = new EstimatorOrchestrator(context, workers, progress, input.BestEstimator);
        var continues = false;
        var doing = "plan";
        try
        {
            var (at, search) = input.At is { } reached
                ? (reached, input.Search)
                : await StartAsync(context, input, slots, estimators, progress);
            var asked = context.WaitForExternalEvent<int>(WorkersEvent);
            for (var tasks = 0; !(search?.IsOver ?? IsOver(at));)
            {
                // The next history would not get the results of running tasks.
                if (tasks >= TasksPerGeneration)
                    input = input with { BestEstimator = await estimators.BestAsync() };
                // After the last wait: an event that has been handed over is none of those that the next history is given.
                if (asked.IsCompletedSuccessfully)
                {
                    at = at with { Wanted = asked.Result };
                    asked = context.WaitForExternalEvent<int>(WorkersEvent);
                }
                estimators.ThrowIfFailed();
                if (tasks >= TasksPerGeneration)
                {
                    context.ContinueAsNew(input with { At = at, Search = search }, preserveUnprocessedEvents: true);
                    continues = true;
                    return null;
                }
                progress.Training(at, search);
                doing = $"round {at.Round}";
                at = at.Resized();
                tasks += at.Workers + 1;
                try
                {
                    var before = at.Round;
                    at = await RunRoundAsync(context, at, workers, progress);
                    if (at.Round == before || at.Round % at.Shape.RoundsPerEpoch != 0)
                        continue;
                    doing = $"epoch {at.Round / at.Shape.RoundsPerEpoch}";
                    at = await EndEpochAsync(context, at, workers, progress);
                }
                catch (JobFailedException e) when (search is not null)
                {
                    // A candidate that diverges is a bad one, and the others go on. Where all fail, the last says why.
                    at = at with { Failed = e.Error };
                }
                if (search is not null)
                {
                    search = search.After(at);
                    // Too few slots affect all trials alike.
                    var trial = search.Trials[search.Trial];
                    at = trial with { EpochStartedAt = context.CurrentUtcDateTime, Pace = trial.Pace with { Timeouts = at.Pace.Timeouts } };
                }
            }
            if (at.Failed is { } error)
                throw progress.Fail(error);
            at = EstimatorOrchestrator.Better(await estimators.BestAsync(), at);
            progress.Training(at);
            progress.Publishing();
            doing = "publish";
            return await PublishAsync(context, at, progress);
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, doing));
        }
        finally
        {
            // The next history takes the claim over, so that no program gets the slots in between.
            if (!continues)
            {
                await workers.WithdrawAsync();
                await slots.ReleaseAsync();
            }
        }
    }

    private static bool IsOver(TrainingCursor at) => at.Round >= at.Shape.Rounds || at.Last is { Stop: true };

    private static async Task<(TrainingCursor At, TrainingSearch? Search)> StartAsync(
        TaskOrchestrationContext context, TrainingInput input, JobSlots slots, EstimatorOrchestrator estimators, TrainingProgress progress)
    {
        var first = context.StartRun(input.Id, input.RunSeed, input.SubmittedAt);
        var run = new JobRun(input.Id, first.Run);
        progress.Planning();
        var shape = Check(await context.CallActivityAsync<TrainingShape>(
            nameof(TrainingActivities.PlanTraining), first, JobOrchestration.Retries), s => s.Error, progress);
        progress.Preparing(shape);
        var prepared = await FanOut.RunAsync(
            shape.PrepareTasks, Parallel, new RoundReport(),
            i => slots.RunAsync(Math.Min(shape.PrepareTasks, Parallel), () => context.CallActivityAsync<RoundReport>(
                nameof(TrainingActivities.PrepareSamples), new PrepareRef(run.JobId, run.Run, i), JobOrchestration.Retries)),
            (sum, report) => sum.Add(report), sum => sum.Error is not null, progress.Prepared);
        Check(prepared, r => r.Error, progress);
        var trials = new List<TrainingCursor>();
        if (shape.Trials == 0)
            trials.Add(await FirstAsync(run));
        for (var i = 0; i < shape.Trials; i++)
            trials.Add(await FirstAsync(run.Trial(i)));
        if (shape.Algorithm is null)
            return (trials[0], shape.Trials == 0 ? null : TrainingSearch.Of(trials));
        foreach (var trial in trials.Where(trial => trial.Shape.Algorithm is not null))
            estimators.Start(trial);
        var network = trials.Find(trial => trial.Shape.Algorithm is null);
        return (network ?? (await estimators.BestAsync())!, null);

        async Task<TrainingCursor> FirstAsync(JobRun of)
        {
            var started = Check(await context.CallActivityAsync<TrainingShape>(nameof(TrainingActivities.StartTraining), of, JobOrchestration.Retries), s => s.Error, progress);
            var now = context.CurrentUtcDateTime;
            return new TrainingCursor(
                of.JobId, of.Run, started, now, now, started.Workers, started.Workers, 0, null, 0,
                new RoundReport(), new RoundReport(), 0, 0, null, started.IsDistributed ? Pace.FirstDistributed : new Pace());
        }
    }

    private static async Task<TrainingCursor> RunRoundAsync(
        TaskOrchestrationContext context, TrainingCursor at, WorkerOrchestrator workers, TrainingProgress progress)
    {
        if (at.Shape.IsDistributed)
            await workers.ReserveAsync(at);
        var (strategy, started, rounds) = (at.Shape.Strategy, context.CurrentUtcDateTime, at.Leg());
        var participants = at.Participants();
        var tasks = participants.Select(worker => at.Shape.IsDistributed
            ? TrainAsync(worker)
            : workers.InWindowAsync(at, participants.Count, () => TrainAsync(worker), report => report.Milliseconds())).ToList();
        if (strategy.DeadlineSeconds > 0)
            await WaitAsync(context, tasks, TimeSpan.FromSeconds(strategy.DeadlineSeconds));
        else
            await Task.WhenAll(tasks);
        var done = participants.Zip(tasks).Where(p => p.Second.IsCompletedSuccessfully).ToList();
        var reports = done.Select(p => Check(p.Second.Result, r => r.Error, progress)).ToList();
        // A worker that heard of all others is one round ahead of one that did not: all go on from where everybody is.
        var reached = reports.Min(r => r.Rounds);
        if (reached == 0)
            return at.RolledBack(reports);
        var hasChannel = (at.Task(0) with { Rounds = rounds }).HasChannel;
        var sum = reports.Aggregate(new RoundReport(), (total, report) => total.Add(report.UpTo(reached)));
        var slowest = reports.Max(r => r.Milliseconds());
        var last = at with { Round = at.Round + reached - 1 };

        // A median needs every worker's own values; sums of them would not do.
        var everyone = done.Count == at.Workers;
        if (!hasChannel && (strategy.Type == StrategySpec.Synchronous || (everyone && strategy.Aggregate == "mean")))
        {
            var levels = RoundTree.Levels(at.Workers);
            for (var level = 1; level < levels.Count; level++)
            {
                var reduced = await Task.WhenAll(Enumerable.Range(0, levels[level]).Select(i =>
                    context.CallActivityAsync<RoundReport>(nameof(TrainingActivities.ReduceRound), new ReduceTask(last.Task(i), level), JobOrchestration.Retries)));
                slowest += reduced.Max(r => r.Milliseconds());
                sum = reduced.Aggregate(sum, (total, report) => total.Add(Check(report, r => r.Error, progress)));
            }
        }
        if (strategy.Type != StrategySpec.Synchronous)
        {
            var closed = Check(await context.CallActivityAsync<RoundReport>(
                nameof(TrainingActivities.CloseRound), new CloseTask(last.Task(0), everyone ? null : [.. done.Select(p => p.First)]), JobOrchestration.Retries), r => r.Error, progress);
            slowest += closed.Milliseconds();
            sum = sum.Add(closed);
        }
        var seconds = (context.CurrentUtcDateTime - started).TotalSeconds;
        var overhead = Math.Max(0, seconds - (slowest / 1000));
        return at with
        {
            Round = at.Round + reached,
            Shape = rounds > 1 ? at.Shape with { Transport = at.Shape.Transport?.AfterSuccess(seconds) } : at.Shape,
            Epoch = at.Epoch.Add(sum),
            OrchestrationMs = at.OrchestrationMs + (overhead * 1000),
            LeftOut = at.LeftOut + participants.Count - done.Count,
            Pace = at.Shape.IsDistributed
                ? at.Pace.AfterDistributed(
                    rounds, reports.Exists(r => r.TimedOut), reports.Min(r => r.Milliseconds()) / 1000, at.Round + reached)
                : at.Pace.After(rounds, reached, seconds, overhead, at.Round + reached),
        };

        Task<RoundReport> TrainAsync(int worker) =>
            workers.CallAsync(at, nameof(TrainingActivities.TrainRound), at.Task(worker) with { Rounds = rounds });
    }

    // After the deadline the round goes on with those that are done, but never with none.
    private static async Task WaitAsync(TaskOrchestrationContext context, List<Task<RoundReport>> tasks, TimeSpan deadline)
    {
        using var enough = new CancellationTokenSource();
        var timer = context.CreateTimer(deadline, enough.Token);
        var waiting = new List<Task>(tasks);
        while (waiting.Count > 0 && !(timer.IsCompleted && tasks.Exists(t => t.IsCompletedSuccessfully)))
        {
            var first = await Task.WhenAny(timer.IsCompleted ? waiting : waiting.Append(timer));
            waiting.Remove(first);
        }
#pragma warning disable CA1849 // An orchestrator awaits nothing but its context, not even this.
        if (!timer.IsCompleted)
            enough.Cancel();
#pragma warning restore CA1849
        if (!tasks.Exists(t => t.IsCompletedSuccessfully))
            await Task.WhenAll(tasks);
    }

    private static async Task<TrainingCursor> EndEpochAsync(
        TaskOrchestrationContext context, TrainingCursor at, WorkerOrchestrator workers, TrainingProgress progress)
    {
        var epoch = at.Round / at.Shape.RoundsPerEpoch;
        var seconds = (context.CurrentUtcDateTime - at.EpochStartedAt).TotalSeconds;
        var testers = Math.Min(at.Workers, at.Shape.ValidationParts);
        var tests = await Task.WhenAll(Enumerable.Range(0, testers).Select(i =>
            workers.CallAsync(at, nameof(TrainingActivities.TestEpoch), new EpochTask(at.Task(i), epoch, testers))));
        foreach (var test in tests)
            Check(test, r => r.Error, progress);
        var end = new EpochEnd(at.JobId, at.Run, epoch, at.Round, at.Epoch.Samples, at.Epoch.Loss, seconds, at.Epoch.BytesSent);
        var outcome = Check(await context.CallActivityAsync<EpochOutcome>(nameof(TrainingActivities.CloseEpoch), end, JobOrchestration.Retries), o => o.Error, progress);
        return at with { Epoch = new RoundReport(), Total = at.Total.Add(at.Epoch), EpochStartedAt = context.CurrentUtcDateTime, Last = outcome.Report };
    }

    private static async Task<JobOutput> PublishAsync(TaskOrchestrationContext context, TrainingCursor at, TrainingProgress progress)
    {
        var seconds = (context.CurrentUtcDateTime - at.StartedAt).TotalSeconds;
        var end = new EpochEnd(at.JobId, at.Run, at.Last!.Epoch, at.Round, 0, 0, seconds, 0);
        var model = Check(await context.CallActivityAsync<PublishedModel>(nameof(TrainingActivities.PublishModel), end, JobOrchestration.Retries), m => m.Error, progress);
        var output = new JobOutput(model.Columns, JobFiles.Results, [model.File], 1, model.Rows, model.Bytes, new Dictionary<string, long>
        {
            ["version"] = model.Version,
            ["epochs"] = at.Last.Epoch,
            ["rounds"] = at.Round,
            ["samples"] = at.Total.Samples,
            ["trainMs"] = (long)(seconds * 1000),
            ["computeMs"] = (long)at.Total.ComputeMs,
            ["exchangeMs"] = (long)at.Total.ExchangeMs,
            ["waitMs"] = (long)at.Total.WaitMs,
            ["orchestrationMs"] = (long)at.OrchestrationMs,
            ["bytesSent"] = at.Total.BytesSent,
            ["bytesReceived"] = at.Total.BytesReceived,
            ["bytesRead"] = at.Shape.BytesRead,
            ["rebuilt"] = at.Total.Rebuilt,
            ["leftOut"] = at.LeftOut,
        }, model.Artifacts);
        if (new[] { at.Shape.WorkersReason, at.Shape.Transport?.Warning }.OfType<string>().ToList() is { Count: > 0 } warnings)
            output = output with { Warnings = warnings };
        try
        {
            await context.CallActivityAsync(nameof(TrainingActivities.ForgetTraining), at.JobRun.Whole, JobOrchestration.Retries);
            return output;
        }
        catch (TaskFailedException)
        {
            const string Remains = "The job has committed its model, but its working files remain until the job is deleted.";
            return output with { Warnings = [.. output.Warnings ?? [], Remains] };
        }
    }

    private static T Check<T>(T result, Func<T, JobError?> error, TrainingProgress progress) => error(result) is { } found ? throw progress.Fail(found) : result;
}
