using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Samples that stay in storage.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class StreamingTests : IDisposable
{
    private readonly LocalTraining _training = new();

    public StreamingTests() => _training.Get<TrainingPlanner>().MaxLoadedBytes = 2_000;

    public void Dispose() => _training.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    public async Task Epoch_OfSortedRows_HasEachOnce_InAnOrderThatAColdWorkerRepeats(int side)
    {
        const int Rows = 1_100;
        _training.Get<TrainingPlanner>().MaxLoadedBytes = 400 * ((side * side) + 8);
        _training.Write("d", $"select encode(repeat(chr(i::int % 100 + 1), {side * side})) as image, i from range({Rows}) r(i)");
        var job = await _training.StartAsync($$"""
            { "kind": "training", "name": "n", "model": { "layers": ["global-average-pool", "linear"] }, "loss": "mse",
              "data": { "dataset": "d", "label": "i", "image": { "column": "image", "width": {{side}}, "height": {{side}} } } }
            """);
        var seen = new List<int>();
        foreach (var part in job.Index.Validation)
            seen.AddRange((await _training.Get<SampleStore>().LoadAsync(job.Plan, job.Run, part, default)).Labels.Select(row => (int)row));

        for (var shard = 0; shard < job.SliceCount; shard++) seen.AddRange(RowsOf(job, shard, epoch: 1, first: 0));

        Assert.Equal(Enumerable.Range(0, Rows), seen.Order());
        var order = RowsOf(job, 0, epoch: 1, first: 0);
        Assert.Equal(order.Skip(61), RowsOf(job, 0, epoch: 1, first: 61));
        Assert.NotEqual(order, RowsOf(job, 0, epoch: 2, first: 0));
        Assert.InRange(order.Take(30).Average(), 0.25 * Rows, 0.75 * Rows);
    }

    [Fact]
    public async Task Weights_WithOtherWorkersAndACorruptBlock_HaveTheSameBits()
    {
        _training.WriteMoons();
        var alone = await _training.TrainAsync(MoonSpec.Of(""", "workers": 1"""), rounds: 9, "alone");
        var job = await _training.StartAsync(MoonSpec.Of(""", "workers": 3"""));
        var bytes = await _training.Store.ReadAllAsync(JobFiles.Container, job.Run.Data(0), default);
        bytes[5] ^= 1;
        await _training.Get<TrainingBlobs>().WriteAsync(job.Run.Data(0), bytes, default);

        await _training.RunAsync(job, 0, 9);

        Assert.True(job.Streams);
        SynchronousTests.AssertSame(alone, await _training.StateAsync(job, LocalTraining.At(job, 9)));
    }

    [Theory]
    [InlineData("\"synchronous\"")]
    [InlineData("\"local-sgd\"")]
    [InlineData("""{ "type": "federated", "shardBy": "site", "localEpochs": 3 }""")]
    public async Task Strategy_OnStreamedSamples_Learns(string strategy)
    {
        _training.WriteMoons(600);
        var job = await _training.StartAsync(
            MoonSpec.Of($$""", "strategy": {{strategy}}, "optimizer": { "type": "adam", "learningRate": 0.05 } """));

        Assert.InRange((await _training.EpochAsync(job, 1)).Metrics["accuracy"], 0.75, 1);
    }

    [Fact]
    public async Task LoneWorker_SendsNothing()
    {
        _training.WriteMoons();
        var job = await _training.StartAsync(MoonSpec.Of(""", "workers": 1"""));

        await _training.RunAsync(job, 0, 5);

        Assert.Empty(await _training.Store.ListAsync(JobFiles.Container, job.Run.Rounds, default).ToListAsync());
    }

    private List<int> RowsOf(TrainingJob job, int shard, int epoch, int first)
    {
        const int Batch = 7;
        var (reader, rows, width) = (new StreamedShard(_training.Get<SampleStore>(), job, shard), new List<int>(), job.Batches.InputWidth);
        var inputs = new float[Batch * width];
        for (; first < job.ShardSizes[shard]; first += Batch)
        {
            var targets = new float[Math.Min(Batch, job.ShardSizes[shard] - first)];
            reader.Read(epoch, first, inputs, targets, default);
            foreach (var (index, target) in targets.Index())
            {
                rows.Add((int)Math.Round((target * job.Index.Scaling.LabelDeviation) + job.Index.Scaling.LabelMean));
                Assert.Equal((rows[^1] % 100) + 1, 255 * inputs[((index + 1) * width) - 1], 1e-3);
            }
        }

        Assert.InRange(reader.Bytes, 0, 9 << 20);
        return rows;
    }
}
