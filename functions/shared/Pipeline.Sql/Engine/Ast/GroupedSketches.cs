using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// DuckDB allocates up to 64 KB for each group of some approximate aggregates, outside its memory limit, so many groups end the process.
/// Over the list of a group's values they give the same result, and only one vector of groups has such states at a time.
/// </summary>
internal static class GroupedSketches
{
    // approx_top_k has such states too, but list_aggregate does not take it.
    private static readonly string[] s_names = ["approx_quantile", "reservoir_quantile"];

    public static bool Is(AggregateCall call) => s_names.Contains(call.Name);

    /// <summary>A cheap test that is true for any SQL with such a call.</summary>
    public static bool MayBeIn(string sql) => Array.Exists(s_names, name => sql.Contains(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Rewrites the calls of each SELECT that has groups, in place. Returns whether there were any.</summary>
    public static bool RewriteIn(JsonObject query, SqlParser parser)
    {
        var calls = query.Everything().Where(node => AggregateCall.Is(node) && HasGroups(node.Ancestors().First(above => above.IsQuery())))
            .Select(node => new AggregateCall(node)).Where(Is).Reverse().ToList();
        foreach (var call in calls) call.Node.Become(OverList(call, parser));
        return calls.Count > 0;
    }

    /// <summary>The same call over a list, which takes its FILTER, DISTINCT and ORDER BY.</summary>
    public static JsonObject OverList(AggregateCall call, SqlParser parser)
    {
        var list = call.Node.Copy().WithAlias("");
        list["function_name"] = "list";
        list["children"] = new JsonArray(call.Arguments[0].Copy());
        var rewritten = parser.ParseGenerated($"SELECT list_aggregate(NULL, '{call.Name}')").Objects("select_list").Single().Copy();
        var arguments = rewritten["children"]!.AsArray();
        arguments[0] = list;
        foreach (var option in call.Arguments.Skip(1)) arguments.Add((JsonNode)option.Copy());
        return rewritten.WithAlias(call.Node.Text("alias"));
    }

    private static bool HasGroups(JsonObject select) =>
        select.Objects("group_expressions").Any() || select.Text("aggregate_handling") == "FORCE_AGGREGATES";
}
