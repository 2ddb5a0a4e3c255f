using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The tasks of a training job. Each writes to names derived from its place in the training, and can run twice.</summary>
public sealed class TrainingActivities(
    JobSpecs specs, JobPlans plans, TrainingPlanner planner, TrainingWorkspace workspace, SamplePreparer preparer, TrainingBlobs state, RoundRunner rounds, EpochRunner epochs, PretrainedModels pretrained, ModelPublisher publisher,
    IObjectStore store, TimeProvider time)
{
    /// <summary>Plans the training and writes the plan.</summary>
    [Function(nameof(PlanTraining))]
    public async Task<TrainingShape> PlanTraining([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        run = run with { StartedAt = null };
        await LastRun.NoteAsync(store, run.JobId, run.Run, cancellationToken);
        return await GuardAsync(run, "plan", async token =>
        {
            var spec = await specs.ReadAsync(run.JobId, token);
            var plan = spec.Find<TrainingPlan>() ?? await planner.PlanAsync(spec.Once(TrainingSpec.Read), token);
            return TrainingShape.Of(await plans.WriteAsync(run, Candidates.LoadLibraries(plan, Candidates.LoadLibrary), token));
        }, TrainingShape.Failed, cancellationToken);
    }

    /// <summary>Makes samples of a share of the rows.</summary>
    [Function(nameof(PrepareSamples))]
    public Task<RoundReport> PrepareSamples([ActivityTrigger] PrepareRef task, CancellationToken cancellationToken)
    {
        var run = new JobRun(task.JobId, task.JobRun);
        return GuardAsync(run, $"prepare/{task.Task}", async token =>
        {
            var report = await preparer.PrepareAsync(await plans.ReadAsync<TrainingPlan>(run, token), run, task.Task, token);
            return new RoundReport(Samples: report.Count, BytesReceived: report.BytesRead);
        }, error => new RoundReport(Error: error), cancellationToken);
    }

    /// <summary>Puts the samples' index together and writes the first checkpoint.</summary>
    [Function(nameof(StartTraining))]
    public Task<TrainingShape> StartTraining([ActivityTrigger] JobRun run, CancellationToken cancellationToken) => GuardAsync(run, "start", async token =>
    {
        if (run != run.Whole)
            await PlanTrialAsync(run, token);
        await workspace.WriteIndexAsync(run, token);
        var job = await workspace.OpenAsync(run, token);
        var shape = TrainingShape.Of(job.Plan).With(job.Index);
        if (workspace.Pools is { } pools)
            shape = shape with { Site = await pools.FindSiteAsync(shape.Requires ?? [], token) };
        if (job.Spec.Model.IsEstimator)
            return shape.Workers > 1 ? shape with { Transport = await rounds.Peers!.ChooseAsync(run, token) } : shape;
        var first = await pretrained.StartAsync(job, token);
        await state.WriteAsync(run.Checkpoint(0), (job.NeedsOptimizerAt(0) ? first : first with { Slots = [] }).ToBytes(), token);
        if (shape.Site == RunnerSite.Pools)
            return await ConnectOnPoolsAsync(job, shape, token);
        if (workspace.Topology is { IsSingleProcess: true } && shape.Workers > 1 && await workspace.Workers!.HasChannelAsync(job, token))
            return shape with { IsDistributed = true, Transport = new TransportChoice(LocalTransport.TransportName) };
        var isDistributed = job.IsSynchronous && workspace.Topology is { IsSingleProcess: false };
        // Workers that have to share the labelled slots must not wait for each other.
        if (shape.Requires is [_, ..] labels && workspace.Placement is { } placement)
            isDistributed &= (await placement.FindMembersAsync(labels, token))?.Sum(member => member.Slots) is not { } n
                || n >= shape.Workers;
        var peers = isDistributed && job.Spec.Exchange.Encoding == "fp32" ? rounds.Peers : null;
        return shape with { IsDistributed = isDistributed, Transport = peers is null ? null : await peers.ChooseAsync(run, token) };
    }, TrainingShape.Failed, cancellationToken);

    // Runners reach each other's messages only through the app's store. Workers that share fewer slots must not wait for each other.
    private async Task<TrainingShape> ConnectOnPoolsAsync(TrainingJob job, TrainingShape shape, CancellationToken ct)
    {
        var runTogether = job.IsSynchronous
            && (shape.Workers == 1 || await workspace.Pools!.CountSlotsAsync(shape.Requires!, ct) >= shape.Workers);
        var hasChannel = runTogether && job.Spec.Exchange.Encoding == "fp32";
        return shape with { IsDistributed = runTogether, Transport = hasChannel ? new TransportChoice(BlobTransport.TransportName) : null };
    }

    private async Task PlanTrialAsync(JobRun run, CancellationToken cancellationToken)
    {
        var plan = await plans.ReadAsync<TrainingPlan>(run.Whole, cancellationToken);
        var number = Enumerable.Range(0, plan.Trials!.Count).First(i => run == run.Whole.Trial(i));
        await plans.WriteAsync(run, plan with { Spec = plan.Trials[number].Spec, Trials = null }, cancellationToken);
    }

    /// <summary>A worker's share of a round.</summary>
    [Function(nameof(TrainRound))]
    public Task<RoundReport> TrainRound([ActivityTrigger] RoundTask task, CancellationToken cancellationToken) =>
        GuardAsync(task.Run, task.ToString(), token => TrainAsync(task, token), error => new RoundReport(Error: error), cancellationToken);

    private async Task<RoundReport> TrainAsync(RoundTask task, CancellationToken cancellationToken)
    {
        var round = task.Round;
        await using var progress = task is { IsDistributed: true, Worker: 0, Rounds: > 1 }
            ? new LiveProgress(store, time, task.Run, () => new LiveProgress.Update(Volatile.Read(ref round)), cancellationToken)
            : null;
        return await rounds.TrainAsync(task, reached => Volatile.Write(ref round, reached), cancellationToken);
    }

    /// <summary>Adds contributions up.</summary>
    [Function(nameof(ReduceRound))]
    public Task<RoundReport> ReduceRound([ActivityTrigger] ReduceTask task, CancellationToken cancellationToken) =>
        GuardAsync(task.At.Run, $"round {task.At.Round}/sum {task.Level}.{task.At.Worker}", token => rounds.ReduceAsync(task.At, task.Level, token), error => new RoundReport(Error: error), cancellationToken);

    /// <summary>Makes the next checkpoint of what workers sent.</summary>
    [Function(nameof(CloseRound))]
    public Task<RoundReport> CloseRound([ActivityTrigger] CloseTask task, CancellationToken cancellationToken) =>
        GuardAsync(task.At.Run, $"round {task.At.Round}/average", token => rounds.CloseAsync(task.At, task.Participants ?? [.. Enumerable.Range(0, task.At.Workers)], token),
            error => new RoundReport(Error: error), cancellationToken);

    /// <summary>A worker's share of a test.</summary>
    [Function(nameof(TestEpoch))]
    public Task<RoundReport> TestEpoch([ActivityTrigger] EpochTask task, CancellationToken cancellationToken) =>
        GuardAsync(task.At.Run, $"epoch {task.Epoch}/test {task.At.Worker}", token => epochs.TestAsync(task, token), error => new RoundReport(Error: error), cancellationToken);

    /// <summary>Measures an epoch.</summary>
    [Function(nameof(CloseEpoch))]
    public Task<EpochOutcome> CloseEpoch([ActivityTrigger] EpochEnd end, CancellationToken cancellationToken) =>
        GuardAsync(end.Run, $"epoch {end.Epoch}", async token => new EpochOutcome(await epochs.CloseAsync(end, token)), error => new EpochOutcome(null, error), cancellationToken);

    /// <summary>Makes the model and the result.</summary>
    [Function(nameof(PublishModel))]
    public Task<PublishedModel> PublishModel([ActivityTrigger] EpochEnd end, CancellationToken cancellationToken) =>
        GuardAsync(end.Run, "publish", token => publisher.PublishAsync(end.Run, end.Epoch, token), PublishedModel.Failed, cancellationToken);

    /// <summary>Removes the working state of a training that is over.</summary>
    [Function(nameof(ForgetTraining))]
    public Task ForgetTraining([ActivityTrigger] JobRun run, CancellationToken cancellationToken) => publisher.ForgetAsync(run, cancellationToken);

    private Task<T> GuardAsync<T>(JobRun run, string name, Func<CancellationToken, Task<T>> work, Func<JobError, T> failed, CancellationToken cancellationToken) =>
        JobTask.GuardAsync(store, time, run.JobId, name, work, TrainingFaults.Describe, failed, cancellationToken);
}
