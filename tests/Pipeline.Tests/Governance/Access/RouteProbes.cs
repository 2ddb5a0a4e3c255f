using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Tests.Governance;

/// <summary>Classifies the routes, and makes the requests for all that a history has left. Users must be denied any other route.</summary>
/// <param name="history">The history.</param>
/// <param name="archive">The name of a job's artifact.</param>
internal sealed partial class RouteProbes(AccessHistory history, string archive)
{
    /// <summary>The routes on which a user with the right gets the marked value.</summary>
    public static IReadOnlyList<string> WithData { get; } =
    [
        "POST streams/query", "POST query", "GET queries", "GET catalog", "GET lineage",
        "GET datasets/{name}", "GET datasets/{name}/rows", "GET datasets/{name}/files",
        "GET jobs", "GET jobs/{id}", "GET jobs/{id}/spec", "GET jobs/{id}/result", "GET jobs/{id}/steps", "GET jobs/{id}/logs",
        "GET jobs/{id}/archives/{file}",
        "GET jobs/{id}/artifacts/{file}", "GET schedules", "GET schedules/{name}", "POST schedules/{name}/pause",
        "POST schedules/{name}/resume", "GET models/{name}/{version}", "GET models/{name}/{version}/files/{file}",
        "POST models/{name}/predict", "GET streams/{name}", "GET streams/{name}/alerts", "GET streams/{name}/quarantine",
    ];

    /// <summary>The other routes that users may call. They are probed too, but no history is sure to put the value there.</summary>
    public static IReadOnlyList<string> Others { get; } =
    [
        "GET openapi.json", "GET docs", "GET problems", "GET problems/{name}", "GET schemas", "GET schemas/{kind}", "GET health",
        "HEAD health", "GET metrics", "GET cluster", "GET pools", "GET hubs", "GET me", "GET groups", "GET grants", "POST grants",
        "PUT copies/{name}",
        "POST hubs/{name}/events", "GET hubs/{name}/sources",
        "POST grid/volunteers", "GET grid/applications", "GET grid/key", "GET grid/statistics", "GET grid/leaderboard",
        "GET releases", "GET releases/{name}", "POST subjects/verify", "GET catalog/schemas", "POST preview", "GET operations/{id}",
        "GET datasets/{name}/deliveries",
        "GET datasets", "GET datasets/{name}/history", "GET datasets/{name}/policy", "GET datasets/{name}/pseudonyms",
        "GET datasets/{name}/retention", "GET datasets/{name}/parts/{sha256}", "PUT datasets/{name}/parts/{sha256}/{offset}",
        "PUT datasets/{name}/files/{path}", "POST datasets/{name}/complete", "DELETE datasets/{name}/uploads/{upload}",
        "POST datasets/{name}/restore", "GET datasets/{name}/changes", "GET privileges", "POST models/{name}/{version}/promote",
        "POST jobs", "POST jobs/plan", "POST backfills", "POST jobs/{id}/restart", "POST jobs/{id}/workers", "DELETE jobs/{id}",
        "GET jobs/{id}/tasks", "GET jobs/{id}/epochs", "GET jobs/{id}/figures", "GET jobs/{id}/frames/{file}",
        "GET jobs/{id}/archives", "PUT jobs/{id}/stdin", "POST jobs/{id}/stdout",
        "GET command-files", "POST command-files", "PUT command-files", "GET schedules/{name}/runs",
        "POST schedules/{name}/run", "DELETE schedules/{name}", "GET subscriptions", "PUT subscriptions/{name}",
        "DELETE subscriptions/{name}", "GET models", "GET models/{name}", "GET streams", "GET streams/{name}/state",
        "GET streams/{name}/windows", "GET streams/{name}/history", "GET /join", "GET /{path}", "HEAD /{path}",
    ];

    public IReadOnlyList<string> Jobs { get; set; } = [];

    public IEnumerable<string> Tables => history.Datasets.Concat(history.Exports).Append("BASE");

    /// <summary>The routes of an OpenAPI document.</summary>
    public static IEnumerable<string> RoutesOf(JsonElement document) =>
        from path in document.GetProperty("paths").EnumerateObject()
        from method in path.Value.EnumerateObject()
        select $"{method.Name.ToUpperInvariant()} {path.Name.Replace("/api/", "", StringComparison.Ordinal)}";

    /// <summary>The requests for a route. They ask for text, and none contains a mark.</summary>
    public IEnumerable<(string Line, string? Body)> RequestsOf(string route) =>
        from name in NamesOf(route)
        from query in QueryStringsOf(route)
        from body in BodiesOf(route)
        select (Parameter().Replace(route, match => ValueOf(match.Value, route) ?? name) + query, route.StartsWith('P') ? body : null);

    private string? ValueOf(string parameter, string route) => parameter switch
    {
        "{name}" or "{id}" => null,
        "{file}" => route.Contains("models", StringComparison.Ordinal) ? "model.json" : archive,
        "{path}" => "a.csv",
        _ => "1",
    };

    private static string[] QueryStringsOf(string route) => route switch
    {
        "GET datasets/{name}/rows" => ["", "?format=csv", "?version=0"],
        "GET jobs/{id}/result" => ["", "?format=csv"],
        "GET datasets" => ["", "?details=1"],
        "GET catalog" => ["", "?table=base"],
        "GET jobs" => ["?top=200"],
        "POST query" => ["", "?describe=1"],
        "POST backfills" => ["?from=2026-01-01&to=2026-01-01"],
        _ => [""],
    };

    private static string[] QueriesOf(string table) =>
    [
        $"from {table}", $"from {table} at (version => 0)", $"from {table} where name::int = 7", $"pivot {table} on name",
        $"describe {table}", $"show create table {table}", $"explain from {table}",
    ];

    // The binder suggests the marked column for the misspelt one, also in a spec that has other errors.
    private static string[] SpecsOf(string table) =>
    [
        AccessHistory.JobOf("probe", $"from {table}"),
        AccessHistory.JobOf("probe", $"select zqcolum from {table}", """, "unknown": 1"""),
        $$"""{ "kind": "workflow", "name": "probe", "steps": { "a": { "query": "select zqcolum from {{table}}", "unknown": 1 } } }""",
        $$"""{ "kind": "training", "name": "probe", "data": { "dataset": "{{table}}", "label": "zqcolum" } }""",
    ];

    private IEnumerable<string> NamesOf(string route) => route.Split(' ', '/') switch
    {
        [_, "datasets", "{name}", ..] => history.Datasets.Append("BASE"),
        [_, "jobs", "{id}", ..] => Jobs,
        [_, "schedules" or "subscriptions", "{name}", ..] => history.Schedules,
        _ => ["marked"],
    };

    private IEnumerable<string> BodiesOf(string route) => route switch
    {
        "POST query" => [.. Tables.SelectMany(QueriesOf), "from information_schema.columns", "from information_schema.views"],
        "POST jobs" or "POST jobs/plan" => Tables.SelectMany(SpecsOf),
        "POST backfills" or "PUT subscriptions/{name}" => SpecsOf("base"),
        "POST streams/query" => ["""{ "query": "from stream('marked')" }""", """{ "query": "from stream('events')" }"""],
        "POST models/{name}/predict" => ["""{ "rows": [{ "id": 1 }, { "id": 2 }] }"""],
        "POST grants" => history.Datasets.Select(
            name => $$"""{ "action": "grant", "privilege": "select", "name": "{{name}}", "principals": ["public"] }"""),
        "PUT datasets/{name}/files/{path}" => ["id,zqcolum\n1,1\n"],
        _ => ["{}"],
    };

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();
}
