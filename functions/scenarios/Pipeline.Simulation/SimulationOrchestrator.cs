using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation;

/// <summary>
/// Runs a simulation in legs: every host computes some supersteps of its ranks, exchanging messages with the others by itself, and then
/// tells how far it is. When something is lost, all go back to the last checkpoint. It sees names and counts only, and cuts its
/// history again and again.
/// </summary>
public static class SimulationOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "SimulationJob";

    /// <summary>Legs of one history.</summary>
    public const int LegsPerHistory = 50;

    /// <summary>How often all go back to a checkpoint before another is reached.</summary>
    public const int MaxFailures = 5;

    // A leg takes about a second: progress is seen, and what the task hub costs is next to nothing.
    private const double LegSeconds = 1;

    // On several instances a task lasts from one checkpoint to the next, as the next one may not find its state in memory.
    private const double MaxDistributedSeconds = 3_600;
    private const double MaxDistributedGrowth = 64;

    // A job that has measured its speed needs no short first tasks, but checks a choice of several hosts early.
    private const double FirstCheckSeconds = 10;
    private const int MaxDeclines = 5;

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput?> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, SimulationInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var progress = new SimulationProgress(context);
        var slots = new JobSlots(context, job.Share, isContinued: job.State is not null);
        var continues = false;
        try
        {
            var state = job.State ?? await PrepareAsync(context, job, progress);
            Task<PublishReport>? publishing = null;
            for (var legs = 0; legs < LegsPerHistory && !state.Done; legs++)
            {
                progress.Show(state);
                await slots.ReserveAsync(state.Shape.Hosts, Math.Min(state.Shape.CheckpointSeconds, MaxDistributedSeconds));
                var (next, publish) = Advance(job, state, await ComputeAsync(context, job, state), progress);
                if (state.Shape.IsDistributed && !next.Done)
                    (next, publish) = (next with { Unpublished = publish }, null);
                if (publishing is not null)
                    next = Published(next, await publishing, progress);
                publishing = publish is null ? null : context.CallActivityAsync<PublishReport>(nameof(SimulationActivities.PublishSimulation), publish, JobOrchestration.Retries);
                state = next;
            }
            var last = publishing is null ? null : await publishing;
            if (last is not null)
                state = Published(state, last, progress);
            progress.Show(state);
            if (state.Done)
                return SimulationProgress.Complete(last!.Output!, state);
            context.ContinueAsNew(job with { State = state });
            continues = true;
            return null;
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, e.TaskName,
                $"Failed after five attempts. Submit a job with \"from\": \"{job.Id}\" to resume from the last checkpoint."));
        }
        finally
        {
            // The next history takes the claim over, so that no program gets the slots in between.
            if (!continues)
                await slots.ReleaseAsync();
        }
    }

    private static async Task<SimulationState> PrepareAsync(TaskOrchestrationContext context, SimulationInput job, SimulationProgress progress)
    {
        var run = context.StartRun(job.Id, job.RunSeed, job.SubmittedAt);
        progress.Preparing();
        var shape = await context.CallActivityAsync<SimulationShape>(
            nameof(SimulationActivities.PrepareSimulation), run, JobOrchestration.Retries);
        if (shape.Error is { } refused)
            throw progress.Fail(refused);
        var state = new SimulationState(run.Run, shape, shape.Start, shape.Start, shape.Start);
        if (shape is not { IsDistributed: true, Choice.Rate: { } rate })
            return state;
        var seconds = Math.Min(shape.CheckpointSeconds, shape.Hosts > 1 ? FirstCheckSeconds : MaxDistributedSeconds);
        return state with { Leg = (long)Math.Max(1, rate * seconds) };
    }

    private static async Task<(LegTask Leg, LegReport[] Reports)> ComputeAsync(TaskOrchestrationContext context, SimulationInput job, SimulationState state)
    {
        var shape = state.Shape;
        var to = Math.Min(state.Superstep + state.Leg, shape.Supersteps);
        var save = shape.IsDistributed || (shape.CheckpointEvery is null && state.SinceCheckpoint >= shape.CheckpointSeconds);
        if (shape.CheckpointEvery is { } every && (state.Superstep / every + 1) * every is var next && next <= to)
            (to, save) = (next, true);
        var leg = new LegTask(
            job.Id, state.Run, 0, state.Attempt, shape.Start, state.Checkpoint, state.Superstep, to, shape.Supersteps, save)
        {
            IsDistributed = shape.IsDistributed,
            Hosts = shape.Choice is null ? null : shape.Hosts,
            Transport = shape.Transport?.Current,
            ChecksEveryStep = state.HasDiverged,
            Spreads = shape.Spreads,
        };
        var hosts = Enumerable.Range(0, shape.Hosts)
            .Select(host => RunHostAsync(context, leg with { Host = host, Publish = host == 0 ? state.Unpublished : null }));
        return (leg, await Task.WhenAll(hosts));
    }

    private static async Task<LegReport> RunHostAsync(TaskOrchestrationContext context, LegTask leg)
    {
        for (var declines = 0; ; declines++)
        {
            var task = leg with { Spreads = leg.Spreads && declines < MaxDeclines };
            var report =
                await context.CallActivityAsync<LegReport>(nameof(SimulationActivities.RunSupersteps), task, JobOrchestration.Retries);
            if (report.Interruption != Interruption.Declined)
                return report;
        }
    }

    private static (SimulationState State, PublishTask? Publish) Advance(SimulationInput job, SimulationState state, (LegTask Leg, LegReport[] Reports) computed, SimulationProgress progress)
    {
        var (leg, reports) = computed;
        if (Array.Find(reports, r => r.Interruption == Interruption.HostsAbsent) is { } absent
            && HostScaling.AfterAbsence(state.Shape) is { } fewer)
            return (GoBack(job, state with { Shape = fewer, Leg = SimulationState.FirstLeg }, absent, false, progress), null);
        if (reports.Select(r => r.Error).FirstOrDefault(e => e is not null) is { } error)
            throw progress.Fail(error);
        var seconds = reports.Max(r => r.Seconds);
        state = state with { Seconds = state.Seconds + seconds, Computed = state.Computed + reports.Max(r => r.Computed) };
        if (Array.Find(reports, r => r.Lost is not null) is { } lost)
            return (GoBack(job, Diagnose(state, reports), lost, reports.Any(r => r.CheckpointDamaged), progress), null);
        var first = reports[0];
        if (Array.Exists(reports, r => r.Superstep != first.Superstep || r.Done != first.Done))
            throw progress.Fail(new JobError($"The hosts ended at different supersteps: {string.Join(", ", reports.Select(r => r.Superstep))}.", Advice: "All ranks must finish in the same superstep: decide based on the result of a collective."));

        // The host that started last has the highest rate, as it did not wait for the others to start.
        var rate = reports.Max(r => r.Rate) ?? (seconds > 0 ? (first.Superstep - state.Superstep) / seconds : 0);
        var (duration, growth) = state.Shape.IsDistributed
            ? (Math.Min(state.Shape.CheckpointSeconds, MaxDistributedSeconds), MaxDistributedGrowth)
            : (LegSeconds, 8.0);
        var kept = leg.Save || first.Done;
        var next = state with
        {
            Superstep = first.Superstep,
            Done = first.Done,
            Time = first.Time,
            Rate = rate,
            Leg = (long)Math.Clamp(rate * duration, 1, growth * state.Leg),
            Figures = first.Published?.Figures ?? state.Figures,
            Checkpoint = kept ? first.Superstep : state.Checkpoint,
            Previous = kept ? state.Checkpoint : state.Previous,
            SinceCheckpoint = kept ? 0 : state.SinceCheckpoint + seconds,
            Failures = kept ? 0 : state.Failures,
        };
        var outputs = state.Superstep == state.Shape.Start || first.Superstep / state.Shape.OutputEvery > state.Superstep / state.Shape.OutputEvery;
        var from = first.Published?.To ?? state.Superstep;
        var publish = kept || outputs
            ? new PublishTask(
                job.Id, state.Run, state.Shape.Start, from, next.Superstep, next.Done, next.Checkpoint, next.Previous, next.Attempt)
            : null;
        return (Adapt(next, reports, seconds), publish is null ? null : publish with { Hosts = leg.Hosts });
    }

    private static SimulationState Adapt(SimulationState state, LegReport[] reports, double seconds)
    {
        if (Array.Exists(reports, r => r.Times is null))
            return state;
        var times = new HostTimes(reports.Average(r => r.Times!.Computing), reports.Average(r => r.Times!.Waiting));
        var shape = state.Shape with { Transport = state.Shape.Transport?.AfterSuccess(seconds) };
        return state with { Times = state.Times?.Add(times) ?? times, Shape = state.Done ? shape : HostScaling.AfterTask(shape, times) };
    }

    // A host that stops for any reason also ends its connections, so the transport is blamed last.
    private static SimulationState Diagnose(SimulationState state, LegReport[] reports)
    {
        if (Array.Exists(reports, r => r.Interruption == Interruption.Diverged))
            return state with { HasDiverged = true };
        if (Array.Exists(reports, r => r.CheckpointDamaged)
            || state.Shape.Transport is not { Current: not BlobTransport.TransportName } used)
            return state;
        var transport = used.AfterFailure(reports.Where(r => r.Lost is not null).MaxBy(r => r.Interruption)!.Lost!);
        var leg = transport.Current == used.Current ? state.Leg : SimulationState.FirstLeg;
        return state with { Shape = state.Shape with { Transport = transport }, Leg = leg };
    }

    private static SimulationState GoBack(SimulationInput job, SimulationState state, LegReport lost, bool damaged, SimulationProgress progress)
    {
        if (state.Failures + 1 >= MaxFailures)
        {
            throw progress.Fail(new JobError(
                $"The hosts rolled back to a checkpoint {MaxFailures} times without reaching the next: {lost.Lost}",
                Advice: $"Ensure that the app can run {state.Shape.Hosts} activities at the same time, one per host, or use fewer hosts or a longer peerTimeoutSeconds; then submit it with \"from\": \"{job.Id}\"."));
        }
        var to = damaged ? state.Previous : state.Checkpoint;
        // The one before the previous is gone, so behind that lies the start alone.
        return state with
        {
            Superstep = to,
            Checkpoint = to,
            Previous = damaged ? state.Shape.Start : state.Previous,
            Attempt = state.Attempt + 1,
            Failures = state.Failures + 1,
            SinceCheckpoint = 0,
        };
    }

    private static SimulationState Published(SimulationState state, PublishReport report, SimulationProgress progress) =>
        report.Error is { } error ? throw progress.Fail(error) : state with { Figures = report.Figures ?? state.Figures };
}
