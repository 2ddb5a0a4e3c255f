using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The views of <c>information_schema</c>. Each is a plain view whose query holds its rows as of the time of planning.</summary>
internal static class InformationSchema
{
    private const string OfTable = "table_catalog table_schema table_name";
    private const string OfConstraint = "constraint_catalog constraint_schema constraint_name";

    private static readonly Dictionary<string, View> s_views = new(StringComparer.OrdinalIgnoreCase)
    {
        ["schemata"] = new("catalog_name schema_name schema_comment", async (catalog, ct) =>
            (await catalog.SchemasAsync(ct)).Select(schema => (object?[])[SchemaNames.Database, schema.Name, schema.Comment])),
        ["tables"] = PerTable($"{OfTable} table_type table_comment", table =>
            [[.. Name(table), table.Kind == CatalogReader.Table ? "BASE TABLE" : table.Kind.ToUpperInvariant(), table.Comment]]),
        ["views"] = PerTable($"{OfTable} view_definition", table =>
            table.Kind == CatalogReader.View ? [[.. Name(table), table.Query]] : []),
        ["columns"] = PerTable($"{OfTable} column_name ordinal_position column_default is_nullable data_type character_maximum_length "
            + "numeric_precision numeric_scale column_comment", Columns),
        ["table_constraints"] = PerTable($"{OfConstraint} {OfTable} constraint_type", table =>
            table.Keys.Select(key => (key.Name, Type: key.IsPrimary ? "PRIMARY KEY" : "UNIQUE"))
                .Concat(table.Checks.Select(check => (check.Name, Type: "CHECK")))
                .Select(constraint => (object?[])[.. Name(table, constraint.Name), .. Name(table), constraint.Type])),
        ["key_column_usage"] = PerTable($"{OfConstraint} {OfTable} column_name ordinal_position", table => table.Keys.SelectMany(key =>
            key.Columns.Select((column, i) => (object?[])[.. Name(table, key.Name), .. Name(table), column, i + 1]))),
        ["check_constraints"] = PerTable($"{OfConstraint} check_clause", table =>
            table.Checks.Select(check => (object?[])[.. Name(table, check.Name), check.Condition])),
        ["files"] = new(LoadHistory.FileColumns, (catalog, ct) => catalog.Loads.FilesAsync(ct)),
        ["closed_files"] = new(ClosedFileRows.Columns, (catalog, ct) => catalog.Loads.ClosedFilesAsync(ct)),
        ["check_results"] = new(LoadHistory.CheckColumns, (catalog, ct) => catalog.Loads.CheckResultsAsync(ct)),
    };

    /// <summary>Whether a dataset's name is in the schema.</summary>
    public static bool Contains(string dataset) => SqlNames.Same(SchemaNames.PrefixOf(dataset) ?? "", SchemaNames.Information);

    /// <summary>Whether it is that of one of the views.</summary>
    public static bool Has(string dataset) => Contains(dataset) && s_views.ContainsKey(SchemaNames.WithoutPrefix(dataset));

    /// <summary>The view of a name in the schema.</summary>
    /// <exception cref="DatasetNotFoundException">There is none.</exception>
    public static async Task<ViewDefinition> DefineAsync(string dataset, CatalogReader catalog, CancellationToken ct)
    {
        var view = s_views.GetValueOrDefault(SchemaNames.WithoutPrefix(dataset))
            ?? throw new DatasetNotFoundException($"There is no view '{dataset}'. The schema has {string.Join(", ", s_views.Keys)}.");
        var columns = view.Columns.Split(' ').Select(name => new ColumnSchema(name, TypeOf(name)));
        return new ViewDefinition(QuerySpec.OfRows(columns, await view.Rows(catalog, ct)), new Dictionary<string, string>());
    }

    private static string TypeOf(string column) => column switch
    {
        "ordinal_position" or "character_maximum_length" or "numeric_precision" or "numeric_scale" => "INTEGER",
        "row_count" or "violations" or "lost_values" or "added_in_version" or "removed_in_version" or "source_version" => "BIGINT",
        "is_current" or "is_included" => "BOOLEAN",
        "delivered_at" or "closed_at" => "TIMESTAMPTZ",
        _ => "VARCHAR",
    };

    private static View PerTable(string columns, Func<CatalogTable, IEnumerable<object?[]>> rows) =>
        new(columns, async (catalog, ct) => (await catalog.ListAsync(SqlSession.None, ct)).SelectMany(rows));

    private static string[] Name(CatalogTable table, string? constraint = null) =>
        [SchemaNames.Database, table.Schema, constraint ?? table.Table];

    private static IEnumerable<object?[]> Columns(CatalogTable table)
    {
        if (table.Fault is not null) ReadWarnings.Add([$"The columns of '{table.Name}' are not listed: {table.Fault}"]);
        var details = table.Details.ToLookup(column => column.Name);
        foreach (var (index, column) in table.Columns.Index())
        {
            var own = details[column.Name].FirstOrDefault() ?? new CatalogColumn(column.Name, NotNull: false);
            string?[] digits =
                column.Type.Split('(', ',', ')') is ["DECIMAL", var precision, var scale, ""] ? [precision, scale] : [null, null];
            var isNullable = own.NotNull ? "NO" : "YES";
            yield return [.. Name(table), column.Name, index + 1, own.Default, isNullable, column.Type, null, .. digits, own.Comment];
        }
    }

    private sealed record View(string Columns, Func<CatalogReader, CancellationToken, Task<IEnumerable<object?[]>>> Rows);
}
