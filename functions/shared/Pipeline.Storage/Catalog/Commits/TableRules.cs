using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What a commit may do to a table: how its schema grows, and which tables of other programs are written to.</summary>
internal static class TableRules
{
    // Writing whole files without deletion vectors, identities or constraints keeps the promises of these.
    private static readonly string[] s_writable =
    [
        "appendOnly", "changeDataFeed", "checkConstraints", "columnMapping", "deletionVectors", "generatedColumns", "identityColumns", "invariants", "timestampNtz", "typeWidening",
        "typeWidening-preview", "v2Checkpoint", "vacuumProtocolCheck", TableConstraints.Feature,
    ];

    private const int MaxWriterVersion = 7;

    /// <summary>Whether a table has a boolean setting enabled.</summary>
    public static bool IsEnabled(DeltaSnapshot table, string setting) =>
        bool.TryParse(table.Metadata.Configuration.GetValueOrDefault(setting), out var isEnabled) && isEnabled;

    /// <summary>
    /// Whether Pipeline writes a table's checkpoints and deletes its old files. Not once another engine has added a feature: its actions
    /// would be lost.
    /// </summary>
    public static bool IsMaintained(DeltaSnapshot table) => table.IsOfPipeline && ProtocolObstacle(table.Protocol) is null;

    /// <summary>The CHECK constraints that other engines have given a table, in their own dialects.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> ForeignConstraints(DeltaSnapshot table) => table.Metadata.Configuration
        .Where(setting => setting.Key.StartsWith(TableConstraints.DeltaPrefix, StringComparison.OrdinalIgnoreCase))
        .Except(TableConstraints.Of(table).Checks.Select(check => KeyValuePair.Create(check.Setting, check.Portable)));

    /// <summary>Checks the rules that the log alone decides; <see cref="TableValidator"/> checks the others.</summary>
    /// <exception cref="StorageException">The change is not allowed; the message names what stands in the way.</exception>
    public static void EnsureWritable(DeltaSnapshot table, TableChange change)
    {
        ClosedTable.EnsureAllows(table, change);
        var isWrite = !change.AppliesPolicy
            && (change.Columns is not null || change.AddsRows || DeltaOperations.IsRestore(change.Operation));
        if (isWrite && StreamingViews.Forbid(table, change))
        {
            throw new StorageException($"Dataset '{table.Dataset}' is a materialized view, which only its stream writes. "
                + "Send events to its source instead, or write to another dataset.");
        }

        if (isWrite && table.Metadata.Configuration.ContainsKey(ViewState.Setting) && change is { View: null, StreamingView: null })
        {
            throw new StorageException($"Dataset '{table.Dataset}' is a materialized view, which only a refresh writes. "
                + "Change its sources instead, or write to another dataset.");
        }

        if ((ProtocolObstacle(table.Protocol) ?? ChangeObstacle(table, change)) is { } obstacle)
        {
            throw new StorageException($"Cannot write to dataset '{table.Dataset}', because {obstacle}. "
                + "Write to it with the program that created it, or write to another dataset.");
        }
    }

    /// <summary>Checks that a change which takes the schema of its files, as the first in an empty table does, drops no rule.</summary>
    /// <exception cref="IncompatibleColumnsException">The files lack a NOT NULL column.</exception>
    public static void EnsureHasRequiredColumns(DeltaSnapshot table, TableChange change)
    {
        if (change is not { IsWhole: true, Columns: { } columns }) return;
        var required = table.Columns.Where(column => !column.Nullable).Select(column => column.Name);
        if (required.Except(columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } missing)
        {
            throw new IncompatibleColumnsException($"Cannot write to dataset '{table.Dataset}': the rows lack column '{missing}', "
                + "which is NOT NULL. Add the column, or replace the dataset.");
        }
    }

    private static string? ProtocolObstacle(DeltaProtocol protocol)
    {
        if (protocol.MinWriterVersion > MaxWriterVersion)
            return $"it requires writer protocol version {SqlText.Number(protocol.MinWriterVersion)}";
        return protocol.WriterFeatures?.Except(s_writable, StringComparer.Ordinal).ToList() is { Count: > 0 } unknown
            ? $"it has the table feature '{string.Join("', '", unknown)}'" : null;
    }

