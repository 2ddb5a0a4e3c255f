using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Aggregate and window functions.</summary>
internal static class Aggregates
{
    private const string Numbers = "float8|float4|numeric|int8|int4|int2";

    public static void AddTo(Overloads table)
    {
        table.Add("count(any?)", Count, Traits.Aggregate);
        table.Add($"sum({Numbers}|interval|bool)", Sum, Traits.Aggregate);
        table.Add($"avg({Numbers}|interval)", Average, Traits.Aggregate);
        table.Add("min max(any)", Extreme, Traits.Aggregate);
        table.Same("bool_and bool_or(bool)", SqlType.Bool, Traits.Aggregate);
        table.Add("every(bool)", call => Value.Bool(call.Aggregate("bool_and", call[0])), Traits.Aggregate);
        table.Add("bit_and bit_or bit_xor(int4|int2|int8)", OfOwnType, Traits.Aggregate);
        table.Add("string_agg(text, text?)", Concatenate, Traits.Aggregate);
        table.Add("array_agg(any)", call =>
            call[0].Kind == Kind.Array ? throw ArrayFunctions.Multidimensional() : Collect(call), Traits.Aggregate);
        table.Add($"stddev stddev_samp stddev_pop variance var_samp var_pop({Numbers})", Spread, Traits.Aggregate);
        table.Same("covar_pop covar_samp regr_avgx regr_avgy regr_sxx regr_syy regr_sxy(float8, float8)", SqlType.Float8, Traits.Aggregate);
        table.Add("corr regr_slope regr_intercept regr_r2(float8, float8)", Regression, Traits.Aggregate | Traits.Differs);
        table.Add("regr_count(float8, float8)", call =>
            Value.Cast(call.Aggregate(call.Name, call.Arguments), SqlType.Int8), Traits.Aggregate);
        table.Same("row_number rank dense_rank()", SqlType.Int8, Traits.Aggregate);
        table.Same("percent_rank cume_dist()", SqlType.Float8, Traits.Aggregate);
        table.Same("ntile(int4)", SqlType.Int4, Traits.Aggregate);
        table.Add("first_value last_value mode(any)", OfOwnType, Traits.Aggregate);
        table.Add("nth_value lag lead(any, int4?)", OfOwnType, Traits.Aggregate);
        table.Add("lag lead(any, int4, any)", WithDefault, Traits.Aggregate);
    }

    /// <summary>The array of a call's first argument.</summary>
    public static Value Collect(Call call)
    {
        var value = call.Casts.Resolve(call[0]);
        var type = value.Kind == Kind.Unresolved ? value.Type : SqlType.ArrayOf(value.Type);
        if (!SortsImplicitly(call)) return new Value(call.Aggregate("array_agg", value), type);
        call.Context.Differs("An aggregate with DISTINCT sorts its values");
        if (value.Type.IsEnum)
        {
            var positions = $"list_sort({call.Aggregate("array_agg", Enums.Position(value, value.Type))})";
            return Map(new Value(positions, SqlType.ArrayOf(SqlType.Int4)), position => Enums.At(position.Sql, value.Type));
        }

        return new Value($"list_sort({call.Aggregate("array_agg", Comparisons.Groupable(value))})", type);
    }

    /// <summary>An aggregate with WITHIN GROUP (ORDER BY value).</summary>
    public static Value OrderedSet(Call call, Value value, bool isDescending)
    {
        if (value.Type.IsEnum && call.Name != "percentile_cont")
        {
            SqlNesting.EnsureStack();
            var found = OrderedSet(call, Enums.Position(value, value.Type), isDescending);
            return found.Kind == Kind.Array ? Map(found, position => Enums.At(position.Sql, value.Type)) : Enums.At(found.Sql, value.Type);
        }

        if (call.Name == "mode") return new Value(WithinGroup("", Comparisons.Groupable(value)), value.Type);
        if (call.Count != 1) throw Errors.Invalid($"{call.Name}() takes a fraction, or an array of them.");
        if (value.Kind == Kind.Interval) throw Errors.Unsupported($"{call.Name}() of intervals", "Use extract(epoch from …).");
        if (call.Name == "percentile_cont" && value.Type.IsNumber && value.Kind != Kind.Float8)
        {
            if (!value.Type.IsInteger) call.Differs();
            value = call.Casts.To(value, SqlType.Float8);
        }

        var isArray = call[0].Kind == Kind.Array;
        var fraction = call.Casts.To(call[0], isArray ? SqlType.ArrayOf(SqlType.Float8) : SqlType.Float8);
        var type = isArray ? SqlType.ArrayOf(value.Type) : value.Type;
        // DuckDB rejects a null fraction, which a statement has while it is described.
        if (fraction.IsNull) return new Value($"CASE WHEN false THEN {WithinGroup(isArray ? "[0.5]" : "0.5", value)} END", type);
        return new Value(WithinGroup(fraction.Sql, value), type);

        string WithinGroup(string argument, Value key) =>
            $"{call.Name}({argument}) WITHIN GROUP (ORDER BY {OutputKeys.Key(key)}{(isDescending ? " DESC" : "")}){call.Clauses.Suffix}";
    }

