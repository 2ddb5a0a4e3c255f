using System.Globalization;
using System.Numerics;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The columns of a dataset whose files have no log: all that any file has. A file without a column has nulls there, and numbers of several
/// types become one that holds them all. Types that have none in common are refused: one of the files is rather a mistake.
/// </summary>
internal static class DatasetSchema
{
    private const int MostDifferencesShown = 5;

    // Up to here a double holds every whole number.
    private static readonly BigInteger s_exact = BigInteger.One << 53;

    /// <summary>Joins the files' columns with the partition columns. One that is in the files, too, is that of the folders.</summary>
    /// <exception cref="SchemaMismatchException">A column has types that do not go together.</exception>
    public static IReadOnlyList<DatasetColumn> Join(string dataset, IReadOnlyList<DatasetFile> files, IReadOnlyList<string> partitionColumns)
    {
        var columns = new List<Column>();
        var byName = new Dictionary<string, Column>(StringComparer.OrdinalIgnoreCase);
        IReadOnlyList<DatasetColumn>? known = null;
        foreach (var file in files)
        {
            if (known is not null && known.SequenceEqual(file.Footer.Columns)) continue;
            known = file.Footer.Columns;
            foreach (var column in known.Where(c => !partitionColumns.Contains(c.Name, StringComparer.OrdinalIgnoreCase)))
            {
                if (!byName.TryGetValue(column.Name, out var found)) columns.Add(byName[column.Name] = found = new Column(column.Name));
                found.Types.TryAdd(column.Type, file);
            }
        }

        var faults = columns.Where(c => !Settle(c, files)).ToList();
        if (faults.Count > 0) throw Mismatch(dataset, faults);
        var nullable = files.SelectMany(f => f.Footer.Columns).Where(c => c.Nullable).Select(c => c.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var counts = files.SelectMany(f => f.Footer.Columns).CountBy(c => c.Name, StringComparer.OrdinalIgnoreCase).ToDictionary(StringComparer.OrdinalIgnoreCase);
        return
        [
            .. columns.Select(c => new DatasetColumn(c.Name, c.Type!, nullable.Contains(c.Name) || counts[c.Name] < files.Count)),
            .. partitionColumns.Select((name, i) => Partition(name, [.. files.Select(f => f.Partition[i])])),
        ];
    }

    private static DatasetColumn Partition(string name, IReadOnlyCollection<string?> values) => new(name, HivePartition.TypeOf(values), values.Contains(null));

    private static bool Settle(Column column, IReadOnlyList<DatasetFile> files)
    {
        column.Type = column.Types.Keys.Aggregate((string?)null, (type, next) => type is null ? next : type.Length == 0 ? type : CommonType.Of(type, next) ?? "");
        if (column.Type!.Length > 0) return true;
        // Many programs write a column of nulls alone, or one of whole numbers with a gap, in another type than the rest.
        var types = column.Types.Keys.Where(type => !files.All(f => HasOnlyNulls(f, column.Name, type))).ToList();
        column.Type = types.Aggregate((string?)null, (type, next) => type is null ? next : type.Length == 0 ? type : CommonType.Of(type, next) ?? "");
        if (column.Type is { Length: 0 } && types.TrueForAll(type => type is "FLOAT" or "DOUBLE" || files.All(f => IsExactAsDouble(f, column.Name, type)))) column.Type = "DOUBLE";
        return column.Type is { Length: > 0 };
    }

    private static bool HasOnlyNulls(DatasetFile file, string name, string type) =>
        Chunks(file, name, type).All(c => c.Statistics.NullCount == c.Rows);

    private static bool IsExactAsDouble(DatasetFile file, string name, string type) =>
        Chunks(file, name, type).All(c => c.Statistics.NullCount == c.Rows || (IsSmall(c.Statistics.Min) && IsSmall(c.Statistics.Max)));

    private static bool IsSmall(string? value) => BigInteger.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && BigInteger.Abs(number) <= s_exact;

    private static IEnumerable<(ChunkStatistics Statistics, long Rows)> Chunks(DatasetFile file, string name, string type)
    {
        var (index, column) = file.Footer.Columns.Index().FirstOrDefault(c => c.Item.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        return column?.Type == type ? file.Footer.RowGroups.Select(g => (g.Chunks[index].Statistics, g.Rows)) : [];
    }

    private static SchemaMismatchException Mismatch(string dataset, List<Column> faults)
    {
        var shown = faults.Take(MostDifferencesShown).Select(c => $"column '{c.Name}' is {string.Join(" and ", c.Types.Select(t => $"{t.Key} in '{t.Value.Object.Path}'"))}");
        var more = faults.Count - MostDifferencesShown;
        return new SchemaMismatchException(
            $"The files of dataset '{dataset}' have incompatible types: {string.Join("; ", shown)}{(more > 0 ? $"; and {more} more" : "")}. " +
            "Write them with the same types, delete the incorrect file, or store them in separate datasets.");
    }

    /// <summary>A column, and the first file of each type that it has.</summary>
    private sealed class Column(string name)
    {
        public string Name { get; } = name;

        public Dictionary<string, DatasetFile> Types { get; } = [];

        public string? Type { get; set; }
    }
}
