using System.Globalization;

namespace Pipeline.Training;

/// <summary>Trains gradient-boosted trees with LightGBM. A step is a boosting round.</summary>
internal sealed class TreeLearner(TrainingSpec spec, LabelledRows training, LabelledRows validation) : ILearner
{
    // On less data, threads spend more time waiting for each other than they save.
    private const int EntriesPerThread = 2_000_000;
    private const int MinRowsPerInputByRow = 10_000;
    private const int MinRowsToSubsample = 200;
    private const double MinProbability = 1e-16;

    private readonly Objective _objective = new(spec);
    private readonly Booster _booster = new(Parameters(spec, training), training, Weights(spec, training), validation);
    private int _rounds;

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

    public void Dispose() => _booster.Dispose();

    private static float[]? Weights(TrainingSpec spec, LabelledRows rows) =>
        spec.ClassWeights is { } weights ? Array.ConvertAll(rows.Targets, target => (float)weights[(int)target]) : null;

    private static string Parameters(TrainingSpec spec, LabelledRows training)
    {
        var trees = spec.Model.Trees!;
        var objective = new Objective(spec) switch
        {
            { Classes: 2 } => "binary",
            { Classes: > 2 and var classes } => $"multiclass num_class={classes}",
            { IsHuber: true } => "huber alpha=1",
            _ => "regression",
        };
        var fraction = training.Targets.Length < MinRowsToSubsample ? 1 : 0.8;
        var threads = Math.Clamp(training.Inputs.Values.Length / EntriesPerThread, 1, Environment.ProcessorCount);
        // Rows suit a long, narrow table. LightGBM would choose by timing both ways, which a second attempt may not repeat.
        var histograms = training.Targets.Length / training.Width >= MinRowsPerInputByRow ? "row" : "col";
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
