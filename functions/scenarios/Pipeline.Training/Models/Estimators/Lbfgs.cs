using System.Numerics.Tensors;

namespace Pipeline.Training;

/// <summary>Minimises a smooth convex function by L-BFGS with a diagonal preconditioner and a backtracking line search.</summary>
/// <param name="evaluate">Returns the value at a point (its first argument), and writes the gradient (its second).</param>
/// <param name="curvature">An estimate of the Hessian's diagonal.</param>
internal sealed class Lbfgs(Func<double[], double[], double> evaluate, double[] curvature)
{
    /// <summary>About how many vectors are in memory.</summary>
    public const int Vectors = (2 * History) + 10;

    private const int History = 8;
    private const int MaxIterations = 100;
    private const double Tolerance = 1e-5;
    private const double SufficientDecrease = 1e-4;
    private const double MinStep = 1e-12;

    private readonly List<(double[] Move, double[] GradientChange, double Product)> _history = [];

    /// <summary>Returns the minimum, searching from a point.</summary>
    public double[] Minimise(double[] start)
    {
        var current = At(start);
        for (var iteration = 0; iteration < MaxIterations && LineSearch(current) is { } next; iteration++)
        {
            // The first moves are short, as nothing is known of the curvature yet.
            if (iteration >= History / 2 && current.Value - next.Value <= Tolerance * current.Value)
                return next.Position;
            Remember(Difference(next.Position, current.Position), Difference(next.Gradient, current.Gradient));
            current = next;
        }
        return current.Position;
    }

    private Point At(double[] position)
    {
        var gradient = new double[position.Length];
        return new Point(position, evaluate(position, gradient), gradient);
    }

    private Point? LineSearch(Point from)
    {
        var ascent = NewtonStep(from.Gradient);
        var slope = Dot(ascent, from.Gradient);
        for (var step = 1.0; step * slope > MinStep * from.Value && step > MinStep; step /= 4)
        {
            var position = new double[ascent.Length];
            TensorPrimitives.MultiplyAdd(ascent, -step, from.Position, position);
            var next = At(position);
            if (next.Value <= from.Value - (SufficientDecrease * step * slope))
                return next;
        }
        return null;
    }

    // The two-loop recursion: multiplies the gradient by the estimate of the inverse Hessian.
    private double[] NewtonStep(double[] gradient)
    {
        var step = (double[])gradient.Clone();
        var factors = new double[_history.Count];
        for (var i = _history.Count - 1; i >= 0; i--)
        {
            factors[i] = Dot(_history[i].Move, step) / _history[i].Product;
            TensorPrimitives.MultiplyAdd(_history[i].GradientChange, -factors[i], step, step);
        }
        TensorPrimitives.Divide(step, curvature, step);
        TensorPrimitives.Multiply(step, InitialScale(), step);
        foreach (var (i, (move, change, product)) in _history.Index())
            TensorPrimitives.MultiplyAdd(move, factors[i] - (Dot(change, step) / product), step, step);
        return step;
    }

    private double InitialScale()
    {
        if (_history is not [.., var last])
            return 1;
        var sum = 0.0;
        for (var i = 0; i < curvature.Length; i++)
            sum += last.GradientChange[i] * last.GradientChange[i] / curvature[i];
        return last.Product / sum;
    }

    private void Remember(double[] move, double[] gradientChange)
    {
        var product = Dot(move, gradientChange);
        if (product > 0)
            _history.Add((move, gradientChange, product));
        if (_history.Count > History)
            _history.RemoveAt(0);
    }

    private static double[] Difference(double[] left, double[] right)
    {
        var difference = new double[left.Length];
        TensorPrimitives.Subtract(left, right, difference);
        return difference;
    }

    // In a fixed order, so that a task that runs twice computes the same bits, whatever the alignment of its arrays.
    private static double Dot(double[] left, double[] right)
    {
        var sum = 0.0;
        for (var i = 0; i < left.Length; i++)
            sum += left[i] * right[i];
        return sum;
    }

    private sealed record Point(double[] Position, double Value, double[] Gradient);
}
