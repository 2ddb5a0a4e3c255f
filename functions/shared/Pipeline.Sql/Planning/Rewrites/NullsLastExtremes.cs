using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// When DuckDB combines two states of arg_min_nulls_last() or arg_max_nulls_last(), as over a UNION ALL, a row with a null key can win.
/// The functions that skip null keys are right with a key that is never null.
/// </summary>
internal static class NullsLastExtremes
{
    private const string Suffix = "_nulls_last";

    /// <summary>A cheap test that is true for any SQL with such a call.</summary>
    public static bool MayBeIn(string sql) => sql.Contains(Suffix, StringComparison.OrdinalIgnoreCase);

    /// <summary>The SQL that replaces a call, where the extreme is <c>min</c> or <c>max</c>.</summary>
    public static string Sql(string extreme, string value, string key) =>
        $"arg_{extreme}_null({value}, row(({key}) IS {(extreme == "max" ? "NOT " : "")}NULL, {key}))";

    /// <summary>Rewrites the calls in place. Returns whether there were any.</summary>
    public static bool RewriteIn(JsonObject query, SqlParser parser)
    {
        var calls = query.Everything().Where(IsCall).Reverse().ToList();
        foreach (var call in calls)
        {
            var extreme = call.Text("function_name").Split('_')[1].ToLowerInvariant();
            var arguments = call.Objects("children").ToList();
            var template = parser.ParseGenerated($"SELECT {Sql(extreme, "x", "y")}").Objects("select_list").Single();
            var rewritten =
                template.Replace(node => node.Texts("column_names") is [var name] ? arguments[name == "x" ? 0 : 1].Copy() : null);
            call["function_name"] = rewritten.Text("function_name");
            call["children"] = rewritten["children"]!.DeepClone();
        }

        return calls.Count > 0;
    }

    /// <summary>An aggregation with its calls rewritten.</summary>
    public static AggregateNode Rewrite(AggregateNode aggregate, ExpressionCompiler compiler)
    {
        if (!aggregate.Calls.Any(call => MayBeIn(call.Value.Text))) return aggregate;
        return aggregate with { Calls = [.. aggregate.Calls.Select(Of)] };

        Assignment Of(Assignment call)
        {
            var tree = compiler.Parse([call.Value.Text])[0];
            return RewriteIn(tree, compiler.Parser) ? call with { Value = compiler.Compile(tree) } : call;
        }
    }

    // With a third argument, they return a list, and have other states.
    private static bool IsCall(JsonObject node) => node.IsExpression() && node.Objects("children").Count() == 2
        && node.Text("function_name").ToLowerInvariant() is "arg_min" + Suffix or "arg_max" + Suffix;
}
