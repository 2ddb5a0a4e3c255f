using System.Numerics;
using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Programs;

/// <summary>Advection and diffusion of a quantity on a rectangle by central differences and forward steps: every new value is a
/// weighted sum of a cell and its four neighbours.</summary>
internal sealed class FivePointProgram(FivePointProblem problem) : SimulationProgram
{
    private HaloField _field = null!;
    private CartesianTopology _topology = null!;
    private double[] _next = [];
    private double[]? _added;
    private double _time;

    public override double Time => _time;

    public override void Initialise(ICommunicator communicator)
    {
        var grid = problem.Grid;
        _topology = CartesianTopology.Balanced(communicator.Size, grid.Rows, grid.Columns, grid.Periodic, grid.Periodic);
        var window = _topology.Share(communicator.Rank, grid.Rows, grid.Columns);
        // In this order, the cells that are read from inputs never add to the memory that the rank needs in the end.
        _added = problem.Source is { } source ? AddedPerStep(source, window) : null;
        _field = Start(window);
        _next = new double[_field.Data.Length];
        Array.Fill(_next, problem.Boundary);
    }

    public override IEnumerable<int> Partners(ICommunicator communicator) => _topology.Neighbours(communicator.Rank);

    public override void Send(ICommunicator communicator) => _field.Send(communicator);

    public override void Superstep(ICommunicator communicator)
    {
        _field.Receive(communicator);
        var window = _field.Window;
        for (var margin = GridChecks.StepsOf(communicator.Superstep, problem.InnerSteps, problem.TotalSteps) - 1; margin >= 0; margin--)
        {
            // Inner steps compute a part of the border too, each a ring less. What lies beyond a wall stays constant.
            var (top, bottom) = Range(margin, window.Top, window.Height, problem.Grid.Rows);
            var (left, right) = Range(margin, window.Left, window.Width, problem.Grid.Columns);
            var (stride, weights) = (_field.Stride, problem.Weights);
            for (var row = top; row < bottom; row++)
            {
                var at = (row + _field.Halo) * stride + _field.Halo + left;
                Weigh(_field.Data, _next, at, right - left, stride, weights);
                if (_added is not null)
                    TensorPrimitives.Add(_next.AsSpan(at, right - left), _added.AsSpan(at, right - left), _next.AsSpan(at, right - left));
            }
            (_field.Data, _next) = (_next, _field.Data);
            _time += problem.TimeStep;
        }
    }

    public override void State(IArchive archive)
    {
        _field.Archive(archive, "u");
        archive.Value("time", ref _time);
    }

    public override void Output(IArchive archive) => _field.Archive(archive, "u");

    public override void Diagnose(Diagnostics diagnostics)
    {
        var (window, sum, square, worst) = (_field.Window, 0.0, 0.0, 0.0);
        var (min, max) = (double.MaxValue, double.MinValue);
        for (var row = 0; row < window.Height; row++)
        {
            var line = _field.Row(row);
            for (var column = 0; column < window.Width; column++)
            {
                var error = problem.IsWave ? Math.Abs(line[column] - problem.Exact(window.Top + row, window.Left + column, _time)) : 0;
                sum += line[column];
                square += error * error;
                (worst, min, max) = (Math.Max(worst, error), Math.Min(min, line[column]), Math.Max(max, line[column]));
            }
        }
        var area = problem.Grid.X.Spacing * problem.Grid.Y.Spacing;
        diagnostics.Sum("total", sum * area);
        if (problem.IsWave)
        {
            diagnostics.Sum("squaredError", square * area);
            diagnostics.Max("maxError", worst);
        }
        else
        {
            diagnostics.Min("min", min);
            diagnostics.Max("max", max);
        }
    }

    private HaloField Start(Window window)
    {
        var given = problem.Initial?.Read(FieldData.Range(window.Top, window.Height), FieldData.Range(window.Left, window.Width));
        var field = new HaloField(_topology, window, problem.InnerSteps);
        Array.Fill(field.Data, problem.Boundary);
        for (var row = 0; row < window.Height; row++)
        {
            var line = field.Row(row);
            given?.AsSpan(row * window.Width, window.Width).CopyTo(line);
            for (var column = 0; problem.IsWave && column < window.Width; column++)
                line[column] = problem.Exact(window.Top + row, window.Left + column, 0);
        }
        return field;
    }

    // Laid out like the field, halo included, because inner steps compute there too.
    private double[] AddedPerStep(FieldData source, Window window)
    {
        var added = source.Read(WithHalo(window.Top, window.Height, window.Rows), WithHalo(window.Left, window.Width, window.Columns));
        TensorPrimitives.Multiply(added, problem.TimeStep, added);
        return added;

        int[] WithHalo(int start, int count, int length) =>
            [.. Enumerable.Range(start - problem.InnerSteps + length, count + (2 * problem.InnerSteps)).Select(index => index % length)];
    }

    private (int From, int To) Range(int margin, int start, int length, int cells) => problem.Grid.Periodic
        ? (-margin, length + margin)
        : (Math.Max(-margin, -start), Math.Min(length + margin, cells - start));

    // Fused multiply-adds in vectors and in the rest, so that a cell has the same bits wherever it falls in a row.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Weigh(double[] from, double[] to, int at, int count, int stride, in FivePointWeights w)
    {
        var north = from.AsSpan(at + stride, count);
        var south = from.AsSpan(at - stride, count);
        var line = from.AsSpan(at - 1, count + 2);
        var result = to.AsSpan(at, count);
        var (vc, vw, ve, vs, vn) = (new Vector<double>(w.Centre), new Vector<double>(w.West), new Vector<double>(w.East), new Vector<double>(w.South), new Vector<double>(w.North));
        var width = Vector<double>.Count;
        var i = 0;
        for (; i + width <= count; i += width)
        {
            var sum = vc * new Vector<double>(line[(i + 1)..]);
            sum = Vector.FusedMultiplyAdd(vw, new Vector<double>(line[i..]), sum);
            sum = Vector.FusedMultiplyAdd(ve, new Vector<double>(line[(i + 2)..]), sum);
            sum = Vector.FusedMultiplyAdd(vs, new Vector<double>(south[i..]), sum);
            sum = Vector.FusedMultiplyAdd(vn, new Vector<double>(north[i..]), sum);
            sum.CopyTo(result[i..]);
        }
        for (; i < count; i++)
        {
            var sum = w.Centre * line[i + 1];
            sum = Math.FusedMultiplyAdd(w.West, line[i], sum);
            sum = Math.FusedMultiplyAdd(w.East, line[i + 2], sum);
            sum = Math.FusedMultiplyAdd(w.South, south[i], sum);
            result[i] = Math.FusedMultiplyAdd(w.North, north[i], sum);
        }
    }
}
