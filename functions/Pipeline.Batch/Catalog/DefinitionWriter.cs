using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Writes the result of SHOW CREATE TABLE: the statements that create a table or a view again.</summary>
internal static class DefinitionWriter
{
    /// <exception cref="StorageException">The table is not one of the app's.</exception>
    public static async Task<string> WriteAsync(OpenTable table, DatasetCatalog datasets, CancellationToken ct)
    {
        var dataset = table.Dataset;
        if (InformationSchema.Has(dataset.Name) || !ObjectName.IsSegment(dataset.Name) || ConnectedName.Is(table.Schema.Name))
            throw new StorageException($"No statement has created '{table.Schema.Name}'. DESCRIBE lists its columns.");
        var name = await NameAsync(dataset.Name, datasets, ct);
        if (table.View is { } view)
        {
            var commented = (view.ColumnComments?.Keys ?? []).Select(column => new ColumnSchema(column, ""));
            return Script("VIEW", name, $" AS\n{view.Query}", TableDefinition.Of(view, commented));
        }

        var log = dataset.Version is null ? null : await datasets.Log.FindAsync(dataset.Name, ct);
        var definition = log is null ? TableDefinition.Of(table.Schema.Columns) : TableDefinition.Of(log);
        var layout = Clause("PARTITIONED BY", dataset.PartitionColumns) + Clause("CLUSTER BY", dataset.ClusterColumns);
        if (ViewState.Of(log) is { } state) return Script("MATERIALIZED VIEW", name, $"{layout} AS\n{state.Query}", definition);
        var foreign = (log is null ? [] : TableRules.ForeignConstraints(log))
            .Select(check => new CheckConstraint(check.Key[TableConstraints.DeltaPrefix.Length..], [], check.Value ?? ""));
        var constraints = definition.Constraints.All.Concat(foreign).Select(own => $"CONSTRAINT {SqlText.Name(own.Name)} {own.ToSql()}");
        var elements = string.Join(",\n  ", definition.Columns.Select(Column).Concat(constraints));
        return Script("TABLE", name, $" (\n  {elements}\n){layout}", definition);
    }

    private static async Task<string> NameAsync(string dataset, DatasetCatalog datasets, CancellationToken ct)
    {
        var schema = SchemaNames.IsTemporary(dataset) ? SchemaNames.Temporary : (await datasets.Schemas.ReadMembershipAsync(ct))(dataset);
        return schema is null ? SqlText.Name(dataset) : $"{SqlText.Name(schema)}.{SqlText.Name(SchemaNames.WithoutPrefix(dataset))}";
    }

    private static string Column(ColumnDefinition column) => $"{SqlText.Name(column.Name)} {column.Type}"
        + (column.IsNotNull ? " NOT NULL" : "") + (column.Default is null ? "" : $" DEFAULT {column.Default}");

    private static string Clause(string keywords, IReadOnlyList<string> columns) =>
        columns.Count == 0 ? "" : $" {keywords} ({string.Join(", ", columns.Select(SqlText.Name))})";

    private static string Script(string kind, string name, string body, TableDefinition definition)
    {
        List<string> statements = [$"CREATE {kind} {name}{body};"];
        if (definition.Comment is { } comment) statements.Add($"COMMENT ON {kind} {name} IS {SqlText.Literal(comment)};");
        statements.AddRange(definition.Columns.Where(column => column.Comment is not null)
            .Select(column => $"COMMENT ON COLUMN {name}.{SqlText.Name(column.Name)} IS {SqlText.Literal(column.Comment!)};"));
        return string.Join('\n', statements);
    }
}
