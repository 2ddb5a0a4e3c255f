using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The result of a <see cref="ChangeQuery"/>, or the part of it that one task applies.</summary>
/// <param name="Columns">The query's columns.</param>
/// <param name="Updated">See <see cref="ChangeQuery.Updated"/>.</param>
/// <param name="Files">The local files with its rows.</param>
internal sealed record ChangeSet(IReadOnlyList<ColumnSchema> Columns, IReadOnlyList<string> Updated, IReadOnlyList<ParquetFile> Files)
{
    /// <summary>The table as a statement's target.</summary>
    /// <exception cref="StorageException">Statements cannot write to it.</exception>
    public static StatementTarget TargetOf(
        DatasetSnapshot dataset, DeltaSnapshot? table, IReadOnlyList<string> pseudonymised, WriteStatement statement,
        params IReadOnlyList<DeltaTransaction> writers)
    {
        var schema = dataset.Table(new TableVariant(statement.Target, Metadata: MetadataColumns.RowId).Name);
        var rewrites = statement is MergeStatement or InsertStatement { Conflict: not null };
        if (table is not null)
            TableRules.EnsureWritable(table, new TableChange(statement.Operation) { Columns = schema.Columns, Transactions = writers });
        if (rewrites && table is not null && TableRules.IsEnabled(table, "delta.enableChangeDataFeed"))
        {
            throw new StorageException($"Cannot change rows of dataset '{dataset.Name}', because it has a change data feed. "
                + "Change them with the program that created it.");
        }

        if (rewrites) EnsureHasMetadata(dataset);
        var defaults = dataset.Columns.Where(column => column.Default is not null).DistinctBy(column => column.Name);
        var declared = dataset.Columns.Select(column => (column.Name, Type: PostgresType.Parse(column.PostgresType, column.Type)))
            .Where(column => column.Type is not null).DistinctBy(column => column.Name);
        return new StatementTarget(schema, defaults.ToDictionary(column => column.Name, column => column.Default!), pseudonymised)
        {
            PostgresTypes = declared.ToDictionary(column => column.Name, column => column.Type!),
        };
    }

    /// <summary>Checks that scans of a dataset can compute <see cref="MetadataColumns"/>.</summary>
    /// <exception cref="StorageException">They cannot.</exception>
    public static void EnsureHasMetadata(DatasetSnapshot dataset)
    {
        if (dataset.Columns.FirstOrDefault(c => MetadataColumns.Reserved.Contains(c.Name, StringComparer.OrdinalIgnoreCase)) is { } hiding)
        {
            throw new StorageException($"The column '{hiding.Name}' of dataset '{dataset.Name}' hides where its rows are stored. "
                + "Rename it with ALTER TABLE … RENAME COLUMN.");
        }
    }
}

/// <summary>The files that a change set was applied as. They count once a commit has them.</summary>
/// <param name="Added">The new files.</param>
/// <param name="Removed">The files that they replace.</param>
/// <param name="Inserted">The number of rows that are inserted.</param>
/// <param name="Updated">The number of rows that are updated.</param>
/// <param name="Deleted">The number of rows that are deleted.</param>
internal sealed record FileChanges(IReadOnlyList<DeltaAdd> Added, IReadOnlyList<DeltaAdd> Removed, long Inserted, long Updated,
    long Deleted)
{
    /// <summary>Whether a file joins or leaves the table.</summary>
    public bool ChangesFiles() => Added.Count + Removed.Count > 0;

    public static FileChanges Sum(IReadOnlyList<FileChanges> all) => new(
        [.. all.SelectMany(part => part.Added)], [.. all.SelectMany(part => part.Removed)],
        all.Sum(part => part.Inserted), all.Sum(part => part.Updated), all.Sum(part => part.Deleted));
}
