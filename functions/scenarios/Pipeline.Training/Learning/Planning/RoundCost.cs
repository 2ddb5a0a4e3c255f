using System.Diagnostics;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>What a round of synchronous training costs on one core.</summary>
/// <param name="SliceSeconds">The gradient of one slice.</param>
/// <param name="StepSeconds">The optimiser's step, which every worker takes.</param>
/// <param name="Slices">The slices of a batch.</param>
/// <param name="Bytes">The size of a gradient.</param>
internal sealed record RoundCost(double SliceSeconds, double StepSeconds, int Slices, long Bytes)
{
    private const int MaxTrials = 5;

    // All wait for the slowest.
    private const double Jitter = 1.1;

    private static readonly TimeSpan s_enough = TimeSpan.FromMilliseconds(300);

    /// <summary>Times a few passes over made-up inputs.</summary>
    public static RoundCost Measure(TrainingJob job)
    {
        var (spec, network) = (job.Spec, job.Network);
        using var replica = new Replica(spec, network, TrainState.First(spec, network));
        var targets = new float[DataIndex.SliceSize(spec, 0)];
        var inputs = new float[targets.Length * job.Batches.InputWidth];
        var random = new SeededRandom(1);
        foreach (ref var input in inputs.AsSpan()) input = network.Embedding is null ? random.Below(2) : 0;
        var (slice, step, total) = (double.MaxValue, double.MaxValue, Stopwatch.StartNew());
        // The first pass chooses the kernels.
        for (var trial = 0; trial < MaxTrials && (trial < 2 || total.Elapsed < s_enough); trial++)
        {
            var watch = Stopwatch.StartNew();
            var gradient = replica.Gradient(inputs, targets, job.Batches.Shape(targets.Length), 0, 0);
            slice = Math.Min(slice, watch.Elapsed.TotalSeconds);
            watch.Restart();
            replica.Step(gradient, trial + 1, rate: 0);
            step = Math.Min(step, watch.Elapsed.TotalSeconds);
            replica.Recycle(gradient);
        }

        return new RoundCost(slice * spec.Strategy.Accumulate, step, job.SliceCount, network.TrainableBytes);
    }

    public double ComputeSeconds(int workers) => workers == 1 ? (Slices * SliceSeconds) + StepSeconds
        : Jitter * ((AllReduce.AssignSlices(workers, Slices).Max(range => range.High - range.Low) * SliceSeconds) + StepSeconds);

    public double ExchangeSeconds(int workers, ExchangeCost exchange) => workers switch
    {
        1 => 0,
        2 => exchange.Of(Bytes) + exchange.Latency,
        _ => 2 * (exchange.Of(Bytes) + (exchange.Latency * Math.Log2(workers))),
    };
}
