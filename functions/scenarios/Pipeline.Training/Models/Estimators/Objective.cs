using System.Numerics.Tensors;

namespace Pipeline.Training;

/// <summary>The loss of an estimator. It equals that of a network (<see cref="Losses"/>), so that the two can be compared.</summary>
internal sealed class Objective(TrainingSpec spec)
{
    public int Classes { get; } = spec.Data.Label.Classes.Count;

    public bool IsHuber { get; } = spec.Loss == "huber";

    public int Outputs => Estimator.OutputsFor(Classes);

    /// <summary>The weight of a row.</summary>
    public double WeightOf(float target) => spec.ClassWeights?[(int)target] ?? 1;

    /// <summary>The weighted sum of the losses of rows.</summary>
    public double Sum(double[] scores, float[] targets)
    {
        var gradient = new double[Outputs];
        var sum = 0.0;
        for (var row = 0; row < targets.Length; row++)
            sum += WeightOf(targets[row]) * Loss(scores.AsSpan(row * Outputs, Outputs), targets[row], gradient);
        return sum;
    }

    /// <summary>Returns the unweighted loss of a row, and writes its derivative by each score.</summary>
    public double Loss(ReadOnlySpan<double> scores, float target, Span<double> gradient) => Classes switch
    {
        0 => Regression(scores[0] - target, out gradient[0]),
        2 => Logistic(scores[0], target, out gradient[0]),
        _ => Softmax(scores, (int)target, gradient),
    };

    private double Regression(double error, out double gradient)
    {
        gradient = IsHuber ? Math.Clamp(error, -1, 1) : 2 * error;
        return IsHuber ? gradient * (error - (gradient / 2)) : error * error;
    }

    private static double Logistic(double score, float target, out double gradient)
    {
        var odds = Math.Exp(-Math.Abs(score));
        gradient = ((score >= 0 ? 1 : odds) / (1 + odds)) - target;
        return Math.Max(score, 0) - (score * target) + Math.Log(1 + odds);
    }

    private static double Softmax(ReadOnlySpan<double> scores, int target, Span<double> gradient)
    {
        var max = TensorPrimitives.Max(scores);
        TensorPrimitives.Subtract(scores, max, gradient);
        var sum = 0.0;
        foreach (ref var value in gradient)
        {
            value = Math.Exp(value);
            sum += value;
        }
        TensorPrimitives.Multiply(gradient, 1 / sum, gradient);
        gradient[target]--;
        return Math.Log(sum) + max - scores[target];
    }
}
