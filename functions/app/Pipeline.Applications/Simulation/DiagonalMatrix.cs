using System.Numerics.Tensors;

namespace Pipeline.Simulation.Programs;

/// <summary>A matrix whose elements lie on few diagonals, as those of problems on regular grids do. Without a column for each element, a third less is read
/// from memory, which is most of the time of a multiplication.</summary>
internal sealed class DiagonalMatrix
{
    private const int MostDiagonals = 64;

    // How far each lies to the right of the main one, from the left; and its elements by their rows, with zeros where there are none.
    private readonly int[] _offsets;
    private readonly double[][] _values;

    private DiagonalMatrix(int[] offsets, double[][] values) => (_offsets, _values) = (offsets, values);

    /// <summary>The same matrix by diagonals; null where that would take more room.</summary>
    public static DiagonalMatrix? Of(SparseMatrix matrix)
    {
        var found = new SortedSet<int>();
        for (var row = 0; row < matrix.Size; row++)
        {
            for (var i = matrix.Starts[row]; i < matrix.Starts[row + 1]; i++)
            {
                if (found.Add(matrix.Columns[i] - row) && (found.Count > MostDiagonals || 4L * found.Count * matrix.Size > 5L * matrix.Values.Length))
                    return null;
            }
        }
        if (found.Count == 0)
            return null;
        var (offsets, values) = (found.ToArray(), found.Select(_ => new double[matrix.Size]).ToArray());
        for (var row = 0; row < matrix.Size; row++)
        {
            for (var i = matrix.Starts[row]; i < matrix.Starts[row + 1]; i++)
                values[Array.BinarySearch(offsets, matrix.Columns[i] - row)][row] = matrix.Values[i];
        }
        return new DiagonalMatrix(offsets, values);
    }

    /// <summary>y = A x for the rows from <paramref name="first"/> on: some thousand at a time, so that their sums stay at hand. Each row is added up from the left, as by <see cref="SparseMatrix"/>.</summary>
    public void Multiply(int first, ReadOnlySpan<double> x, Span<double> y)
    {
        y.Clear();
        for (var d = 0; d < _offsets.Length; d++)
        {
            // Rows whose element lies within the matrix.
            var (from, to) = (Math.Max(first, -_offsets[d]), Math.Min(first + y.Length, x.Length - Math.Max(0, _offsets[d])));
            if (from >= to)
                continue;
            var part = y[(from - first)..(to - first)];
            TensorPrimitives.MultiplyAdd(_values[d].AsSpan(from, to - from), x.Slice(from + _offsets[d], to - from), part, part);
        }
    }
}
