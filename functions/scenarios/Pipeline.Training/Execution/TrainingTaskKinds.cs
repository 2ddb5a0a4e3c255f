using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>A worker's rounds on a runner.</summary>
internal sealed class RoundTaskKind(IServiceProvider services)
    : RunnerTaskKind<RoundTask, RoundReport>(nameof(TrainingActivities.TrainRound))
{
    /// <summary>What a worker may read and write. Workers recompute each other's lost contributions, so they share folders.</summary>
    public static Task<TaskScope> ScopeOf(JobRun run)
    {
        var scope = new TaskScope();
        scope.AddInput(JobFiles.Container, JobPlans.PathOf(run));
        scope.AddInput(JobFiles.Container, run.Index);
        scope.AddReadable(JobFiles.Container, run.Samples);
        foreach (var prefix in (string[])[run.Checkpoints, run.Rounds, run.AllResiduals, run.Epochs, LiveProgress.PathOf(run)])
            scope.AddWritable(JobFiles.Container, prefix);
        return Task.FromResult(scope);
    }

    /// <summary>A report without any text.</summary>
    public static RoundReport NumbersOf(RoundReport report) => report with
    {
        Error = null,
        Disconnection = null,
        Last = report.Last is { } last ? new RoundReport(last.Samples, last.Loss) : null,
    };

    protected override string NameOf(RoundTask input) => input.ToString();

    protected override Task<TaskScope> ScopeAsync(RoundTask input, CancellationToken ct) => ScopeOf(input.Run);

    protected override RoundReport? Sanitize(RoundTask input, RoundReport result) =>
        result.Rounds >= 0 && result.Rounds <= input.Rounds ? NumbersOf(result) : null;

    protected override Task<RoundReport> RunAsync(RoundTask input, CancellationToken ct) =>
        ActivatorUtilities.CreateInstance<TrainingActivities>(services).TrainRound(input, ct);

    protected override JobError? ErrorOf(RoundReport result) => result.Error;
}

/// <summary>A worker's share of an epoch's test on a runner.</summary>
internal sealed class EpochTaskKind(IServiceProvider services)
    : RunnerTaskKind<EpochTask, RoundReport>(nameof(TrainingActivities.TestEpoch))
{
    protected override string NameOf(EpochTask input) => $"epoch {input.Epoch}/test {input.At.Worker}";

    protected override Task<TaskScope> ScopeAsync(EpochTask input, CancellationToken ct) => RoundTaskKind.ScopeOf(input.At.Run);

    protected override RoundReport? Sanitize(EpochTask input, RoundReport result) => RoundTaskKind.NumbersOf(result);

    protected override Task<RoundReport> RunAsync(EpochTask input, CancellationToken ct) =>
        ActivatorUtilities.CreateInstance<TrainingActivities>(services).TestEpoch(input, ct);

    protected override JobError? ErrorOf(RoundReport result) => result.Error;
}

/// <summary>The training of trees or of a linear model on a runner.</summary>
internal sealed class EstimatorTaskKind(IServiceProvider services)
    : RunnerTaskKind<RoundTask, EpochOutcome>(nameof(EstimatorActivities.TrainEstimator))
{
    protected override string NameOf(RoundTask input) => "train";

    protected override Task<TaskScope> ScopeAsync(RoundTask input, CancellationToken ct) => RoundTaskKind.ScopeOf(input.Run);

    // On a pool, an estimator has one worker, and that worker has the report.
    protected override EpochOutcome? Sanitize(RoundTask input, EpochOutcome result) =>
        result.Report is { Metrics: not null } report ? new EpochOutcome(report) : null;

    protected override Task<EpochOutcome> RunAsync(RoundTask input, CancellationToken ct) =>
        ActivatorUtilities.CreateInstance<EstimatorActivities>(services).TrainEstimator(input, ct);

    protected override JobError? ErrorOf(EpochOutcome result) => result.Error;
}
