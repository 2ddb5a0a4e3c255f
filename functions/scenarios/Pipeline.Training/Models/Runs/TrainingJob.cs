using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>A run of a training job, as its tasks see it.</summary>
internal sealed record TrainingJob(JobRun Run, TrainingPlan Plan, DataIndex Index, Network? OptionalNetwork)
{
    /// <summary>The network of a job that does not train an estimator.</summary>
    public Network Network => OptionalNetwork ?? throw new InvalidOperationException($"'{Spec.Model.Algorithm}' has no network.");

    public TrainingSpec Spec => Plan.Spec;

    public BatchMaker Batches { get; } = new(Plan.Spec.Data, Index.Scaling, Plan.Spec.Augment, Plan.Spec.Seed);

    public bool IsSynchronous => Spec.Strategy.Type == StrategySpec.Synchronous;

    /// <summary>Whether a checkpoint has the optimiser's slots. They are zero at the start, and of no use at the end.</summary>
    public bool NeedsOptimizerAt(int round) => !(IsSynchronous && Network.IsLarge) || (round > 0 && round < Index.Rounds);

    /// <summary>How many slices, or federated workers, there are.</summary>
    public int SliceCount => Index.Shards.Count;

    /// <summary>Whether workers stream their samples. Text needs the strings of whole pieces, so it is always loaded.</summary>
    public bool Streams => Plan.IsStreamed && !Spec.Data.NeedsStrings;

    /// <summary>The order of some samples or blocks in an epoch. The key tells one set of them from another.</summary>
    public int[] Shuffle(int count, int epoch, int key) =>
        new SeededRandom(SeededRandom.Mix((ulong)Spec.Seed, 0x6f72646572, (ulong)epoch, (ulong)key)).Permutation(count);

    /// <summary>The number of samples in each shard.</summary>
    public IReadOnlyList<int> ShardSizes { get; } = [.. Index.Shards.Select(shard => shard.Count())];

    /// <summary>The learning rate at a point of a round: 0 at its beginning, 1 at its end.</summary>
    public double RateAt(int round, double within = 0) =>
        Spec.Optimizer.LearningRate * Spec.Schedule.At((round + within) / Index.RoundsPerEpoch, Spec.Epochs);
}