    private static Value Count(Call call)
    {
        if (call.Count == 0) return new Value(call.Aggregate("count", "*"), SqlType.Int8);
        var counted = call.Clauses.IsDistinct ? OutputKeys.Key(Comparisons.SortKey(call[0], call.Context)) : call[0].Sql;
        return new Value(call.Aggregate("count", counted), SqlType.Int8);
    }

    private static Value Sum(Call call)
    {
        var type = call[0].Type;
        if (type.Kind == Kind.Interval) return SumOfIntervals(call);
        var sum = call.Aggregate("sum", call[0]);
        return type.Kind switch
        {
            Kind.Int2 or Kind.Int4 or Kind.Bool => Value.Cast(sum, SqlType.Int8),
            Kind.Int8 => new Value(sum, SqlType.FromDuckDb("HUGEINT")),
            Kind.Numeric when type.IsRounded => new Value(sum, SqlType.Rounded(type.Scale, type.Rounding)),
            Kind.Numeric => new Value(sum, SqlType.Decimal(SqlType.MaxPrecision, type.Scale) with { PrintsAlike = type.PrintsAlike }),
            Kind.Float4 => Value.Cast(sum, type),
            _ => new Value(sum, type) { Exact = call[0].Exact is { } exact ? () => ExactSum(call, exact()) : null },
        };
    }

    private static Value ExactSum(Call call, Value decimals) => new(call.Aggregate("sum", decimals), decimals.Type);

    private static Value SumOfIntervals(Call call)
    {
        if (call.Clauses.IsDistinct) throw Errors.Unsupported($"{call.Name}(DISTINCT) of intervals", "Select them in a subquery.");
        return new Value(TimeOperators.Interval(Of(TimeOperators.Months), Of(TimeOperators.Days), Of(TimeOperators.Microseconds)),
            SqlType.Interval);

        string Of(Func<Value, string> part) => call.Aggregate("sum", Let(call[0], part));
    }

    private static Value Average(Call call)
    {
        var count = new Value(call.Aggregate("count", call[0]), SqlType.Int8);
        if (call[0].Kind == Kind.Interval)
        {
            call.Differs();
            return TimeOperators.Divide(SumOfIntervals(call), count);
        }

        return call[0].Type.IsExact ? Decimals.Quotient(Sum(call), count) : Moment(call);
    }

    private static Value Moment(Call call) =>
        new(call.Aggregate(call.Name, call[0]), call[0].Type.IsFloat ? SqlType.Float8 : SqlType.Approximate);

    // To DuckDB, a single NaN or infinity has no spread.
    private static Value Spread(Call call) =>
        call[0].Type.IsFloat ? new Value($"({Moment(call)} + 0 * {call.Aggregate("max", call[0])})", SqlType.Float8) : Moment(call);

    // Without variance, DuckDB gives NaN.
    private static Value Regression(Call call)
    {
        var varies = $"{call.Aggregate("regr_sxx", call.Arguments)} <> 0";
        if (call.Name == "corr") varies += $" AND {call.Aggregate("regr_syy", call.Arguments)} <> 0";
        return new Value($"CASE WHEN {varies} THEN {call.Aggregate(call.Name, call.Arguments)} END", SqlType.Float8);
    }

    private static Value Extreme(Call call) => !Comparisons.NeedsSortKey(call[0].Type) ? OfOwnType(call)
        : new Value(call.Aggregate($"arg_{call.Name}", call[0], Comparisons.SortKey(call[0], call.Context)), call[0].Type);

    private static Value OfOwnType(Call call)
    {
        var value = call.Casts.Resolve(call[0]);
        return Offset(call, new Value(call.Aggregate(call.Name, call.Arguments.Skip(1).Prepend(value)), value.Type));
    }

    private static Value WithDefault(Call call)
    {
        var values = call.Casts.Unify([call[0], call[2]]);
        if (values[0].Type != call[0].Type) call.Differs();
        return Offset(call, new Value(call.Aggregate(call.Name, values[0], call[1], values[1]), values[0].Type));
    }

    // A null offset gives null.
    private static Value Offset(Call call, Value result) => call.Count == 1 || call[1].Constant is not null ? result
        : result with { Sql = $"CASE WHEN {call[1]} IS NOT NULL THEN {result} END" };

    private static Value Concatenate(Call call)
    {
        var separator = SqlText.Literal(call.Count == 1 ? "," : call.Constant(1, ""));
        return Value.Text(SortsImplicitly(call) ? $"list_aggr({Collect(call)}, 'string_agg', {separator})"
            : call.Aggregate("string_agg", call[0], separator));
    }

    // PostgreSQL sorts to find the distinct values, and queries rely on that.
    private static bool SortsImplicitly(Call call) => call.Clauses is { IsDistinct: true, OrderBy: "" };
}
