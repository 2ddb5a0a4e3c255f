namespace Pipeline.Training;

/// <summary>Trains an estimator in steps, each of which fits the training rows more closely. Validation decides which is kept.</summary>
internal interface ILearner : IDisposable
{
    /// <summary>Continues up to a step, counted from 1.</summary>
    LearnerState TrainTo(int step, CancellationToken cancellationToken);
}

/// <summary>The model after a step.</summary>
/// <param name="TrainLoss">The mean loss of the training rows.</param>
/// <param name="Scores">The scores of the validation rows, row by row.</param>
/// <param name="Save">Makes the file of this model, also after later steps.</param>
internal sealed record LearnerState(double TrainLoss, double[] Scores, Func<byte[]> Save);

/// <summary>Encoded rows, with their classes or scaled labels.</summary>
internal sealed record LabelledRows(SparseMatrix Inputs, int Width, float[] Targets);
