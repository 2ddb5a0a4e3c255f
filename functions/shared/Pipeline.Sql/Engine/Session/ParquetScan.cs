namespace Pipeline.Sql;

/// <summary>Consecutive files of a table that one <c>read_parquet</c> reads.</summary>
internal sealed class ParquetScan
{
    // Each scan holds a file open for the whole query. Beyond this many, files with different columns share scans, which costs
    // one more read of their footers.
    private const int MaxUniformScans = 64;

    private readonly string? _partition;
    private readonly Dictionary<string, ColumnSchema>? _columns;

    private ParquetScan(ParquetFile file, TableSchema schema)
    {
        Files = [file];
        _columns = file.Columns?.DistinctBy(c => c.Name, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(c => c.Name, StringComparer.OrdinalIgnoreCase);
        _partition = file is not { Rows: null, Deleted: null, Spans: null or [_] } ? null
            : string.Join('\0', schema.PartitionColumns.Select(c => file.HasPartitionFolders ? "" : SqlText.LiteralOrNull(ValueIn(file, c))));
    }

    /// <summary>The files, in order. One of which only some rows are read is alone.</summary>
    public List<ParquetFile> Files { get; }

    /// <summary>Whether the files' columns differ. Otherwise DuckDB takes those of the first file for all.</summary>
    public bool UnionByName { get; private set; }

    /// <summary>Whether DuckDB takes partition values from the names of folders.</summary>
    /// <remarks>It then drops the files that a filter rules out and renumbers the rest, which would falsify row ids.</remarks>
    public bool ReadsFolders => Files[0] is { HasPartitionFolders: true, Rows: null, Deleted: null, Spans: null };

    /// <summary>Groups files into scans, and keeps their order.</summary>
    public static List<ParquetScan> Of(TableSchema schema, IReadOnlyList<ParquetFile> files)
    {
        var stored = schema.Columns.ExceptBy(schema.PartitionColumns, c => c.Name, StringComparer.OrdinalIgnoreCase).ToList();
        var uniform = Merge(files.Select(file => new ParquetScan(file, schema)), unionByName: false);
        return uniform.Count <= MaxUniformScans ? uniform : Merge(uniform, unionByName: true);

        List<ParquetScan> Merge(IEnumerable<ParquetScan> scans, bool unionByName)
        {
            var merged = new List<ParquetScan>();
            foreach (var scan in scans)
            {
                if (merged.Count == 0 || !merged[^1].TryAppend(scan, stored, unionByName)) merged.Add(scan);
            }

            return merged;
        }
    }

    /// <summary>The SQL for a column that is stored in files; NULL if none of these has it.</summary>
    public string StoredValue(ColumnSchema column)
    {
        if (Files[0].Spans is not null && MetadataColumns.Is(column.Name)) return MetadataColumns.Value(column.Name, Files);
        if (_columns?.ContainsKey(column.StoredName) == false) return "NULL";
        var value = Find(column)?.Source?.Sql ?? column.Source?.Sql ?? SqlText.Name(column.Name);
        // Delta tables store TIMESTAMP as UTC. DuckDB's cast uses a calendar for every value, which takes ten times as long as the scan.
        return column.Type == "TIMESTAMP" && Find(column)?.Type == "TIMESTAMP WITH TIME ZONE"
            ? $"CASE WHEN isfinite({value}) THEN make_timestamp(epoch_us({value})) ELSE CAST({value} AS TIMESTAMP) END"
            : value;
    }

    /// <summary>The SQL for a partition column, as a string.</summary>
    public string PartitionValue(string column)
    {
        if (ReadsFolders) return SqlText.Name(column);
        var values = Files.ConvertAll(file => ValueIn(file, column));
        return values.TrueForAll(value => value == values[0]) ? SqlText.LiteralOrNull(values[0])
            : MetadataColumns.Pick(values, "VARCHAR", MetadataColumns.FileNumber);
    }

    private static string? ValueIn(ParquetFile file, string column) =>
        file.PartitionValues?.FirstOrDefault(p => string.Equals(p.Key, column, StringComparison.OrdinalIgnoreCase)).Value;

    private bool TryAppend(ParquetScan next, List<ColumnSchema> stored, bool unionByName)
    {
        if (_partition is null || _partition != next._partition || (_columns is null) != (next._columns is null)) return false;
        var different = stored.FindAll(c => Find(c)?.Type != next.Find(c)?.Type || Find(c)?.Source?.Sql != next.Find(c)?.Source?.Sql);
        if (different.Count > 0 && !(unionByName && different.TrueForAll(c => CanUnion(Find(c), next.Find(c), c.Type)))) return false;
        foreach (var column in different)
        {
            if (next.Find(column) is { } own && (Find(column) is null || own.Type == column.Type)) _columns![column.StoredName] = own;
        }

        UnionByName |= different.Count > 0;
        Files.AddRange(next.Files);
        return true;
    }

    private ColumnSchema? Find(ColumnSchema column) => _columns?.GetValueOrDefault(column.StoredName);

    // Only where DuckDB's common type is the table's, so that no value takes a detour through a third type.
    private static bool CanUnion(ColumnSchema? a, ColumnSchema? b, string type) => a is null || b is null
        || (a.Source is null && b.Source is null && (a.Type == type ? Widens(b.Type, type) : b.Type == type && Widens(a.Type, type)));

    private static bool Widens(string from, string to) =>
        (from, to) is ("TINYINT" or "SMALLINT" or "INTEGER", "BIGINT" or "DOUBLE") or ("BIGINT" or "FLOAT", "DOUBLE");
}
