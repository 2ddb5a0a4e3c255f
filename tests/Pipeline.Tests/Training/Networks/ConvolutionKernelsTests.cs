using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Two threads must never have oneDNN choose kernels at once: the process would die, though not each time.</summary>
[Collection(TorchTests.Name)]
public sealed class ConvolutionKernelsTests
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    private static Network Convolutional => NetworkBuilder.Build(new ModelSpec([new("conv2d") { Filters = 2, Kernel = 3, Stride = 1 }, new("flatten"), new("linear")]), [1, 4, 4], 2);

    [Fact]
    public async Task Run_ManyNewShapesOnManyThreads_RunsEachAloneUntilOnePassHasEnded()
    {
        var (network, passes, running, overlaps) = (Convolutional, new int[20], 0, 0);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Factory.StartNew(() =>
        {
            for (var samples = 0; samples < passes.Length; samples++)
            {
                while (!Pass(samples))
                {
                }
            }
        }, TaskCreationOptions.LongRunning)));

        Assert.Equal(0, overlaps);

        bool Pass(int samples)
        {
            try
            {
                return ConvolutionKernels.Run(network, samples, learns: true, () =>
                {
                    var (pass, others) = (Interlocked.Increment(ref passes[samples]), Interlocked.Increment(ref running) - 1);
                    // The first of every other shape fails halfway, so that the second is the first to end.
                    var fails = samples % 2 > 0 && pass == 1;
                    Thread.Yield();
                    if ((pass == 1 || (samples % 2 > 0 && pass == 2)) && (others > 0 || Volatile.Read(ref running) > 1))
                        Interlocked.Increment(ref overlaps);
                    Interlocked.Decrement(ref running);
                    return fails ? throw new InvalidOperationException() : true;
                });
            }
            catch (InvalidOperationException)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Run_AShapeThatIsKnown_RunsSideBySide()
    {
        var network = Convolutional;
        ConvolutionKernels.Run(network, 8, learns: true, () => true);
        using var both = new Barrier(2);

        var met = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Factory.StartNew(
            () => ConvolutionKernels.Run(network, 8, learns: true, () => both.SignalAndWait(s_long)), TaskCreationOptions.LongRunning)));

        Assert.Equal([true, true], met);
    }
}
