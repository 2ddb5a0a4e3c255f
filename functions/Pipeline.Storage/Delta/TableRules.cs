using System.Buffers;
using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What a commit may do to a table: how its schema grows, and which tables of other programs are written to.</summary>
internal static class TableRules
{
    private const string Mapping = "delta.columnMapping.mode";
    private const string LastId = "delta.columnMapping.maxColumnId";

    private static readonly SearchValues<char> s_odd = SearchValues.Create(" ,;{}()\n\t=");

    // Writing whole files without deletion vectors, identities or constraints keeps the promises of these.
    private static readonly string[] s_writable =
    [
        "appendOnly", "changeDataFeed", "checkConstraints", "columnMapping", "deletionVectors", "generatedColumns", "identityColumns", "invariants", "timestampNtz", "typeWidening",
        "typeWidening-preview", "v2Checkpoint", "vacuumProtocolCheck",
    ];

    /// <summary>Makes sure that a table of another program may be changed so.</summary>
    /// <exception cref="DeltaException">It may not; the message names what stands in the way.</exception>
    public static void EnsureWritable(DeltaSnapshot table, TableChange change)
    {
        var settings = table.Metadata.Configuration;
        var obstacle = table.Protocol.WriterFeatures?.Except(s_writable, StringComparer.Ordinal).ToList() is { Count: > 0 } unknown ? $"it has the table feature '{string.Join("', '", unknown)}'"
            : change.Removed.Count > 0 && change.DataChange && settings.GetValueOrDefault("delta.appendOnly") == "true" ? "it is append-only (delta.appendOnly)"
            : change.Columns is null ? null
            : settings.Keys.FirstOrDefault(k => k.StartsWith("delta.constraints.", StringComparison.Ordinal)) is { } constraint ? $"it has a constraint ({constraint})"
            : table.Columns.FirstOrDefault(c => c.Metadata.Any(m => m.Key is "delta.invariants" or "delta.generationExpression" || m.Key.StartsWith("delta.identity.", StringComparison.Ordinal))) is { } column
                ? $"its column '{column.Name}' has an invariant or generated values, which are not supported"
            : table.Columns.FirstOrDefault(c => DeltaSchema.Source(c) is not null) is { } renamed
                ? $"its column '{renamed.Name}' has a different physical name in the files"
            : null;
        if (obstacle is not null)
            throw new DeltaException(table.Dataset, $"writes are not supported because {obstacle}",
                "Write to it with the program that created it, or write to another dataset.");
    }

    /// <summary>The columns of a table once files with some columns have joined it.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="known">Its columns.</param>
    /// <param name="added">Those of the files.</param>
    /// <exception cref="IncompatibleColumnsException">Two types of a column have none in common.</exception>
    public static IReadOnlyList<DeltaColumn> Merge(string dataset, IReadOnlyList<DeltaColumn> known, IReadOnlyList<ColumnSchema> added)
    {
        var faults = new List<string>();
        var merged = known.Select(old =>
        {
            if (added.FirstOrDefault(c => Same(c.Name, old.Name)) is not { } other) return old;
            if (CommonType.Of(old.SqlType, other.Type) is not { } type)
            {
                faults.Add($"column '{old.Name}' is {old.SqlType} in the dataset but {other.Type} in the new rows");
                return old;
            }

            // Whatever else writers have noted of the column stays.
            var wider = DeltaColumn.Of(old.Name, type);
            foreach (var (key, value) in old.Metadata.Where(m => m.Key.StartsWith("delta.", StringComparison.Ordinal))) wider.Metadata[key] = value?.DeepClone();
            return type == old.SqlType ? old : wider;
        }).ToList();
        if (faults.Count > 0)
            throw new IncompatibleColumnsException($"The rows do not match the schema of dataset '{dataset}': {string.Join("; ", faults)}. "
                + "Cast them in the query, replace the dataset, or write to another one.");
        return [.. merged, .. added.Where(c => !known.Any(k => Same(k.Name, c.Name))).Select(c => DeltaColumn.Of(c.Name, c.Type))];
    }

    /// <summary>The actions that make a table, or change its schema; none where it stays as it is.</summary>
    public static IEnumerable<DeltaAction> Describe(string dataset, DeltaSnapshot? before, TableChange change, long now)
    {
        foreach (var transaction in change.Transactions) yield return new DeltaAction { Txn = transaction with { LastUpdated = now } };
        var known = before is null || change.IsWhole ? [] : before.Columns;
        var columns = change.Columns is { } added ? Merge(dataset, known, added) : before?.Columns ?? [];
        var partitions = change.PartitionBy ?? before?.Metadata.PartitionColumns ?? [];
        var schema = DeltaSchema.Write(columns);
        if (before is not null && before.Metadata.SchemaString == schema && before.Metadata.PartitionColumns.SequenceEqual(partitions)) yield break;
        if (before is not null && change.Columns is null) yield break;
        var settings = new Dictionary<string, string?>(before?.Metadata.Configuration ?? new Dictionary<string, string?>());
        if (before is null) settings[OfPipeline] = "true";
        if (columns.Any(c => HasOddName(c.Name)) && !settings.ContainsKey(Mapping))
        {
            // Spark takes such names only where columns are mapped, if only to themselves.
            settings[Mapping] = "name";
        }

        if (settings.ContainsKey(Mapping))
        {
            var last = columns.Select(IdOf).Append(int.Parse(settings.GetValueOrDefault(LastId) ?? "0", CultureInfo.InvariantCulture)).Max();
            foreach (var column in columns.Where(c => IdOf(c) == 0))
            {
                column.Metadata["delta.columnMapping.id"] = ++last;
                column.Metadata["delta.columnMapping.physicalName"] ??= column.Name;
            }

            settings[LastId] = last.ToString(CultureInfo.InvariantCulture);
            schema = DeltaSchema.Write(columns);
        }

        var protocol = before?.Protocol ?? new DeltaProtocol();
        if (settings.ContainsKey(Mapping) && protocol.MinReaderVersion < 2) protocol = protocol with { MinReaderVersion = 2, MinWriterVersion = Math.Max(5, protocol.MinWriterVersion) };
        if (protocol != before?.Protocol) yield return new DeltaAction { Protocol = protocol };
        yield return new DeltaAction
        {
            MetaData = (before?.Metadata ?? new DeltaMetadata { Id = Guid.NewGuid().ToString(), SchemaString = "", CreatedTime = now }) with
            {
                SchemaString = schema,
                PartitionColumns = partitions,
                Configuration = settings,
            },
        };
    }

    /// <summary>The setting of a table that is being deleted: nobody reads it any more, and the next writer begins anew.</summary>
    public const string Deleted = "pipeline.deleted";

    /// <summary>The setting of tables that Pipeline has made, and so looks after: their old files, logs and uploads.</summary>
    public const string OfPipeline = "pipeline.table";

    private static int IdOf(DeltaColumn column) => column.Metadata["delta.columnMapping.id"] is JsonValue id ? id.GetValue<int>() : 0;

    private static bool HasOddName(string name) => name.AsSpan().ContainsAny(s_odd);

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