    private static string? ChangeObstacle(DeltaSnapshot table, TableChange change)
    {
        if (change.Removed.Count > 0 && change.DataChange && IsEnabled(table, "delta.appendOnly"))
            return "it is append-only (delta.appendOnly)";
        var isWrite = change is not { Columns: null, Definition: null, Added.Count: 0 };
        if (isWrite && table.Columns.FirstOrDefault(column => DeltaSchema.IsReadOnly(column.Type)) is { } readOnly)
            return $"its column '{readOnly.Name}' has a type that Pipeline does not write";
        if (change.Columns is null && !change.AddsRows) return null;
        if (ForeignConstraints(table).FirstOrDefault().Key is { } constraint) return $"it has a constraint ({constraint})";
        if (table.Columns.FirstOrDefault(column => column.Metadata.Any(entry => IsExpression(entry.Key))) is { } computed)
            return $"its column '{computed.Name}' has an invariant or generated values, which are not supported";
        return table.Columns.FirstOrDefault(column => DeltaSchema.Source(column) is not null) is { } renamed
            ? $"its column '{renamed.Name}' has a different physical name in the files" : null;

        static bool IsExpression(string key) =>
            key is "delta.invariants" or "delta.generationExpression" || key.StartsWith("delta.identity.", StringComparison.Ordinal);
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

            return type == old.SqlType ? old : DeltaColumn.Of(old.Name, type).Inheriting(old);
        }).ToList();
        if (faults.Count > 0)
            throw new IncompatibleColumnsException($"The rows do not match the schema of dataset '{dataset}': {string.Join("; ", faults)}. "
                + "Cast them in the query, replace the dataset, or write to another one.");
        var names = known.Select(c => c.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. merged, .. added.Where(c => !names.Contains(c.Name)).Select(c => DeltaColumn.Of(c.Name, c.Type))];
    }

    /// <summary>The columns of a table after a change.</summary>
    /// <inheritdoc cref="Merge" path="/exception"/>
    public static IReadOnlyList<DeltaColumn> ColumnsAfter(string dataset, DeltaSnapshot? before, TableChange change)
    {
        var columns = TypesAfter(dataset, before, change);
        return change.Definition?.ApplyTo(columns) ?? columns;
    }

    private static IReadOnlyList<DeltaColumn> TypesAfter(string dataset, DeltaSnapshot? before, TableChange change)
    {
        var known = before?.Columns ?? [];
        if (change.Removal is { } removal) return removal.Apply(known);
        if (change.Columns is not { } added) return known;
        if (DeclaredTypes.ApplyTo(before, change))
            added = [.. added.ExceptBy(known.Select(column => column.Name), column => column.Name, StringComparer.OrdinalIgnoreCase)];
        if (!change.IsWhole) return Merge(dataset, known, added, change.Retyped);
        var earlier = known.ToLookup(column => column.Name, StringComparer.OrdinalIgnoreCase);
        return [.. Merge(dataset, [], added).Select(c => earlier[c.Name].FirstOrDefault() is { } old ? c.Inheriting(old) : c)];
    }

    /// <summary>The user who created a table; null if that is unknown.</summary>
    public static string? CreatorOf(DeltaSnapshot table) => table.Metadata.Configuration.GetValueOrDefault(Creator);

    /// <summary>The actions that create a table or change its metadata; none if it stays as it is.</summary>
    /// <remarks>Without constraints, tables use reader version 1 and writer version 2, which every engine has. Version 1.0 enabled column
    /// mapping for names with spaces; the physical names equal the logical ones, so the next write drops it.</remarks>
    public static IEnumerable<DeltaAction> Describe(DeltaSnapshot? before, TableChange change, IReadOnlyList<DeltaColumn> columns, long now)
    {
        foreach (var transaction in change.Transactions) yield return new DeltaAction { Txn = transaction with { LastUpdated = now } };
        var settings = new Dictionary<string, string?>(before?.Metadata.Configuration ?? new Dictionary<string, string?>());
        if (change.Lineage is { } lineage) settings[TableLineage.Setting] = lineage.ToJson();
        var hasNewResults = CheckResult.Record(change, settings);
        if (before is not null && change is { Columns: null, Repairs: false, View: null, Definition: null })
        {
            if (change.Lineage is not null || hasNewResults)
                yield return new DeltaAction { MetaData = before.Metadata with { Configuration = settings } };
            yield break;
        }

        var protocol = before?.Protocol ?? new DeltaProtocol();
        if (before is null) settings[DeltaMetadata.OfPipeline] = "true";
        if (change.Creator is { } creator) settings[Creator] = creator;
        // A plain folder keeps the rights that it had, and only its stream writes a live view.
        if (before is null && !DeltaOperations.IsConversion(change.Operation) && change.StreamingView is null)
            settings[WritesNeedGrant] = "true";
        if (before is not null) FormerColumns.Record(before, columns, settings);
        if (change.StreamingView is { } streaming) settings[StreamingViews.Setting] = StreamingViews.ToJson(streaming);
        if (change.StreamingView is not null) settings.Remove(ViewState.Setting);
        foreach (var (name, value) in change.Properties) settings[name] = value;
        if (change.View is { } view) settings[ViewState.Setting] = view.ToJson();
        var partitions = change.PartitionBy ?? before?.Metadata.PartitionColumns ?? [];
        Clustering.Record(settings, change.ClusterBy, columns, partitions);
        if (change.DeclaresTypes == true) settings[DeclaredTypes.Setting] = "true";
        else if (change.DeclaresTypes == false) settings.Remove(DeclaredTypes.Setting);
        if (!change.KeepsAutoCommit) settings.Remove(AutoCommit);
        else if (before is null) settings[AutoCommit] = "true";
        if (ColumnMapping.IsDroppable(before))
        {
            if (ColumnMapping.MayHaveDroppedFields(before!)) settings[ColumnMapping.DroppedFields] = "true";
            (columns, protocol) = (ColumnMapping.Drop(columns, settings), new DeltaProtocol());
        }
        else if (ColumnMapping.IsOn(settings))
        {
            columns = ColumnMapping.AssignIds(columns, settings);
        }

        TableProperties.Record(change.Definition?.ChangedOptions, settings);
        change.Definition?.Constraints.Record(before, settings);
        protocol = change.Definition?.Constraints.Require(protocol, ClosedTable.Is(settings)) ?? protocol;
        var metadata = (before?.Metadata ?? new DeltaMetadata { Id = Guid.NewGuid().ToString(), SchemaString = "", CreatedTime = now }) with
        {
            SchemaString = DeltaSchema.Write(columns),
            Description = change.Definition is { } definition ? definition.Comment : before?.Metadata.Description,
            PartitionColumns = partitions,
            Configuration = settings,
        };
        if (protocol != before?.Protocol) yield return new DeltaAction { Protocol = protocol };
        if (before?.Metadata is not { } old || !old.HasSchemaOf(metadata) || old.Description != metadata.Description
            || !old.Configuration.ToHashSet().SetEquals(settings) || change.View is not null)
            yield return new DeltaAction { MetaData = metadata };
    }

    /// <summary>The setting of a table that only uploads have added to. As in a plain folder, a file is visible as soon as it is uploaded,
    /// for clients that never complete their uploads.</summary>
    public const string AutoCommit = "pipeline.autoCommit";

    /// <summary>The table property with the user who created the table.</summary>
    public const string Creator = "pipeline.creator";

    /// <summary>The setting of a table that only its owner, its grantees and operators may change, even while all may read it.</summary>
    public const string WritesNeedGrant = "pipeline.writesNeedGrant";

    /// <summary>Starts the id of the <c>txn</c> action that names the job which has created an empty table.</summary>
    public const string CreatedByJob = "pipeline.createdBy/";
}
