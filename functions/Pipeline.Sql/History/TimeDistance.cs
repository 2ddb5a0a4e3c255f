using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Finds in a join's conditions how far the times of two events that belong together can be apart.</summary>
internal sealed class TimeDistance(QueryBinder binder, IReadOnlyList<EventRelation> relations)
{
    private long? _least;
    private long? _most;

    /// <summary>The least and the most that the second event can be after the first one, in microseconds; null where the conditions do not bound it.</summary>
    public (long Least, long Most)? Range => _least is { } least && _most is { } most ? (least, Math.Max(least, most)) : null;

    /// <summary>Takes a condition into account that holds for all pairs.</summary>
    public async Task AddAsync(JsonObject condition, CancellationToken cancellationToken)
    {
        if (condition.IsExpression("BETWEEN"))
        {
            await AddAsync(condition.Object("lower")!, condition.Object("input")!, cancellationToken);
            await AddAsync(condition.Object("input")!, condition.Object("upper")!, cancellationToken);
            return;
        }

        var (left, right) = (condition.Object("left"), condition.Object("right"));
        if (left is null || right is null || !condition.IsExpression("COMPARISON")) return;
        if (condition.Type() is "COMPARE_EQUAL" or "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO") await AddAsync(left, right, cancellationToken);
        if (condition.Type() is "COMPARE_EQUAL" or "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO") await AddAsync(right, left, cancellationToken);
    }

    // One is not after the other.
    private async Task AddAsync(JsonObject earlier, JsonObject later, CancellationToken cancellationToken)
    {
        if (await ReadAsync(earlier, cancellationToken) is not { } one || await ReadAsync(later, cancellationToken) is not { } other || one.Relation == other.Relation) return;
        if (one.Relation == 0) _least = Math.Max(_least ?? long.MinValue, one.Least - other.Most);
        else _most = Math.Min(_most ?? long.MaxValue, other.Most - one.Least);
    }

    /// <summary>An expression that is the time of an event and a length: whose, and how much later it is.</summary>
    private async Task<(int Relation, long Least, long Most)?> ReadAsync(JsonObject expression, CancellationToken cancellationToken)
    {
        if (expression.Everything().Where(n => n.IsExpression("COLUMN_REF")).ToList() is not [var column]) return null;
        var relation = relations.ToList().FindIndex(r => r.Find(column, relations)?.Name == r.Events.TimeColumn);
        if (relation < 0) return null;
        if (expression.IsExpression("FUNCTION") && expression.Text("function_name") == "time_bucket" && expression.Objects("children").ToList() is [var width, var time] && time.IsExpression("COLUMN_REF"))
        {
            var text = (await binder.Parser.PrintExpressionsAsync([width], cancellationToken))[0];
            return await binder.IntervalAsync(text, cancellationToken) is ({ } length, 0) ? (relation, -length, 0) : null;
        }

        var shifted = expression.Replace(n => n.IsExpression("COLUMN_REF") ? TreeBuilder.Column("t") : null);
        return await binder.ShiftAsync((await binder.Parser.PrintExpressionsAsync([shifted], cancellationToken))[0], cancellationToken) is var (least, most) ? (relation, least, most) : null;
    }
}
