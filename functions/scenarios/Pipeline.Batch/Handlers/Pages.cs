namespace Pipeline.Batch;

/// <summary>The sections of the manual that explain statements, relative to <c>functions/docs/sql</c>.</summary>
internal static class Pages
{
    public const string AlterColumns = "alter-table.md#columns";
    public const string Comment = "comment.md#syntax";
    public const string CopyInto = "copy-into.md#syntax";
    public const string CopyTo = "copy-to.md#syntax";
    public const string CreateTable = "create-table.md#syntax";
    public const string CreateView = "create-view.md#syntax";
    public const string Delete = "delete.md#syntax";
    public const string Drop = "drop-table.md#syntax";
    public const string Flush = "flush.md#syntax";
    public const string Grants = "grant.md#syntax";
    public const string Identity = "create-table.md#identity-columns";
    public const string Indexes = "create-table.md#indexes";
    public const string Insert = "insert.md#syntax";
    public const string LiveView = "create-live-view.md#syntax";
    public const string MaterializedView = "materialized-views.md#syntax";
    public const string Merge = "merge.md#syntax";
    public const string Optimize = "optimize.md#syntax";
    public const string Purge = "drop-table.md#free-the-space";
    public const string Refresh = "materialized-views.md#what-a-refresh-computes";
    public const string Rename = "alter-table.md#renaming";
    public const string Schedules = "../guides/schedules.md#schedule-a-view-or-a-load";
    public const string Schema = "create-schema.md#syntax";
    public const string Select = "select.md#syntax";
    public const string Show = "show.md#syntax";
    public const string Sink = "create-sink.md#syntax";
    public const string Source = "create-source.md#syntax";
    public const string TemporaryTables = "../guides/sql-scripts.md#temporary-tables";
    public const string Types = "create-type.md#syntax";
    public const string Undrop = "drop-table.md#undrop";
    public const string Update = "update.md#syntax";
}
