using Pipeline.Training;
using static TorchSharp.torch;

namespace Pipeline.Tests.Training;

[Collection(TorchTests.Name)]
public sealed class OptimizerTests
{
    // Numbers for native code once were freed while it read them.
    [Theory]
    [InlineData("sgd")]
    [InlineData("adamw")]
    [Trait("Tier", "Full")]
    public async Task Step_WhileMemoryIsCollected_GivesTheSameWeights(string type)
    {
        var spec = new OptimizerSpec(type, 0.01);
        TorchLibrary.EnsureLoaded();
        var expected = Train(spec);
        using var stop = new CancellationTokenSource();
        var collector = Task.Run(() =>
        {
            while (!stop.IsCancellationRequested)
            {
                GC.Collect(0);
                GC.WaitForPendingFinalizers();
            }
        });
        // The collections stop all other tests of the process too.
        for (var run = 0; run < TestTier.Count(gate: 2, inLongRun: 20); run++)
            Assert.Equal(expected, Train(spec));
        await stop.CancelAsync();
        await collector;
    }

    private static float[] Train(OptimizerSpec spec)
    {
        using var noGradients = no_grad();
        using var scope = NewDisposeScope();
        var (weights, slots) = (ones(8), new[] { zeros(8), zeros(8) });
        for (var step = 1; step <= 500; step++)
        {
            using var inner = NewDisposeScope();
            Optimizers.Step(spec, weights, arange(8, dtype: ScalarType.Float32), slots, step, 0.01);
        }

        return weights.data<float>().ToArray();
    }
}
