using System.Numerics;
using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>A matrix in compressed sparse row (CSR) format, built row by row.</summary>
/// <param name="capacity">The expected number of entries.</param>
internal sealed class SparseMatrix(int capacity = 0)
{
    private readonly List<int> _rowStarts = [0];
    private readonly List<int> _columns = new(capacity);
    private readonly List<double> _values = new(capacity);

    public ReadOnlySpan<int> RowStarts => CollectionsMarshal.AsSpan(_rowStarts);

    public ReadOnlySpan<int> Columns => CollectionsMarshal.AsSpan(_columns);

    public ReadOnlySpan<double> Values => CollectionsMarshal.AsSpan(_values);

    /// <summary>Where a row is in <see cref="Columns"/> and <see cref="Values"/>.</summary>
    public Range EntriesOf(int row) => _rowStarts[row].._rowStarts[row + 1];

    public void Add(int column, double value)
    {
        _columns.Add(column);
        _values.Add(value);
    }

    public void EndRow() => _rowStarts.Add(_values.Count);

    public void Clear()
    {
        CollectionsMarshal.SetCount(_rowStarts, 1);
        _columns.Clear();
        _values.Clear();
    }

    /// <summary>Writes a row's entries into a dense row of zeros.</summary>
    public void CopyRow<T>(int row, Span<T> dense)
        where T : INumberBase<T>
    {
        for (var entry = _rowStarts[row]; entry < _rowStarts[row + 1]; entry++)
            dense[_columns[entry]] = T.CreateTruncating(_values[entry]);
    }
}
