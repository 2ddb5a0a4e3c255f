using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Estimates the memory of one worker that trains a network.</summary>
internal static class NetworkMemory
{
    // Beside the optimiser's slots: the weights, PyTorch's gradient, and sums and messages of gradients.
    private const int CopiesOfWeights = 5;

    /// <summary>The bytes of a worker, without the libraries and the few samples that it holds.</summary>
    public static long Of(TrainingSpec spec, Network network) => OfWeights(spec, network) + (SliceOf(spec) * OfSample(spec, network));

    /// <exception cref="SpecException">The workers do not fit the instances.</exception>
    public static void Check(TrainingPlan plan, Network network, InstancePool pool)
    {
        var spec = plan.Spec;
        var text = spec.Data is { NeedsStrings: true, Where: null } ? TextBytes(plan) / spec.Workers : 0;
        var (bytes, free) = (Of(spec, network) + text, pool.Memory - OfWeights(spec, network));
        var needs = $"A worker needs about {ByteSize.Format(bytes)} of memory, and an instance has {ByteSize.Format(pool.Memory)} for it.";
        if (free < OfSample(spec, network))
            throw new SpecException("/model", $"{needs} Use a smaller network or smaller images, or larger instances.");
        if (Of(spec, network) > pool.Memory)
        {
            var samples = free / OfSample(spec, network);
            var remedy = spec.Strategy.Type == StrategySpec.Federated ? $"Set 'batchSize' to {samples} or less."
                : $"Set options.slices (--slices) to {(spec.BatchSize + samples - 1) / samples} or more, or lower 'batchSize'.";
            throw new SpecException("/batchSize", $"{needs} {remedy}");
        }

        if (bytes > pool.Memory)
            throw new SpecException("/data/text", $"{needs} Text is not streamed. Use data.sample, more workers, or the model 'trees'.");
        var sharing = spec.IsExact && !TrainingChoices.ChoosesWorkers(spec) ? pool.PeersPerInstance(spec.Workers) : 1;
        if (sharing * bytes > pool.Memory)
            throw new SpecException("/workers", $"{needs} {sharing} workers would share one. Use fewer, or remove 'workers'.");
    }

    private static long TextBytes(TrainingPlan plan) => (long)((plan.Spec.Data.Sample ?? 1)
        * plan.Tasks.SelectMany(task => task.Files).Sum(file => file.Bytes + (file.Rows * SampleReader.Empty(plan.Spec.Data).Stride)));

    private static int SliceOf(TrainingSpec spec) =>
        spec.Strategy.Type == StrategySpec.Federated ? spec.BatchSize : DataIndex.SliceSize(spec, 0);

    private static long OfWeights(TrainingSpec spec, Network network) =>
        (long)sizeof(float) * network.WeightCount * (CopiesOfWeights + (network.Program?.Slots ?? spec.Optimizer.Slots()));

    private static long OfSample(TrainingSpec spec, Network network) =>
        sizeof(float) * (network.ActivationCount + spec.Data.InputShape().Aggregate(3L, (product, size) => product * size) + 1);
}
