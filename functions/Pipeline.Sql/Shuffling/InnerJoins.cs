using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Parts of FROM that inner joins put together, so that any order of them gives the same rows.</summary>
/// <param name="Items">The parts.</param>
/// <param name="Conditions">What their rows must meet together.</param>
internal sealed record InnerJoins(IReadOnlyList<JsonObject> Items, IReadOnlyList<JsonObject> Conditions)
{
    /// <summary>Takes a part of FROM apart.</summary>
    public static async Task<InnerJoins> OfAsync(SplitContext context, JsonObject from, ColumnScope scope, CancellationToken cancellationToken)
    {
        if (!Is(from) || from["sample"] is not null)
            return new InnerJoins([from], []);
        var (left, right) = (await OfAsync(context, from.Object("left")!, scope, cancellationToken), await OfAsync(context, from.Object("right")!, scope, cancellationToken));
        return new InnerJoins([.. left.Items, .. right.Items], [.. left.Conditions, .. right.Conditions, .. await ConditionsAsync(context, from, scope, cancellationToken)]);
    }

    /// <summary>Whether a part of FROM is an inner join.</summary>
    public static bool Is(JsonObject from) => from.Type() == "JOIN" && from.Text("join_type") == "INNER" && from.Text("ref_type") is "REGULAR" or "CROSS";

    /// <summary>The conditions of a join, with USING written as equalities.</summary>
    public static async Task<IReadOnlyList<JsonObject>> ConditionsAsync(SplitContext context, JsonObject join, ColumnScope scope, CancellationToken cancellationToken)
    {
        var conditions = FilterExtractor.Conjuncts(join.Object("condition")).ToList();
        foreach (var name in join.Texts("using_columns"))
        {
            if (scope.Find(name, join.Object("left")!) is not var (left, _) || scope.Find(name, join.Object("right")!) is not var (right, _))
                throw new CannotSplitException($"USING ({name}) is ambiguous");
            var equality = (await context.ParseExpressionsAsync(["a = b"], cancellationToken))[0];
            (equality["left"], equality["right"]) = (left.Reference(), right.Reference());
            conditions.Add(equality);
        }

        return conditions;
    }

    /// <summary>Puts parts together, for a WHERE that has the conditions.</summary>
    public static async Task<JsonObject> CrossAsync(SplitContext context, IReadOnlyList<JsonObject> items, CancellationToken cancellationToken)
    {
        var all = items[0];
        foreach (var item in items.Skip(1))
        {
            var both = (await context.ParseAsync("SELECT 1 FROM a, b", cancellationToken)).Object("from_table")!.Copy();
            (both["left"], both["right"]) = (all, item);
            all = both;
        }

        return all;
    }
}
