using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What a commit may do to a table: how its schema grows, and which tables of other programs are written to.</summary>
internal static class TableRules
{
    // Writing whole files without deletion vectors, identities or constraints keeps the promises of these.
    private static readonly string[] s_writable =
    [
        "appendOnly", "changeDataFeed", "checkConstraints", "columnMapping", "deletionVectors", "generatedColumns", "identityColumns", "invariants", "timestampNtz", "typeWidening",
        "typeWidening-preview", "v2Checkpoint", "vacuumProtocolCheck",
    ];

    /// <summary>Makes sure that a table of another program may be changed so.</summary>
    /// <exception cref="StorageException">It may not; the message names what stands in the way.</exception>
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
        {
            throw new StorageException($"Cannot write to dataset '{table.Dataset}', because {obstacle}. "
                + "Write to it with the program that created it, or write to another dataset.");
        }
    }

    /// <summary>The columns of a table once files with some columns have joined it.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="known">Its columns.</param>
    /// <param name="added">Those of the files.</param>
    /// <param name="retyped">Columns that take the added type as it is.</param>
    /// <exception cref="IncompatibleColumnsException">Two types of a column have none in common.</exception>
    public static IReadOnlyList<DeltaColumn> Merge(
        string dataset, IReadOnlyList<DeltaColumn> known, IReadOnlyList<ColumnSchema> added, IReadOnlyCollection<string>? retyped = null)
    {
        var byName = added.ToLookup(c => c.Name, StringComparer.OrdinalIgnoreCase);
        var faults = new List<string>();
        var merged = known.Select(old =>
        {
            if (byName[old.Name].FirstOrDefault() is not { } other) return old;
            if ((retyped?.Contains(other.Name) == true ? other.Type : CommonType.Of(old.SqlType, other.Type)) is not { } type)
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
        var names = known.Select(c => c.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. merged, .. added.Where(c => !names.Contains(c.Name)).Select(c => DeltaColumn.Of(c.Name, c.Type))];
    }

    /// <summary>The columns of a table after a change.</summary>
    /// <inheritdoc cref="Merge" path="/exception"/>
    public static IReadOnlyList<DeltaColumn> ColumnsAfter(string dataset, DeltaSnapshot? before, TableChange change) =>
        change.Columns is { } added
        ? Merge(dataset, before is null || change.IsWhole ? [] : before.Columns, added, change.Retyped)
        : before?.Columns ?? [];

    /// <summary>The actions that create a table or change its metadata; none if it stays as it is.</summary>
    /// <remarks>Pipeline's own tables use reader version 1 and writer version 2, which every engine supports. Version 1.0 enabled column
    /// mapping for names with spaces; the physical names equal the logical ones, so the next write drops it.</remarks>
    public static IEnumerable<DeltaAction> Describe(DeltaSnapshot? before, TableChange change, IReadOnlyList<DeltaColumn> columns, long now)
    {
        foreach (var transaction in change.Transactions) yield return new DeltaAction { Txn = transaction with { LastUpdated = now } };
        if (before is not null && change.Columns is null && !change.Repairs) yield break;
        var settings = new Dictionary<string, string?>(before?.Metadata.Configuration ?? new Dictionary<string, string?>());
        var protocol = before?.Protocol ?? new DeltaProtocol();
        if (before is null) settings[OfPipeline] = "true";
        if (!change.KeepsAutoCommit) settings.Remove(AutoCommit);
        else if (before is null) settings[AutoCommit] = "true";
        if (ColumnMapping.IsDroppable(before))
            (columns, protocol) = (ColumnMapping.Drop(columns, settings), new DeltaProtocol());
        else if (ColumnMapping.IsOn(settings))
            columns = ColumnMapping.AssignIds(columns, settings);

        var metadata = (before?.Metadata ?? new DeltaMetadata { Id = Guid.NewGuid().ToString(), SchemaString = "", CreatedTime = now }) with
        {
            SchemaString = DeltaSchema.Write(columns),
            PartitionColumns = change.PartitionBy ?? before?.Metadata.PartitionColumns ?? [],
            Configuration = settings,
        };
        if (protocol != before?.Protocol) yield return new DeltaAction { Protocol = protocol };
        if (before?.Metadata is not { } old || old.SchemaString != metadata.SchemaString || old.Configuration.Count != settings.Count
            || !old.PartitionColumns.SequenceEqual(metadata.PartitionColumns))
            yield return new DeltaAction { MetaData = metadata };
    }

    /// <summary>The setting of a table that only uploads have added to. As in a plain folder, a file is visible as soon as it is uploaded,
    /// for clients that never complete their uploads.</summary>
    public const string AutoCommit = "pipeline.autoCommit";

    /// <summary>The setting of a table that is being deleted: nobody reads it any more, and the next writer begins anew.</summary>
    public const string Deleted = "pipeline.deleted";

    /// <summary>The setting of tables that Pipeline has made, and so looks after: their old files, logs and uploads.</summary>
    public const string OfPipeline = "pipeline.table";
}
