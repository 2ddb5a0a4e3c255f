namespace Pipeline.Sql;

/// <summary>Approximate aggregates, with states whose size does not depend on the number of rows.</summary>
internal static class SketchAggregates
{
    /// <summary>The values that a quantile is estimated from. The standard error of a median's rank is then 0.4 %.</summary>
    public const int SampleSize = 16_384;

    private const string Lists = "flatten(list({0}) FILTER ({0} IS NOT NULL))";
    private const string Item = SplitNames.Prefix + "item";
    private const string Index = SplitNames.Prefix + "index";

    /// <summary>The state of approx_count_distinct; null for other calls. It gives the same estimate as DuckDB.</summary>
    /// <remarks>That is a HyperLogLog of 64 registers with Ertl's estimator. The state lists the pairs of a register and a rank.</remarks>
    public static AggregateState? CountDistinct(AggregateCall call)
    {
        if (call is not { Name: "approx_count_distinct", Arguments: [_] }) return null;
        var value = AggregateState.Argument(0);
        var bits = $"((hash({value}) >> 6) | CAST({SqlText.Number(1L << 58)} AS UBIGINT))";
        var pair = $"CAST(CAST(hash({value}) & 63 AS SMALLINT) * 64 + bit_count(xor({bits}, {bits} - 1)) AS SMALLINT)";

        var rank = $"list_max(list_filter({{0}}, lambda {Item}: {Item} // 64 = {Index})) % 64";
        var filled = $"list_sum(list_transform(range(64), lambda {Index}: pow(0.5, {rank})))";
        var empty = $"(1 - len(list_distinct(list_transform({{0}}, lambda {Item}: {Item} // 64))) / 64)";
        var sigma = $"{empty} + list_sum(list_transform(range(1, 16), lambda {Index}: pow({empty}, 1 << {Index}) * (1 << {Index}) / 2))";
        return AggregateState.Simple(
            "HyperLogLog",
            $"list(DISTINCT CASE WHEN {value} IS NOT NULL THEN {pair} END)",
            $"list_distinct({Lists})",
            $"CASE WHEN len({{0}}) > 0 THEN round(64 * 64 / (2 * ln(2)) / ({filled} + 64 * ({sigma}))) ELSE 0 END");
    }

    /// <summary>The state of approx_quantile and reservoir_quantile, which is a uniform sample; null for other calls.</summary>
    public static AggregateState? Quantile(AggregateCall call)
    {
        if (call is not { Name: "approx_quantile" or "reservoir_quantile", IsDistinct: false, Arguments: [_, _, ..] }) return null;
        var (value, size) = (AggregateState.Argument(0), SqlText.Number(SampleSize));
        var options = string.Join(", ", call.Arguments.Skip(1).Select((_, i) => AggregateState.Argument(i + 1)));
        return AggregateState.Simple(
            "a sample of its values",
            $"min(CASE WHEN {value} IS NOT NULL THEN struct_pack(k := random(), v := {value}) END, {size})",
            $"list_slice(list_sort({Lists}), 1, {size})",
            $"list_aggregate(list_transform({{0}}, lambda {Item}: struct_extract({Item}, 'v')), '{call.Name}', {options})");
    }
}
