using Pipeline.Training;
using TorchSharp;

namespace Pipeline.Tests.Training;

/// <summary>A network in memory: what it holds outside the garbage collector's sight is freed with it.</summary>
[Collection(TorchTests.Name)]
public sealed class ReplicaTests
{
    [Fact]
    public void Dispose_AfterEveryUse_LeavesNoTensorToTheGarbageCollector()
    {
        var spec = LocalTraining.Read(MoonSpec.Of(layers: """[{ "type": "linear", "units": 8 }, "batch-norm", "relu", { "type": "dropout", "rate": 0.2 }, "linear"]"""));
        var network = NetworkBuilder.Build(spec.Model, [2], 2);
        var samples = new Samples(2, isImage: false);
        samples.Numbers.AddRange([1, 2, 3, 4]);
        samples.Labels.AddRange([0, 1]);
        Use(); // The first loads the library, and makes what lives as long as the process.
        var before = Live();

        Use();

        Assert.Equal(before, Live());

        void Use()
        {
            using var replica = new Replica(spec, network, TrainState.First(spec, network));
            replica.Step(replica.Gradient([1, 2, 3, 4], [0, 1], [2, 2], 0, seed: 3), 1, 0.1);
            Assert.Equal(2, replica.Predict(new BatchMaker(spec.Data, Scaling.None), samples, CancellationToken.None).Sum(batch => batch.Targets.Length));
            using var anchor = replica.Anchor();
            Assert.Equal(network.WeightCount, replica.State().Weights.Length);
        }
    }

    // One value has no variance: batch norm made it "not a number", and so the whole network.
    [Fact]
    public void Gradient_SlicesOfOneSample_TeachBatchNormTheMeanAndVarianceAllTheSame()
    {
        var spec = LocalTraining.Read(MoonSpec.Of(layers: """["batch-norm", "linear"]"""));
        var network = NetworkBuilder.Build(spec.Model, [2], 2);
        using var replica = new Replica(spec, network, TrainState.First(spec, network));

        for (var step = 1; step <= 200; step++)
        {
            var piece = replica.Gradient(step % 2 == 0 ? [1, -20] : [3, 20], [step % 2], [1, 2], 0, seed: 3);
            Assert.All(piece.Values, value => Assert.True(float.IsFinite(value)));
            replica.Step(piece, step, 0.01);
        }

        var seen = replica.State().Buffers;
        Assert.InRange(seen[0], 1.9, 2.1);
        Assert.InRange(seen[1], -2, 2);
        Assert.InRange(seen[2], 0.9, 1.2);
        Assert.InRange(seen[3], 360, 480);
    }

    // Of this thread; what a scope made, the scope has disposed of.
    private static long Live() => DisposeScopeManager.Statistics.CreatedOutsideScopeCount - DisposeScopeManager.Statistics.DisposedOutsideScopeCount;
}
