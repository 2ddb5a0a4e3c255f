using System.Globalization;

namespace Pipeline.Training;

/// <summary>Trains gradient-boosted trees with LightGBM. A step is a boosting round.</summary>
internal sealed class TreeLearner(TrainingSpec spec) : ILearner
{
    // On less data, threads spend more time waiting for each other than they save.
    private const int EntriesPerThread = 2_000_000;
    private const int MinRowsPerInputByRow = 10_000;
    private const int MinRowsToSubsample = 200;

    // Histograms by row need a second copy of the bins.
    private const long MaxEntriesByRow = 100_000_000;
    private const double MinProbability = 1e-16;

    private readonly Objective _objective = new(spec);
    private readonly Stack<IDisposable> _owned = [];
    private Booster _booster = null!;
    private int _rounds;

    /// <summary>One for rows that are all in memory.</summary>
    public static TreeLearner Of(TrainingSpec spec, LabelledRows training, LabelledRows validation) => Create(spec, learner =>
    {
        var parameters = Parameters(spec, training.Targets.Length, training.Width, training.Inputs.Values.Length);
        var rows = learner.Own(LightGbmDataset.Of(training, parameters));
        learner.Start(parameters, rows, training.Targets, learner.Own(LightGbmDataset.Of(validation, parameters, rows)));
    });

    /// <summary>One that is fed its worker's share block by block. All workers derive the same bins from the same sample.</summary>
    public static TreeLearner Of(TrainingJob job, LabelledRows sample, RowShare training, RowShare validation, WorkerGroup workers) =>
        Create(job.Spec, learner =>
        {
            var count = job.Index.TrainingCount() / workers.Size;
            // A value that is too rare for a leaf in the sample may not be so in all rows.
            var parameters = Parameters(job.Spec, count, sample.Width, (long)(count * EstimatorMemory.EntriesPerRow(job.Spec.Data)))
                + " feature_pre_filter=false";
            using var bins = LightGbmDataset.Of(sample, parameters);
            var (rows, heldOut) = (learner.Feed(bins, training), learner.Feed(bins, validation));
            if (workers.Size > 1)
            {
                learner.Own(new LightGbmNetwork(workers));
                parameters += $" tree_learner=data pre_partition=true num_machines={workers.Size}";
            }

            learner.Start(parameters, rows, training.Targets, heldOut);
        });

    public LearnerState TrainTo(int step, CancellationToken cancellationToken)
    {
        for (; _rounds < step; _rounds++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _booster.AddRound();
        }
        var stored = _booster.StoredRounds();
        return new LearnerState(_booster.TrainLoss(), ValidationScores(), () => _booster.Save(stored));
    }

    public void Dispose()
    {
        while (_owned.TryPop(out var resource)) resource.Dispose();
    }

    private static TreeLearner Create(TrainingSpec spec, Action<TreeLearner> load)
    {
        var learner = new TreeLearner(spec);
        try
        {
            load(learner);
            return learner;
        }
        catch
        {
            learner.Dispose();
            throw;
        }
    }

    private T Own<T>(T resource) where T : IDisposable
    {
        _owned.Push(resource);
        return resource;
    }

    private LightGbmDataset Feed(LightGbmDataset bins, RowShare share)
    {
        var dataset = Own(bins.CreateEmpty(share.Targets.Length));
        foreach (var block in share.ReadBlocks()) dataset.Push(block);
        dataset.Finish(share.Targets);
        return dataset;
    }

    private void Start(string parameters, LightGbmDataset training, float[] targets, LightGbmDataset validation)
    {
        if (spec.ClassWeights is { } weights) training.SetField("weight", Array.ConvertAll(targets, target => (float)weights[(int)target]));
        _booster = Own(new Booster(parameters, training, validation));
    }

    private static string Parameters(TrainingSpec spec, long rows, int width, long entries)
    {
        var trees = spec.Model.Trees!;
        var objective = new Objective(spec) switch
        {
            { Classes: 2 } => "binary",
            { Classes: > 2 and var classes } => $"multiclass num_class={classes}",
            { IsHuber: true } => "huber alpha=1",
            _ => "regression",
        };
        var fraction = rows < MinRowsToSubsample ? 1 : 0.8;
        var threads = Math.Clamp(entries / EntriesPerThread, 1, Environment.ProcessorCount);
        // Rows suit a long, narrow table. LightGBM would choose by timing both ways, which a second attempt may not repeat.
        var histograms = rows / width >= MinRowsPerInputByRow && entries <= MaxEntriesByRow ? "row" : "col";
        return string.Create(CultureInfo.InvariantCulture,
            $"objective={objective} learning_rate={trees.LearningRate} num_leaves={trees.Leaves} lambda_l2={trees.L2} "
            + $"min_data_in_leaf={trees.MinLeafRows} min_data_per_group={5 * trees.MinLeafRows} "
            + $"feature_fraction_bynode={fraction} bagging_fraction={fraction} bagging_freq=1 seed={spec.Seed % int.MaxValue} "
            + $"categorical_feature={string.Join(',', new TreeEncoder(spec.Data).CategoricalColumns())} "
            + $"deterministic=true force_{histograms}_wise=true histogram_pool_size=128 num_threads={threads} verbosity=-1");
    }

    // LightGBM returns probabilities, class by class.
    private double[] ValidationScores()
    {
        var predicted = _booster.ValidationPredictions();
        var rows = predicted.Length / _objective.Outputs;
        var scores = new double[predicted.Length];
        for (var i = 0; i < predicted.Length; i++)
        {
            scores[(i % rows * _objective.Outputs) + (i / rows)] = _objective.Classes switch
            {
                0 => predicted[i],
                2 => Log(predicted[i]) - Log(1 - predicted[i]),
                _ => Log(predicted[i]),
            };
        }
        return scores;

        static double Log(double probability) => Math.Log(Math.Max(probability, MinProbability));
    }
}
