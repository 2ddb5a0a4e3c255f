using System.Numerics.Tensors;

namespace Pipeline.Training;

/// <summary>Fits a linear model along a regularisation path: each step has a weaker L2 penalty, and starts from the last one.</summary>
internal sealed class LinearLearner(Objective objective, LabelledRows training, LabelledRows validation) : ILearner
{
    /// <summary>The length of the path.</summary>
    public const int Steps = 10;

    private readonly int _outputs = objective.Outputs;
    private readonly double[] _squares = ColumnSquares(training);
    private double[] _coefficients = new double[(training.Width + 1) * objective.Outputs];

    /// <summary>The factor of half the squared weights, which are added to the summed loss. For classes, scikit-learn's 1 / C.</summary>
    public static double PenaltyAt(int step) => Math.Pow(4, 5 - step);

    public LearnerState TrainTo(int step, CancellationToken cancellationToken)
    {
        var penalty = PenaltyAt(step);
        var solver = new Lbfgs((point, gradient) => Evaluate(point, gradient, penalty, cancellationToken), Curvature(penalty));
        _coefficients = solver.Minimise(_coefficients);
        var stored = Array.ConvertAll(_coefficients, value => (float)value);
        var trainLoss = objective.Sum(Scores(training), training.Targets) / training.Targets.Length;
        return new LearnerState(trainLoss, Scores(validation), () => LinearModel.ToBytes(stored, _outputs));
    }

    public void Dispose()
    {
        // It has only managed memory.
    }

    // The last column is that of the biases.
    private static double[] ColumnSquares(LabelledRows rows)
    {
        var squares = new double[rows.Width + 1];
        var values = rows.Inputs.Values;
        for (var entry = 0; entry < values.Length; entry++)
            squares[rows.Inputs.Columns[entry]] += values[entry] * values[entry];
        squares[^1] = rows.Targets.Length;
        return squares;
    }

    private double[] Curvature(double penalty)
    {
        // A typical second derivative of a row's loss.
        var ofLoss = objective.Classes == 0 ? 2 : 0.1 / objective.Classes;
        return [.. _squares.SelectMany(squares => Enumerable.Repeat((ofLoss * squares) + penalty, _outputs))];
    }

    private double[] Scores(LabelledRows rows)
    {
        var scores = new double[rows.Targets.Length * _outputs];
        for (var row = 0; row < rows.Targets.Length; row++)
            LinearModel.ScoreRow(_coefficients, rows.Inputs, row, scores.AsSpan(row * _outputs, _outputs));
        return scores;
    }

    private double Evaluate(double[] coefficients, double[] gradient, double penalty, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var loss = 0.0;
        for (var i = 0; i < coefficients.Length - _outputs; i++)
        {
            gradient[i] = penalty * coefficients[i];
            loss += gradient[i] * coefficients[i] / 2;
        }
        var scores = new double[_outputs];
        var byScore = new double[_outputs];
        for (var row = 0; row < training.Targets.Length; row++)
        {
            LinearModel.ScoreRow(coefficients, training.Inputs, row, scores);
            var weight = objective.WeightOf(training.Targets[row]);
            loss += weight * objective.Loss(scores, training.Targets[row], byScore);
            TensorPrimitives.Multiply(byScore, weight, byScore);
            AddGradient(row, byScore, gradient);
        }
        return loss;
    }

    private void AddGradient(int row, ReadOnlySpan<double> byScore, Span<double> gradient)
    {
        var columns = training.Inputs.Columns[training.Inputs.EntriesOf(row)];
        var values = training.Inputs.Values[training.Inputs.EntriesOf(row)];
        TensorPrimitives.Add(byScore, gradient[^_outputs..], gradient[^_outputs..]);
        if (byScore is [var only])
        {
            for (var i = 0; i < columns.Length; i++)
                gradient[columns[i]] += only * values[i];
            return;
        }
        for (var i = 0; i < columns.Length; i++)
        {
            var ofInput = gradient.Slice(columns[i] * _outputs, _outputs);
            TensorPrimitives.MultiplyAdd(byScore, values[i], ofInput, ofInput);
        }
    }
}
