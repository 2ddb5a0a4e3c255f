namespace Pipeline.Batch;

/// <summary>The pages of the manual that explain statements, below the folder <c>functions</c>.</summary>
internal static class Pages
{
    public const string Batch = "Pipeline.Batch/README.md";
    public const string Statements = "Pipeline.Batch/Statements/README.md";
    public const string Tables = "Pipeline.Batch/Catalog/README.md";
    public const string Dialect = "Pipeline.Sql.Postgres/README.md";
    public const string Views = "Pipeline.Batch/Views/README.md";
    public const string Streams = "Pipeline.Streams/Statements/README.md";
    public const string Grants = "Pipeline.Governance/Grants/README.md";
    public const string Schedules = "Pipeline.Jobs/Schedules/README.md";
    public const string Connections = "Pipeline.Storage/Connections/README.md";
}
