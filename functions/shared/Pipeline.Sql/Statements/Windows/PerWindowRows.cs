using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Makes what looks at all rows of a result look at the rows of each window by itself: ORDER BY, LIMIT, DISTINCT, QUALIFY and window functions.</summary>
internal static class PerWindowRows
{
    private const string Rows = SplitNames.Prefix + "rows";

    /// <summary>Why the LIMIT or DISTINCT of a SELECT cannot apply to each window, and where; null if it can.</summary>
    public static (string Message, JsonObject Node)? FindProblem(JsonObject select)
    {
        foreach (var modifier in select.Objects("modifiers"))
        {
            if (modifier.Type() == "LIMIT_PERCENT_MODIFIER" || Number(modifier.Object("limit"), 0) is null
                || Number(modifier.Object("offset"), 0) is null)
                return ("LIMIT and OFFSET apply per window and must be integers", modifier);
            if (modifier.Objects("distinct_on_targets").FirstOrDefault() is { } target)
                return ("DISTINCT ON cannot be applied per window. Use QUALIFY row_number() OVER (PARTITION BY … ORDER BY …) = 1", target);
        }

        return null;
    }

    /// <summary>Adds the window to the partitions of the window functions of a SELECT, except some, in place.</summary>
    public static void Partition(JsonObject select, JsonObject start, JsonObject end, IEnumerable<JsonObject> except)
    {
        var functions = RowWise.OwnExpressions(select).Where(n => n.IsExpression("WINDOW")).Except(except).ToList();
        foreach (var function in functions)
        {
            var partitions = function["partitions"] as JsonArray ?? [];
            function["partitions"] = new JsonArray([start.Copy(), end.Copy(), .. partitions.Select(p => p!.DeepClone())]);
        }
    }

    /// <summary>Puts the positions of items where ORDER BY has their names.</summary>
    public static void OrderByPositions(JsonObject select)
    {
        foreach (var order in select.Objects("modifiers").SelectMany(m => m.Objects("orders")))
        {
            if (order.Object("expression") is { } expression && expression.IsExpression("COLUMN_REF") && expression.Texts("column_names") is [var name]
                && select.Objects("select_list").ToList().FindIndex(i => string.Equals(i.Text("alias"), name, StringComparison.OrdinalIgnoreCase)) is var item and >= 0)
            {
                order["expression"] = TreeBuilder.Integer(item + 1);
            }
        }
    }

    /// <summary>Makes a SELECT give its window and what its rows are ordered by, and writes the SELECT around it: what stands before it and after it.</summary>
    public static (string Before, string After) Around(JsonObject final, JsonObject start, JsonObject end, int columns)
    {
        var modifiers = final.Objects("modifiers").ToList();
        var items = final["select_list"]!.AsArray();
        var selected = items.OfType<JsonObject>().Select(i => i.Copy()).ToList();
        var names = selected.Select((_, i) => SplitNames.Column(i)).ToList();
        var keys = new List<JsonObject>();
        var orders = new List<string>();
        foreach (var order in modifiers.Where(m => m.Type() == "ORDER_MODIFIER").SelectMany(m => m.Objects("orders")))
        {
            var expression = order.Object("expression")!;
            if (expression.IsExpression("STAR"))
            {
                orders.AddRange(names.Select(n => n + Ordering.Direction(order)));
                continue;
            }

            if (expression.WholeNumber() is { } position && position >= 1 && position <= selected.Count)
            {
                orders.Add(names[(int)position - 1] + Ordering.Direction(order));
                continue;
            }

            orders.Add(SplitNames.Key(keys.Count) + Ordering.Direction(order));
            keys.Add(expression.Copy().WithAlias(SplitNames.Key(keys.Count)));
        }

        final["select_list"] = new JsonArray([start.Copy(), end.Copy(), .. selected, .. keys]);
        foreach (var group in final.Objects("group_expressions").ToList())
        {
            if (group.WholeNumber() is { } position) group.Become(TreeBuilder.Integer(position + 2));
        }

        final["modifiers"] = new JsonArray([.. modifiers.Where(m => m.Type() == "DISTINCT_MODIFIER").Select(m => m.DeepClone())]);
        var rank = string.Join(", ", orders.Concat(names));
        var cut = "";
        if (modifiers.Find(m => m.Type() == "LIMIT_MODIFIER") is { } limit)
        {
            var (count, offset) = (Number(limit.Object("limit"), long.MaxValue) ?? 0, Number(limit.Object("offset"), 0) ?? 0);
            var last = count > long.MaxValue - offset ? long.MaxValue : offset + count;
            cut = string.Create(CultureInfo.InvariantCulture, $" QUALIFY row_number() OVER (PARTITION BY {WindowedPlan.Start}, {WindowedPlan.End} ORDER BY {rank}) BETWEEN {offset + 1} AND {last}");
        }

        string[] all = [WindowedPlan.Start, WindowedPlan.End, .. names, .. keys.Select((_, i) => SplitNames.Key(i))];
        return ($"SELECT {string.Join(", ", all.Take(2 + columns))} FROM (", $") AS {Rows}({string.Join(", ", all)}){cut} ORDER BY {WindowedPlan.End}, {WindowedPlan.Start}, {rank}");
    }

    /// <summary>A whole number that is written as one; <paramref name="absent"/> where nothing is written; null for anything else.</summary>
    public static long? Number(JsonObject? expression, long absent) => expression is null ? absent : expression.WholeNumber() is { } number and >= 0 ? number : null;
}
