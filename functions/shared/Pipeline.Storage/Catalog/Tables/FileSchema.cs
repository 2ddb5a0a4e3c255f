using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The columns of a Delta table's data files: all but the partition columns, with the types that the log declares.</summary>
internal sealed class FileSchema
{
    private readonly Dictionary<string, ColumnSchema> _byName;

    public FileSchema(IReadOnlyList<DeltaColumn> columns, IReadOnlyList<string> partitionColumns)
    {
        var inFiles = columns.Where(column => !partitionColumns.Contains(column.Name, StringComparer.OrdinalIgnoreCase)).ToList();
        Logical = [.. inFiles.Select(column => new ColumnSchema(column.Name, column.SqlType))];
        Columns = Stored(inFiles);
        _byName = Columns.DistinctBy(column => column.Name, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(column => column.Name, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>The columns as they are stored.</summary>
    public IReadOnlyList<ColumnSchema> Columns { get; }

    /// <summary>The columns as queries see them.</summary>
    public IReadOnlyList<ColumnSchema> Logical { get; }

    /// <summary>A column that the files still have, but the table no longer; null for none.</summary>
    public ColumnRemoval? Removal { get; init; }

    /// <summary>The columns whose default is written into a file that lacks them.</summary>
    public IReadOnlyList<ColumnDefinition> Defaults { get; init; } = [];

    /// <summary>The columns as a file that is converted is read.</summary>
    public IReadOnlyList<ColumnSchema> Input => Removal is null ? Logical : [.. Logical.Select(Removal.InOldFile)];

    /// <summary>Columns of a log with their stored types.</summary>
    public static IReadOnlyList<ColumnSchema> Stored(IEnumerable<DeltaColumn> columns) =>
        [.. columns.Select(column => new ColumnSchema(column.Name, DeltaSchema.SqlType(column.Type)))];

    /// <summary>Whether other engines can read a file as part of the table. It may lack columns but for the defaults.</summary>
    public bool Matches(ParquetFooter footer) =>
        footer.Columns.All(column => column.Source is null && Accepts(column.Name, column.Type)) && ParquetAnnotations.AreStandard(footer)
        && DefaultsFor(footer).Count == 0;

    /// <summary>The items of a SELECT for the <see cref="Defaults"/> that a file lacks.</summary>
    public List<string> DefaultsFor(ParquetFooter footer) =>
    [
        .. Defaults.Where(column => _byName.ContainsKey(column.Name) && !footer.Columns.Any(own => SqlNames.Same(own.Name, column.Name)))
            .Select(column => $"{StoredExpression.AsType(column.Default!, column.Type)} AS {SqlText.Name(column.Name)}"),
    ];

    /// <summary>Whether files with these columns match.</summary>
    public bool Accepts(IEnumerable<ColumnSchema> columns) => columns.All(column => Accepts(column.Name, column.Type));

    // Other engines match names by case.
    private bool Accepts(string name, string type) => !SqlNames.Same(name, Removal?.Column ?? "")
        && (!_byName.TryGetValue(name, out var column)
            || (column.Name == name
                && (column.Type == type || DeltaTypes.AreEqual(DuckDbType.Parse(column.Type), DuckDbType.Parse(type)))));
}
