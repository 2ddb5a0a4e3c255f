using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Jobs;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Trainings whose activities run on random instances with one slot each. An epoch has 25 rounds.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class DistributedTrainingTests : IDisposable
{
    private const int Rows = 1_000;
    private const string Job = OneSlotInstances<TrainingActivities>.Job;
    private const string TopK = """{ "encoding": "top-k", "share": 0.2 }""";

    private static readonly CancellationToken s_ct = CancellationToken.None;
    private static readonly Dictionary<string, byte[]> s_weights = [];

    private readonly LocalTraining _training = new();
    private readonly ConcurrentBag<LocalTraining> _instances = [];
    private readonly ITestOutputHelper _log;

    public DistributedTrainingTests(ITestOutputHelper log)
    {
        _log = log;
        _training.WriteMoons(Rows);
    }

    public void Dispose()
    {
        foreach (var instance in _instances)
            instance.Dispose();
        _training.Dispose();
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [LongData(7, false)]
    [LongData(9, true)]
    public async Task Run_AsManySlotsAsWorkers_TakesOneTaskPerWorkerAndEpoch(int workers, bool isAlwaysCold)
    {
        using var instances = Instances(workers);
        instances.IsAlwaysCold = isAlwaysCold;

        await instances.RunAsync<TrainingInput>(Spec(epochs: 2, workers: workers), TrainingOrchestrator.RunAsync);

        await AssertWeightsAsync(Spec(epochs: 2));
        Assert.Equal([(0, 8), (8, 17), (25, 25)], Legs(instances));
    }

    [Fact]
    public async Task Run_TwoWorkers_TakesAtMostEightStorageRequestsPerRound()
    {
        _training.WriteMoons(4 * Rows);
        using var instances = Instances(2);
        (instances.AwaitsBlobs, instances.IsAlwaysCold) = ("/rounds/", true);

        var output = await instances.RunAsync<TrainingInput>(MoonSpec.Of(""", "workers": 2""", epochs: 1), TrainingOrchestrator.RunAsync);

        var (requests, rounds) = (instances.TakeRequests(), output.Statistics["rounds"]);
        _log.WriteLine($"{requests} requests in {rounds} rounds, {instances.Tasks.Count} activities");
        // Per round two contributions are written, read and deleted. The rest is samples, checkpoints, validation and the model.
        Assert.InRange(requests, 6 * rounds, 8 * rounds);
    }

    [Theory]
    [InlineData(1, 0, 1, "\"fp32\"")]
    [LongData(1, 24, 0, "\"fp32\"")]
    [LongData(2, 47, 0, "\"fp32\"")]
    [LongData(2, 47, 1, TopK)]
    public async Task Run_WorkerKilled_NeedsNoFurtherTask(int epochs, int round, int worker, string exchange)
    {
        using var instances = Instances(2);
        instances.KillAtWrite($"/rounds/{round:D8}/{(exchange == TopK ? $"{worker:D4}-of-2.bin" : $"0.part.{worker}-{1 - worker}")}");

        var output = await instances.RunAsync<TrainingInput>(Spec(epochs, exchange), TrainingOrchestrator.RunAsync);

        await AssertWeightsAsync(Spec(epochs, exchange));
        Assert.Equal(1, instances.Kills);
        Assert.Equal(new[] { (0, 8), (8, 17), (25, 25) }.Take(epochs + 1), Legs(instances));
        Assert.Equal(epochs * instances.Shown.Last().Progress.RowsRead, output.Statistics["samples"]);
    }

    [Fact]
    public async Task Run_WorkerLaterThanTheTimeout_ContinuesWithLongTasksAtOnce()
    {
        using var instances = Instances(2);
        instances.BeforeDelivery = async task =>
        {
            if (task is not RoundTask { Round: 0, Worker: 1, Attempt: 0 })
                return;
            await instances.PolledAsync();
            instances.Clock.Advance(TimeSpan.FromMinutes(2));
            await instances.UntilAsync(() => _training.Get<TrainingBlobs>().ExistsAsync(((RoundTask)task).Run.Stopped(0), s_ct));
        };
        var run = instances.RunAsync<TrainingInput>(Spec(epochs: 1), TrainingOrchestrator.RunAsync);

        // The late worker checks for a stopped one once a second.
        await instances.UntilAsync(() => Task.FromResult(instances.Reads("/rounds/00000001/0.part.0-1") > 0));
        instances.Clock.Advance(TimeSpan.FromSeconds(2));
        await run;

        await AssertWeightsAsync(Spec(epochs: 1));
        Assert.Equal([(0, 8), (0, 8), (8, 17)], Legs(instances));
        Assert.InRange(instances.Tasks.Count, 0, 1.3 * (instances.Tasks.Count - 2));
    }

    [Fact]
    public async Task Run_MoreWorkersThanSlots_AdvisesWithinTwoMinutesAndContinuesRoundByRound()
    {
        using var instances = Instances(1);
        instances.Clock.SkipsPauses = true;

        await instances.RunAsync<TrainingInput>(Spec(epochs: 1), TrainingOrchestrator.RunAsync);

        await AssertWeightsAsync(Spec(epochs: 1));
        Assert.Equal(2, Legs(instances).Count(leg => leg.Rounds > 1));
        Assert.InRange(instances.Clock.Elapsed.TotalSeconds, 100, 120);
        Assert.Contains(
            instances.Shown, state => state.Progress.Note?.Contains("2 workers cannot run at once", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Run_WithinALongTask_ShowsProgressAndCanBeCancelled()
    {
        using var instances = Instances(2);
        instances.Store.OnWrite = (path, bytes) => path.EndsWith("/00000020/0.part.1-0", StringComparison.Ordinal) ? null : bytes;
        var run = instances.RunAsync<TrainingInput>(Spec(epochs: 1), TrainingOrchestrator.RunAsync);

        await instances.UntilAsync(
            async () => await instances.ProgressAsync(TrainingOrchestrator.Name) is { Stage: "train", TasksDone: 20 }, ticks: true);
        Assert.InRange(instances.Shown.Last().Progress.TasksDone, 0, 19);
        await JobCancellation.MarkAsync(_training.Store, Job, DateTimeOffset.UtcNow, s_ct);
        await instances.UntilAsync(() => Task.FromResult(run.IsCompleted), ticks: true);

        Assert.True((await Assert.ThrowsAsync<JobFailedException>(() => run)).Error.IsCancellation);
    }

    [Fact]
    public async Task Run_StartedByAnEarlierVersion_FinishesWithShortTasks()
    {
        using var instances = Instances(2);
        instances.OnResult = json => json.Replace(",\"IsDistributed\":true", "", StringComparison.Ordinal);

        await instances.RunAsync<TrainingInput>(Spec(epochs: 1), TrainingOrchestrator.RunAsync);

        await AssertWeightsAsync(Spec(epochs: 1));
        Assert.All(Legs(instances), leg => Assert.InRange(leg.Rounds, 1, 4));
    }

    [Fact]
    public async Task Train_ReplicaInMemoryHasMissedTasks_IsRebuiltFromTheCheckpointAndOldStateIsDeleted()
    {
        var spec = Spec(epochs: 2, TopK, workers: 1);
        using LocalTraining other = new(_training), alone = new();
        var job = await _training.StartAsync(spec);

        foreach (var (instance, round, rounds) in new[] { (_training, 0, 3), (other, 3, 14), (other, 17, 6), (_training, 23, 2) })
        {
            var report = await instance.Activities.TrainRound(
                LocalTraining.At(job, round) with { Rounds = rounds, IsDistributed = true }, s_ct);
            Assert.Equal((null, rounds, 0), (report.Error, report.Rounds, report.BytesReceived));
        }

        alone.WriteMoons(Rows);
        SynchronousTests.AssertSame(await alone.TrainAsync(spec, 25), await _training.StateAsync(job, LocalTraining.At(job, 25)));
        var blobs = _training.Get<TrainingBlobs>();
        Assert.Equal([16, 17, 20, 23, 24, 25], await blobs.RoundsAsync(job.Run.Checkpoints, s_ct));
        Assert.Equal(Enumerable.Range(15, 10), await blobs.RoundsAsync(job.Run.AllResiduals, s_ct));
        Assert.Equal(9, await _training.Store.ListAsync(JobFiles.Container, job.Run.Rounds, s_ct).CountAsync());
    }

    [Fact]
    public async Task Train_WorkerFailsForGood_OthersStopWaitingForIt()
    {
        var job = await _training.StartAsync(Spec(epochs: 1));
        await _training.Get<TrainingBlobs>().DeleteAsync(job.Run.Checkpoint(0), s_ct);

        var report = await _training.Activities.TrainRound(LocalTraining.At(job, 0) with { Rounds = 8, IsDistributed = true }, s_ct);

        Assert.NotNull(report.Error);
        Assert.True(await _training.Get<TrainingBlobs>().ExistsAsync(job.Run.Stopped(0), s_ct));
    }

    [Fact]
    public void AssignSlices_AnyWorkers_CoverTheBatch_AndReceiveAtMostTwiceTheWeights()
    {
        foreach (var (slices, workers) in Enumerable.Range(2, 39).SelectMany(n => Enumerable.Range(2, n - 1), (n, workers) => (n, workers)))
        {
            var ranges = AllReduce.AssignSlices(workers, slices);

            Assert.Equal(Enumerable.Range(0, slices), ranges.SelectMany(range => Enumerable.Range(range.Low, range.High - range.Low)));
            var pieces = ranges.ConvertAll(range => SliceTree.CountPieces(range.Low, range.High, slices));
            Assert.Equal(workers, pieces.Count(count => count > 0));
            Assert.InRange((pieces.Sum() - pieces.Min() + workers - 1.0) / workers, 0, 2);
        }
    }

    [Fact]
    public void AfterDistributed_TimeoutsInARow_BackOffUntilATaskSucceeds()
    {
        var once = new Pace(100).AfterDistributed(100, timedOut: true, 100, next: 1);
        var twice = once.AfterDistributed(100, timedOut: true, 15, next: 2);
        var thrice = twice.AfterDistributed(1, timedOut: false, 1, next: 34).AfterDistributed(100, timedOut: true, 15, next: 35);

        Assert.Equal((0, 34, 99), (once.TryAt, twice.TryAt, thrice.TryAt));
        Assert.Equal(new Pace(200), thrice.AfterDistributed(100, timedOut: false, 30, next: 199));
    }

    private static string Spec(int epochs, string exchange = "\"fp32\"", int workers = 2) => MoonSpec.Of(
        $$""", "workers": {{workers}}, "exchange": {{exchange}}, "options": { "slices": 16, "checkpointEvery": 4 } """, epochs: epochs);

    private static List<(int Round, int Rounds)> Legs(OneSlotInstances<TrainingActivities> instances) =>
        [.. instances.Tasks.OfType<RoundTask>().Where(task => task.Worker == 0).Select(task => (task.Round, task.Rounds))];

    private static Task<byte[]> WeightsAsync(LocalTraining training) =>
        training.Store.ReadAllAsync(ModelFiles.Container, ModelFiles.Folder("moons", 1) + ModelFiles.Weights, s_ct);

    private OneSlotInstances<TrainingActivities> Instances(int count) => new(count, _training.Store, configure =>
    {
        var instance = new LocalTraining(_training, configure: configure);
        _instances.Add(instance);
        return instance.Get<IServiceProvider>();
    });

    // Compares with one process that trains round by round.
    private async Task AssertWeightsAsync(string spec)
    {
        if (!s_weights.TryGetValue(spec, out var expected))
        {
            using var alone = new LocalTraining();
            alone.WriteMoons(Rows);
            await alone.PublishAsync(spec);
            s_weights[spec] = expected = await WeightsAsync(alone);
        }
        Assert.Equal(expected, await WeightsAsync(_training));
    }
}
