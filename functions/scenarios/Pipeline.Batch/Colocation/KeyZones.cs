using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The zone map of a key in some files: its range in each row group, or in each file whose footer was not read.</summary>
internal sealed class KeyZones
{
    private readonly List<Zone> _zones;

    private KeyZones(List<Zone> zones) => _zones = zones;

    /// <summary>Whether the statistics give a range for all rows.</summary>
    public bool AreKnown => _zones.TrueForAll(zone => zone.Range != KeyColumn.Unknown);

    /// <summary>The values that the key may have.</summary>
    public RangeUnion Ranges => new(_zones.Select(zone => zone.Range));

    /// <summary>The files that have keys, each with the range of all its zones.</summary>
    public List<KeyedFile> Files => [.. _zones.GroupBy(zone => zone.File.Path).Select(file =>
        new KeyedFile(file.First().File, file.Min(zone => zone.Range.Min), file.Max(zone => zone.Range.Max)))];

    public static KeyZones Of(OpenTable table, string key, IEnumerable<BatchFile> files)
    {
        var column = new KeyColumn(table.Schema.Columns, table.Schema.PartitionColumns, key);
        var zones = new List<Zone>();
        foreach (var file in files)
        {
            if (!column.HasRanges || !table.HasExactRows) Add(file, KeyColumn.Unknown, file.Rows);
            else if (file.Slices > 0) Add(file, column.RangeOf(file, table.LoggedStatisticsOf(file)), file.Rows);
            else AddRowGroups(file, table.FooterOf(file));
        }

        return new KeyZones(zones);

        void AddRowGroups(BatchFile file, ParquetFooter footer)
        {
            foreach (var group in file.RowGroups) Add(file, column.RangeOf(file, footer, group), footer.RowGroups[group].Rows);
        }

        void Add(BatchFile file, ValueRange? range, long rows)
        {
            if (range is { } known) zones.Add(new Zone(file, known, rows));
        }
    }

    /// <summary>The share of its rows that lie in zones which overlap some ranges.</summary>
    public double ShareIn(RangeUnion ranges) =>
        _zones.Where(zone => ranges.Overlaps(zone.Range)).Sum(zone => (double)zone.Rows) / Math.Max(1, _zones.Sum(zone => zone.Rows));

    /// <summary>The largest such share for one zone of another table.</summary>
    public double MaxShareIn(KeyZones other)
    {
        // A zone overlaps a range unless it starts after it, or ends before it.
        var (startsAfter, endsBefore) = (new RowsBelow(_zones, range => -range.Min), new RowsBelow(_zones, range => range.Max));
        var all = Math.Max(1, _zones.Sum(zone => zone.Rows));
        var least = other._zones.Select(zone => startsAfter.Count(-zone.Range.Max) + endsBefore.Count(zone.Range.Min)).Append(all).Min();
        return (double)(all - least) / all;
    }

    private sealed record Zone(BatchFile File, ValueRange Range, long Rows);

    /// <summary>Counts the rows of the zones with a bound below a value.</summary>
    private sealed class RowsBelow
    {
        private readonly List<double> _bounds = [];
        private readonly List<long> _rowsBefore = [0];

        public RowsBelow(List<Zone> zones, Func<ValueRange, double> boundOf)
        {
            foreach (var same in zones.GroupBy(zone => boundOf(zone.Range)).OrderBy(group => group.Key))
            {
                _bounds.Add(same.Key);
                _rowsBefore.Add(_rowsBefore[^1] + same.Sum(zone => zone.Rows));
            }
        }

        public long Count(double value)
        {
            var found = _bounds.BinarySearch(value);
            return _rowsBefore[found >= 0 ? found : ~found];
        }
    }
}

/// <summary>A file of a <see cref="ColocatedTable"/>, with the range of its key.</summary>
internal sealed record KeyedFile(BatchFile File, double Min, double Max);
