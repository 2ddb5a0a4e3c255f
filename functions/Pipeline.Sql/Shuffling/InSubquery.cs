using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A condition of WHERE that looks a value up among the rows of a subquery: a semi or anti join in other words.</summary>
/// <param name="Select">The SELECT whose rows must meet it.</param>
/// <param name="Value">What is looked up.</param>
/// <param name="Query">The subquery.</param>
/// <param name="IsNegated">Whether it is NOT IN.</param>
internal sealed record InSubquery(JsonObject Select, JsonObject Value, JsonObject Query, bool IsNegated)
{
    /// <summary>Those that all rows of a SELECT must meet. Elsewhere it would make a difference whether they give false or null.</summary>
    public static IEnumerable<InSubquery> Of(JsonObject select) =>
        from condition in FilterExtractor.Conjuncts(@select.Object("where_clause"))
        let isNegated = condition.Type() == "OPERATOR_NOT"
        let lookup = isNegated ? condition.Objects("children").First() : condition
        where lookup.Text("subquery_type") == "ANY" && lookup.Text("comparison_type") == "COMPARE_EQUAL"
        select new InSubquery(@select, lookup.Object("child")!, lookup["subquery"]!["node"]!.AsObject(), isNegated);

    /// <summary>
    /// Adds what NOT IN asks of all rows of the subquery, so that it may see one partition of them: no row passes if any has a null, and a null passes
    /// only if there is none.
    /// </summary>
    public async Task AskAboutNullsAsync(SplitContext context, CancellationToken cancellationToken)
    {
        var condition = (await context.ParseExpressionsAsync(
            ["coalesce((SELECT CASE WHEN count(*) = 0 THEN true WHEN count(found) < count(*) THEN false END FROM (SELECT 1) AS subquery(found)), 1 IS NOT NULL)"], cancellationToken))[0];
        condition["children"]![0]!["subquery"]!["node"]!["from_table"]!["subquery"]!["node"] = Query.Copy();
        condition["children"]![1]!["children"]![0] = Value.Copy();
        // The conditions that are there stay the same objects: they hold tables that are dealt out.
        var where = Select.Object("where_clause")!;
        if (where.Type() != "CONJUNCTION_AND")
        {
            Select["where_clause"] = null;
            Select["where_clause"] = new JsonObject { ["class"] = "CONJUNCTION", ["type"] = "CONJUNCTION_AND", ["alias"] = "", ["children"] = new JsonArray(where) };
        }

        Select["where_clause"]!["children"]!.AsArray().Add(condition);
    }
}
