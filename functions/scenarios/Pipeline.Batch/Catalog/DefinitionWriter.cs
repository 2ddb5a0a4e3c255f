using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Writes the results of SHOW CREATE TABLE and DESCRIBE.</summary>
internal static class DefinitionWriter
{
    private static readonly string[] s_described = ["column_name", "column_type", "null", "key", "default", "extra"];

    /// <summary>The query for DESCRIBE of a table with rules or units, which DuckDB does not see; null for any other SQL.</summary>
    public static async Task<string?> DescribeAsync(LoweredQuery query, DatasetCatalog datasets, CancellationToken ct)
    {
        if (!query.Spec.Query.Contains("DESC", StringComparison.OrdinalIgnoreCase)) return null;
        var tokens = new SqlTokens(query.Spec.Query);
        if (!tokens.Accept("DESCRIBE") && !tokens.Accept("DESC")) return null;
        tokens.Accept("TABLE");
        var name = tokens.AtName || tokens.Peek().StartsWith('\'') ? tokens.Name("a table") : "";
        var table = query.Tables.FirstOrDefault(open => SqlNames.Same(open.Schema.Name, name));
        if (tokens.AtEnd && table?.Dataset.NetCdf is { } files) return NetCdfLowering.Describe(files.Collection);
        if (tokens.AtEnd && table?.View?.Stream is { } part)
            return $"DESCRIBE {SqlText.EmptySelect(part.Columns)}";
        if (!tokens.AtEnd || table is not { IsPast: false, Dataset.Version: not null }) return null;
        if ((await datasets.ResolveMountedAsync(table.Dataset.Name, ct)).Table is not { } log) return null;
        var definition = TableDefinition.Of(log);
        var rows = definition.Columns.Select(c => (string?[])[c.Name, c.Type, c.IsNotNull ? "NO" : "YES", KeyOf(c.Name), c.Default, null]);
        return definition.HasRules() ? QuerySpec.OfRows(s_described.Select(column => new ColumnSchema(column, "VARCHAR")), rows) : null;

        string? KeyOf(string column) => definition.Constraints.Keys.Where(key => key.Reads(column)).OrderByDescending(key => key.IsPrimary)
            .Select(key => key.IsPrimary ? "PRI" : "UNI").FirstOrDefault();
    }

    /// <summary>The statements that create a table or a view again.</summary>
    /// <exception cref="StorageException">The table is not one of the app's.</exception>
    public static async Task<string> WriteAsync(OpenTable table, DatasetCatalog datasets, CancellationToken ct)
    {
        var dataset = table.Dataset;
        if (InformationSchema.Has(dataset.Name) || !ObjectName.IsSegment(dataset.Name) || ConnectedName.Is(table.Schema.Name))
            throw new StorageException($"No statement has created '{table.Schema.Name}'. DESCRIBE lists its columns.");
        var name = await NameAsync(dataset.Name, datasets, ct);
        var relation = await datasets.Relations.FindAsync(dataset.Name, ct);
        var log = relation.Table;
        var timing = log is null ? "" : await TimingCommands.ToSqlAsync(datasets, log, name, ct);
        if (relation.View is { Stream: { } part } streamed)
            return $"CREATE {part.RelationKind().Keywords()} {name}{StreamDefinitionWriter.Write(streamed)};{timing}";
        if (table.View is { } view)
        {
            var commented = (view.ColumnComments?.Keys ?? []).Select(column => new ColumnSchema(column, ""));
            var types = PostgresType.ToSql(view.PostgresTypes?.Select(type => (type.Key, PostgresType.Parse(type.Value))) ?? []);
            return Script("VIEW", name, $" {types}AS\n{view.Query}", TableDefinition.Of(view, commented));
        }

        var definition = log is null ? TableDefinition.Of(table.Schema.Columns) : TableDefinition.Of(log);
        var layout = Clause("PARTITIONED BY", dataset.PartitionColumns) + Clause("CLUSTER BY", dataset.ClusterColumns);
        if (relation is RefreshedView { State: var state })
            return Script("MATERIALIZED VIEW", name, $"{layout}{ViewChecks.ToSql(state)} AS\n{state.Query}", definition) + timing;
        var foreign = (log is null ? [] : TableRules.ForeignConstraints(log))
            .Select(check => new CheckConstraint(check.Key[TableConstraints.DeltaPrefix.Length..], [], check.Value ?? ""));
        var constraints = definition.Constraints.All.Concat(foreign).Select(own => $"CONSTRAINT {SqlText.Name(own.Name)} {own.ToSql()}");
        var elements = string.Join(",\n  ", definition.Columns.Select(Column).Concat(constraints));
        if (LoadOptions.Of(log).ToSql() is { Length: > 0 } options) layout += $" WITH ({options})";
        var closing = ClosedTable.Is(log) ? $"\n{ClosedTable.Statement(name, isClosed: true)};" : "";
        return Script("TABLE", name, $" (\n  {elements}\n){layout}{TableProperties.RetentionClause(log)}", definition) + timing + closing;
    }

    private static async Task<string> NameAsync(string dataset, DatasetCatalog datasets, CancellationToken ct)
    {
        var schema = SchemaNames.IsTemporary(dataset) ? SchemaNames.Temporary : await datasets.Schemas.SchemaOfAsync(dataset, ct);
        return schema is null ? SqlText.Name(dataset) : $"{SqlText.Name(schema)}.{SqlText.Name(SchemaNames.WithoutPrefix(dataset))}";
    }

    private static string Column(ColumnDefinition column) => $"{SqlText.Name(column.Name)} {column.Type}"
        + (PostgresType.Parse(column.PostgresType, column.Type) is { } declared ? $" {declared.ToSql()}" : "")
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
