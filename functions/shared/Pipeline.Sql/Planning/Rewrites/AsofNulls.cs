using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Keeps nulls from matching in ASOF joins. DuckDB heeds them only in a join's first condition: in a later key they equal each other, and
/// a null time counts as the latest, although <c>NULL &gt;= t</c> is not true. So for each comparison, every ASOF join that runs gets an
/// equality that holds only if neither side is null. It has to be an equality, as RIGHT and FULL joins take no other condition. It has to
/// come first, or the optimizer concludes from the comparison that there are no nulls, and drops it.
/// </summary>
/// <remarks>They are added after planning, so that they are no keys of a shuffle or of a stream's state.</remarks>
internal static class AsofNulls
{
    private const string KeyPrefix = "$asof";

    /// <summary>Whether a query has an ASOF join.</summary>
    public static bool Concern(JsonObject query) => query.Everything().Any(IsAsof);

    /// <summary>Whether a condition compares two values, and is not true if one is null.</summary>
    public static bool RejectsNulls(JsonObject condition) => condition.Type() is SqlExpr.Equal
        or "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" or "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO";

    /// <summary>The equality for the two sides of a comparison.</summary>
    public static string Condition(string one, string other) => $"{Key([one], 1)} = {Key([other], 2)}";

    /// <summary>The error for a query in which the column that is added for USING would show.</summary>
    public static SqlException NeedsOn() => new(SqlErrorKind.Forbidden,
        "This query cannot have an ASOF JOIN with USING. Write its condition with ON, as in ON a.k = b.k AND a.t >= b.t.");

    /// <summary>Adds the equalities to each ASOF join of a query, in place.</summary>
    /// <exception cref="SqlException">The query refers to the columns of a join with USING by position.</exception>
    public static JsonObject AddTo(JsonObject query, SqlParser parser)
    {
        // From the inside out, since a condition's operands are copied.
        foreach (var (number, join) in query.Everything().Where(IsAsof).Reverse().ToList().Index())
        {
            if (join.Object("condition") is { } condition) AddToCondition(join, condition, parser);
            else if (join.Texts("using_columns").Count > 0) AddToUsing(join, KeyPrefix + SqlText.Number(number), parser);
        }

        return query;
    }

    private static bool IsAsof(JsonObject node) => node.Type() == "JOIN" && node.Text("ref_type") == "ASOF";

    private static string Key(IEnumerable<string> values, int ifNull) =>
        $"(CASE WHEN {string.Join(" OR ", values.Select(value => $"({value}) IS NULL"))} THEN {SqlText.Number(ifNull)} ELSE 0 END)";

    // Each comparison implies its equality, so it does no harm where both sides come from one table.
    private static void AddToCondition(JsonObject join, JsonObject condition, SqlParser parser)
    {
        var template = parser.ParseGenerated($"SELECT {Condition("\"left\"", "\"right\"")}").Objects("select_list").Single();
        var conjuncts = ExpressionBinder.Conjuncts(condition).ToList();
        var added = conjuncts.Where(RejectsNulls).Select(comparison =>
            template.Replace(node => node.Texts("column_names") is [var side] ? comparison.Object(side)!.Copy() : null));
        join["condition"] = TreeBuilder.All([.. added, .. conjuncts]);
    }

    // USING takes only columns, so each side gets the key as one. A subquery around a side would hide the names of its tables.
    private static void AddToUsing(JsonObject join, string key, SqlParser parser)
    {
        var columns = join.Texts("using_columns").Select(SqlText.Name).ToList();
        AddKey("left", 1);
        AddKey("right", 2);
        join["using_columns"]!.AsArray().Insert(0, (JsonNode)key);
        var expressions = RowWise.OwnExpressions(SelectOf(join)).ToList();
        if (expressions.Exists(node => node.IsExpression("POSITIONAL_REFERENCE"))) throw NeedsOn();
        foreach (var star in expressions.Where(node => node.IsExpression("STAR")))
        {
            var expandsAll = star.Text("relation_name").Length == 0 && star["expr"] is null;
            if (expandsAll) star["exclude_list"]!.AsArray().Add((JsonNode)key);
        }

        void AddKey(string side, int ifNull)
        {
            var lateral = $"(SELECT {Key(columns, ifNull)} AS {SqlText.Name(key)}) AS {SqlText.Name(key + side)}";
            var extended = parser.ParseGenerated($"FROM t CROSS JOIN {lateral}").Object("from_table")!.Copy();
            var relation = join[side];
            join[side] = extended;
            extended["left"] = relation;
        }
    }

    private static JsonObject SelectOf(JsonObject join) => join.Ancestors().First(node => node.IsQuery());
}
