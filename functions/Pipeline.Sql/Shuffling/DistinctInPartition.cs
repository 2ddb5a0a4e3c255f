using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Aggregates over distinct values whose equal values are all in one partition: each partition aggregates its own, and no sets of values travel.</summary>
internal static class DistinctInPartition
{
    /// <summary>Whether a call is one.</summary>
    /// <param name="call">The call.</param>
    /// <param name="groups">What its SELECT groups by, in one grouping set.</param>
    /// <param name="isKey">Whether equal values of an expression are in one partition.</param>
    public static bool Is(AggregateCall call, IEnumerable<JsonObject> groups, Func<JsonObject, bool> isKey) =>
        call is { IsDistinct: true, Arguments: [var argument], Orders.Count: 0 } && SimpleAggregates.IsInsensitiveToOrder(call) && (isKey(argument) || groups.Any(isKey));

    /// <summary>How it is computed.</summary>
    public static AggregateState For(AggregateCall call, IReadOnlyList<string> types)
    {
        var state = SimpleAggregates.For(call, types) ?? throw new CannotSplitException($"{call.Name} of distinct {types[0]} values has no partial aggregate");
        var argument = AggregateState.Argument(0);
        return state with { Kind = $"{state.Kind} of distinct values per partition", Partials = [.. state.Partials.Select(p => p.Replace($"({argument}", $"(DISTINCT {argument}", StringComparison.Ordinal))] };
    }
}
