using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Names what a batch job does in SQL's words, for the audit log. A table's history has Delta's words instead.</summary>
internal static class SqlCommand
{
    public static string Of(BatchSpec spec) => spec.Statement switch
    {
        null when spec.Export is not null => "COPY",
        null when spec.Output is not null || spec.Sink is not null => "SELECT INTO",
        null => "SELECT",
        InsertStatement { Load: not null } => LoadClause.Keywords,
        InsertStatement => "INSERT",
        CreateStatement { OrReplace: true } => "CREATE OR REPLACE TABLE",
        CreateStatement => "CREATE TABLE",
        ViewStatement { Action: ViewAction.Refresh or ViewAction.RefreshFull } => "REFRESH MATERIALIZED VIEW",
        ViewStatement { Action: ViewAction.Replace } => "CREATE OR REPLACE MATERIALIZED VIEW",
        ViewStatement => "CREATE MATERIALIZED VIEW",
        CatalogStatement { Stream: { } part } catalog =>
            Of(catalog.Action).Replace("VIEW", part.Noun().ToUpperInvariant(), StringComparison.Ordinal) + CascadeOf(catalog),
        CatalogStatement catalog => Of(catalog.Action) + CascadeOf(catalog),
        AccessStatement access => access.ToSql(),
        SchemaStatement schema => $"{schema.Operation} {schema.Schema}",
        var other => other.Operation,
    };

    /// <summary>A statement's command with its target, such as <c>DROP TABLE t</c>.</summary>
    public static string TitleOf(BatchSpec spec)
    {
        if (spec.Statement is AccessStatement access) return access.Operation;
        if (spec.Output?.Dataset is not { } dataset) return Of(spec);
        var name = SchemaNames.IsTemporary(dataset) ? SchemaNames.WithoutPrefix(dataset) : dataset;
        return $"{Of(spec).Replace(" CASCADE", "", StringComparison.Ordinal)} {name}";
    }

    private static string CascadeOf(CatalogStatement statement) => statement.Behavior == DropBehavior.Cascade ? " CASCADE" : "";

    private static string Of(CatalogAction action) => action switch
    {
        CatalogAction.Truncate => "TRUNCATE",
        CatalogAction.DropTable => "DROP TABLE",
        CatalogAction.DropView => "DROP VIEW",
        CatalogAction.DropMaterializedView => "DROP MATERIALIZED VIEW",
        CatalogAction.CreateView => "CREATE VIEW",
        CatalogAction.ReplaceView => "CREATE OR REPLACE VIEW",
        CatalogAction.RenameView => "ALTER VIEW",
        CatalogAction.RenameMaterializedView => "ALTER MATERIALIZED VIEW",
        CatalogAction.Optimize => "OPTIMIZE",
        CatalogAction.Comment => "COMMENT",
        _ => "ALTER TABLE",
    };
}
