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
                (column.IsUntyped ? found.Untyped : found.Types).TryAdd(column.Type, file);
            }
        }

        foreach (var column in columns)
        {
            foreach (var (type, file) in column.Untyped.Where(own => !column.Types.Keys.Any(typed => TakesUntyped(typed, own.Key))))
                column.Types.TryAdd(type, file);
            column.Type = TypeOf(column.Name, column.Types.Keys, files, IsInferred);
        }

        var faults = columns.Where(c => c.Type is null).ToList();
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

    /// <summary>The type that holds a column's values in all files without loss; null if there is none.</summary>
    /// <param name="name">The column.</param>
    /// <param name="types">Its types in the files.</param>
    /// <param name="files">The files.</param>
    /// <param name="isInferred">Whether a file's types were inferred from text, so that its integers may be codes such as <c>123</c> beside
    /// <c>A7</c>.</param>
    public static string? TypeOf(
        string name, IEnumerable<string> types, IReadOnlyList<DatasetFile> files, Func<DatasetFile, bool> isInferred)
    {
        if (Common(types) is { } common) return common;
        // Many programs write a column of nulls, or of integers with a gap, in another type than the rest.
        var used = types.Where(type => !files.All(f => HasOnlyNulls(f, name, type))).ToList();
        if (used.Count == 0) return types.First();
        if (Common(used) is { } ofValues) return ofValues;
        if (used.TrueForAll(type => type is "FLOAT" or "DOUBLE" || (IsInteger(type) && files.All(f => IsExactAsDouble(f, name, type)))))
            return "DOUBLE";
        // Strings never become numbers, but integers become strings beside codes such as 01067.
        return used.TrueForAll(type => type == "VARCHAR" || IsInteger(type))
            && (files.All(f => HasOnlyDigits(f, name))
                || files.All(f => isInferred(f) || used.Where(IsInteger).All(type => HasOnlyNulls(f, name, type))))
            ? "VARCHAR" : null;
    }

    /// <summary>Whether a file was converted from CSV, JSON or Excel.</summary>
    public static bool IsInferred(DatasetFile file) =>
        TableFile.MayBe(DatasetUploads.ShownName(file.Object.Path)[..^DatasetFolders.Extension.Length]);

    /// <summary>Whether a file has no value in a column.</summary>
    public static bool HasOnlyNulls(DatasetFile file, string name) =>
        file.Footer.Columns.Where(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).All(c => HasOnlyNulls(file, name, c.Type));

    /// <summary>Whether a type holds the values of an <see cref="DatasetColumn.IsUntyped">untyped</see> column.</summary>
    public static bool TakesUntyped(string type, string untyped) => type.EndsWith(untyped["INTEGER".Length..], StringComparison.Ordinal);

    private static string? Common(IEnumerable<string> types) =>
        types.Skip(1).Aggregate((string?)types.First(), (type, next) => type is null ? null : CommonType.Of(type, next));

    private static bool IsInteger(string type) =>
        type.EndsWith("INT", StringComparison.Ordinal) || type.EndsWith("INTEGER", StringComparison.Ordinal);

    private static bool HasOnlyDigits(DatasetFile file, string name) =>
        Chunks(file, name, "VARCHAR").All(c => c.Statistics.NullCount == c.Rows
        || (c.Statistics is { Min: [_, ..] min, Max: { } max } && min.Concat(max).All(char.IsAsciiDigit)));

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
        var shown = faults.Take(MostDifferencesShown).Select(c => $"column '{c.Name}' is "
            + string.Join(" and ", c.Types.Select(t => $"{t.Key} in '{DatasetUploads.ShownName(t.Value.Object.Path)}'")));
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

        /// <summary>The same for the files in which it has the null type.</summary>
        public Dictionary<string, DatasetFile> Untyped { get; } = [];

        public string? Type { get; set; }
    }
}
