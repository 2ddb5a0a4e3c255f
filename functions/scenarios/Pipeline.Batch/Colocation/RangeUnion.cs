using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>The union of some ranges of a key.</summary>
internal sealed class RangeUnion
{
    // Sorted and disjoint.
    private readonly List<double> _mins = [];
    private readonly List<double> _maxes = [];

    public RangeUnion(IEnumerable<ValueRange> ranges)
    {
        foreach (var (min, max) in ranges.OrderBy(range => range.Min))
        {
            if (_maxes is [.., var last] && min <= last)
            {
                _maxes[^1] = Math.Max(last, max);
                continue;
            }

            _mins.Add(min);
            _maxes.Add(max);
        }
    }

    /// <summary>Whether a range has a value in common with it.</summary>
    public bool Overlaps(ValueRange range)
    {
        var found = _maxes.BinarySearch(range.Min);
        var first = found >= 0 ? found : ~found;
        return first < _mins.Count && _mins[first] <= range.Max;
    }
}
