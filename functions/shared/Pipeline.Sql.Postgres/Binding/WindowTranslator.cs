namespace Pipeline.Sql.Postgres;

/// <summary>Translates the clauses of an aggregate or window function.</summary>
internal sealed class WindowTranslator(ExpressionTranslator expressions)
{
    /// <summary>A window with the clauses of the one that it extends.</summary>
    public static WindowSpec Complete(WindowSpec window, Scope scope)
    {
        if (window.Base is null) return window;
        var named = scope.Windows.GetValueOrDefault(window.Base) ?? throw Errors.Invalid($"There is no window \"{window.Base}\".");
        if (window.PartitionBy.Count > 0 || (window.OrderBy.Count > 0 && named.OrderBy.Count > 0))
            throw Errors.Invalid($"A window cannot override the clauses of the window \"{window.Base}\".");
        return named with { OrderBy = [.. named.OrderBy, .. window.OrderBy], Frame = window.Frame ?? named.Frame };
    }

    public CallClauses Translate(FunctionCall call)
    {
        var filter = call.Filter is null ? null : expressions.Condition(call.Filter);
        var over = call.Over is null ? "" : $" OVER ({Window(Complete(call.Over, expressions.Scope)).Trim()})";
        var orderBy = OrderBy(call.OrderBy, expressions.Translate(call.OrderBy.Select(item => item.Key)), byValue: call.IsDistinct);
        return new CallClauses(call.IsDistinct, orderBy + (call.IgnoresNulls ? " IGNORE NULLS" : ""), filter, over);
    }

    // DISTINCT and the offsets of RANGE need the value itself as the key.
    private string OrderBy(IReadOnlyList<SortItem> items, List<Value> values, bool byValue)
    {
        if (byValue && values.Exists(value => value.Type.IsEnum))
            throw Errors.Unsupported("DISTINCT with ORDER BY an enum in an aggregate", "Leave out ORDER BY: DISTINCT sorts by itself.");
        var keys = items.Zip(values, (item, value) =>
            OutputKeys.Key(byValue ? value : Comparisons.SortKey(value, expressions.Context))
                + OutputKeys.Direction(item, expressions.Context));
        return items.Count == 0 ? "" : $" ORDER BY {string.Join(", ", keys)}";
    }

    private string Window(WindowSpec window)
    {
        var partitions = expressions.Translate(window.PartitionBy).ConvertAll(key => OutputKeys.Key(Comparisons.Groupable(key)));
        var keys = expressions.Translate(window.OrderBy.Select(item => item.Key));
        var hasRange = window.Frame is { Unit: "range" } range && (range.Start.Offset ?? range.End.Offset) is not null;
        var sql = (partitions.Count == 0 ? "" : $"PARTITION BY {string.Join(", ", partitions)}") + OrderBy(window.OrderBy, keys, hasRange);
        if (window.Frame is not { } frame) return sql;
        var offsetType = hasRange && keys is [var key] ? OffsetType(key.Type) : SqlType.Int8;
        return $"{sql} {frame.Unit} BETWEEN {Bound(frame.Start, offsetType)} AND {Bound(frame.End, offsetType)} {frame.Exclusion}";
    }

    private SqlType OffsetType(SqlType key)
    {
        // DuckDB would wrap a time around midnight, and count days in UTC.
        if (key.Kind is Kind.Time or Kind.Interval || (key.Kind == Kind.TimestampTz && expressions.Context.Zone != Zone.Utc))
            throw Errors.Unsupported($"RANGE with an offset over {key.Name}", "Order by a timestamp without time zone, or a number.");
        return key.IsDateOrTimestamp ? SqlType.Interval : key;
    }

    private string Bound(FrameBound bound, SqlType type)
    {
        if (bound.Offset is null) return bound.Keywords;
        var offset = expressions.Context.Casts.Resolve(expressions.Translate(bound.Offset), type);
        // DuckDB's position of the frame would overflow.
        if (offset.Integer > long.MaxValue / 2) throw Errors.Unsupported($"The frame offset {offset.Constant}", "Write UNBOUNDED.");
        return $"{offset} {bound.Keywords}";
    }
}

/// <summary>The translated clauses of a call.</summary>
/// <param name="IsDistinct">Whether it has DISTINCT.</param>
/// <param name="OrderBy">What follows its arguments.</param>
/// <param name="Filter">The condition of its FILTER.</param>
/// <param name="Over">Its OVER clause.</param>
internal sealed record CallClauses(bool IsDistinct, string OrderBy, string? Filter, string Over)
{
    public static readonly CallClauses None = new(IsDistinct: false, "", null, "");

    /// <summary>What follows the call's parentheses.</summary>
    public string Suffix => Filter is null ? Over : $" FILTER (WHERE {Filter}){Over}";

    /// <summary>An argument that cannot fail for the rows that the filter drops. DuckDB evaluates it for those, too.</summary>
    public Value Filtered(Value argument) =>
        Filter is not null && !argument.IsConstant && argument.Sql.Contains("error(", StringComparison.Ordinal)
        ? new Value($"CASE WHEN {Filter} THEN {argument} END", argument.Type) : argument;

    public string Print(string function, string arguments) => $"{function}({(IsDistinct ? "DISTINCT " : "")}{arguments}{OrderBy}){Suffix}";
}
