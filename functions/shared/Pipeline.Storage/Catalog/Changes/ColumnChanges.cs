using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The commits that add, drop, rename and widen a column, and that change constraints, defaults and comments.</summary>
internal sealed class ColumnChanges(IObjectStore store, DatasetPseudonyms pseudonyms)
{
    /// <summary>The change; null if there is nothing to do.</summary>
    /// <param name="table">The table.</param>
    /// <param name="statement">The ALTER TABLE.</param>
    /// <param name="type">The new type, if it has one.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">It does not fit the table, or could lose data.</exception>
    public async Task<TableChange?> PlanAsync(DeltaSnapshot table, CatalogStatement statement, string? type, CancellationToken ct)
    {
        var change = statement.Column is null ? Redefine(table, statement) : await PlanColumnAsync(table, statement, type, ct);
        if (change is null) return null;
        var editor = new DefinitionEditor(table.Dataset, TableDefinition.Of(table));
        switch (change)
        {
            case { Removal: { NewName: { } name } renamed }:
                await editor.ChangeColumnAsync(renamed.Column, new ColumnSchema(name, Find(table, renamed.Column)!.SqlType), ct);
                break;
            case { Removal: { } dropped }:
                editor.DropColumn(dropped.Column);
                break;
            case { Columns: [var added] } when statement.Action == CatalogAction.AddColumn:
                editor.AddColumn(added);
                break;
            case { Columns: [var widened] }:
                await editor.ChangeColumnAsync(widened.Name, widened, ct);
                break;
        }

        TableEdit[] reset = statement.Action == CatalogAction.WidenColumn ? [new SetPostgresType(statement.Column!, null)] : [];
        await editor.ApplyAsync([.. reset, .. statement.Edits ?? []], table, ct);
        change = change with { Definition = editor.Result, Notices = editor.Notices };
        var backfills = statement.Action == CatalogAction.AddColumn && change.Definition.Columns[^1].Default is not null;
        return backfills ? change with { Operation = DeltaOperations.Backfill } : change;
    }

    // A comment concerns no rows, so a materialized view takes it too.
    private static TableChange Redefine(DeltaSnapshot table, CatalogStatement statement)
    {
        var isComment = statement.Action == CatalogAction.Comment;
        var keepsAutoCommit = isComment || statement.SetsOnlyOptions();
        var operation = statement.SetsOnlyProperties() ? DeltaOperations.SetProperties : statement.Operation;
        var change = new TableChange(operation) { Columns = isComment ? null : [], KeepsAutoCommit = keepsAutoCommit };
        TableRules.EnsureWritable(table, change);
        return change;
    }

    private async Task<TableChange?> PlanColumnAsync(DeltaSnapshot table, CatalogStatement statement, string? type, CancellationToken ct)
    {
        var (name, change) = (statement.Column!, new TableChange(statement.Operation) { Columns = [] });
        TableRules.EnsureWritable(table, change);
        var column = Find(table, name);
        if (statement.Action == CatalogAction.AddColumn)
        {
            return column is null ? change with { Columns = [new ColumnSchema(name, type!)] }
                : statement.IsConditional ? null : throw Taken(table, name);
        }

        if (column is null)
        {
            return statement.IsConditional ? null : throw new StorageException(
                $"Dataset '{table.Dataset}' has no column '{name}'.{NearestName.Hint(name, table.Columns.Select(own => own.Name))}")
            {
                Code = ErrorCodes.UnknownColumn,
            };
        }

        if (await ObstacleAsync(table, column, statement, type, ct) is { } obstacle)
            throw new StorageException($"Cannot change column '{column.Name}' of dataset '{table.Dataset}': {obstacle}.");
        if (statement.Action == CatalogAction.WidenColumn)
        {
            var (earlier, declared) = (PostgresType.Parse(ColumnDefinition.PostgresTypeOf(column)), DeclaredBy(statement));
            if (table.Files.Count > 0 && declared?.Keeps(earlier) == false)
            {
                throw new StorageException($"Converting the values of column '{column.Name}' to {declared} is not supported. "
                    + "Add a column of that type, fill it with UPDATE, and drop the old one.")
                {
                    Code = ErrorCodes.NotSupported,
                };
            }

            if (type == column.SqlType) return declared == earlier ? null : change;
            change = change with { Columns = [new ColumnSchema(column.Name, type!)] };
            return BecomesDecimal(column, type!) ? change with { Retyped = [column.Name], Narrows = true } : change;
        }

        return statement.NewName is { } newName && Find(table, newName) is { } other && other != column ? throw Taken(table, newName)
            : change with { Removal = new ColumnRemoval(column.Name, statement.NewName) };
    }

    private async Task<string?> ObstacleAsync(
        DeltaSnapshot table, DeltaColumn column, CatalogStatement statement, string? type, CancellationToken ct)
    {
        const string Replace = "Replace the table with CREATE OR REPLACE TABLE … AS SELECT";
        var partitions = table.Metadata.PartitionColumns;
        if (partitions.Contains(column.Name)) return $"the table is partitioned by it. {Replace}";
        if ((await pseudonyms.FindAsync(table.Dataset, ct)).Columns.Contains(column.Name, StringComparer.OrdinalIgnoreCase))
            return "it is pseudonymised. Remove it from the dataset's pseudonymised columns first";
        if (type is not null)
        {
            var common = CommonType.Of(column.SqlType, type);
            return common == type || BecomesDecimal(column, type) ? null : $"{type} cannot hold every {column.SqlType}. "
                + (common is null || common == column.SqlType ? $"{Replace}, and cast it there" : $"Use {common}");
        }

        if (Clustering.Of(table).Contains(column.Name))
            return "the table is clustered by it. Change that first, with ALTER TABLE … CLUSTER BY";
        if (ColumnMapping.IsOn(table.Metadata.Configuration) && !ColumnMapping.IsDroppable(table))
            return "the table has column mapping. Change it with the program that created it";
        if (SqlNames.Same((await RowRetention.FindAsync(store, table.Dataset, ct))?.Column ?? "", column.Name))
            return "it tells when rows expire. Remove the dataset's retention first";
        return statement.NewName is null && table.Columns.Count == partitions.Count + 1
            ? "no column would be left for the data files. Drop the table instead" : null;
    }

    private static PostgresType? DeclaredBy(CatalogStatement statement) =>
        PostgresType.Parse(statement.Edits?.OfType<SetPostgresType>().FirstOrDefault()?.Type);

    // Amounts in text files are inferred as DOUBLE, or as BIGINT while they are whole.
    private static bool BecomesDecimal(DeltaColumn column, string type) =>
        column.SqlType is "DOUBLE" or "FLOAT" or "BIGINT" && DuckDbType.Parse(type).Name == "DECIMAL";

    private static DeltaColumn? Find(DeltaSnapshot table, string name) =>
        table.Columns.FirstOrDefault(column => SqlNames.Same(column.Name, name));

    private static StorageException Taken(DeltaSnapshot table, string name) =>
        new($"Dataset '{table.Dataset}' already has a column '{name}'. Choose another name.");
}
