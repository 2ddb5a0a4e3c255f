using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Arithmetic on dates, times and intervals.</summary>
internal static class TimeOperators
{
    public static void AddTo(Overloads table)
    {
        table.Add("+ -(date, int4)", call => Plain(call, SqlType.Date));
        table.Add("+(int4, date)", call => Plain(call, SqlType.Date));
        table.Add("-(date, date)", SqlType.Int4, Errors.FailIf("isinf($1) OR isinf($2)", "cannot subtract infinite dates", "$1 - $2"));
        table.Add("+ -(timestamp|time|interval, interval)", call => Plain(call, call[0].Type));
        table.Add("+(interval, timestamp|time)", call => Plain(call, call[1].Type));
        table.Add("+(date, time)", call => Plain(call, SqlType.Timestamp));
        table.Add("+(time, date)", call => Plain(call, SqlType.Timestamp));
        table.Add("+ -(timestamptz, interval)", call => Shift(call[0], call.Name, call[1], call.Zone));
        table.Add("+(interval, timestamptz)", call => Shift(call[1], "+", call[0], call.Zone));
        table.Add("-(timestamp, timestamp)", call => Plain(call, SqlType.Interval));
        table.Add("-(timestamptz, timestamptz)", SqlType.Interval, "(CAST($1 AS TIMESTAMP) - CAST($2 AS TIMESTAMP))", Traits.Differs);
        table.Add("-(time, time)", SqlType.Interval, "to_microseconds(epoch_us($1) - epoch_us($2))");
        table.Add("overlaps(any, any, any, any)", Overlaps, Traits.TakesNulls);
        table.Add("*(interval, float8)", call => Plain(call, SqlType.Interval));
        table.Add("*(float8, interval)", call => Plain(call, SqlType.Interval));
        table.Add("/(interval, float8)", call => Divide(call[0], Arithmetic.NonZero(call[1], call[0])), Traits.Differs);
    }

    /// <summary>The months of an interval. This and the next two evaluate it several times.</summary>
    public static string Months(Value interval) => $"(date_part('year', {interval}) * 12 + date_part('month', {interval}))";

    public static string Days(Value interval) => $"date_part('day', {interval})";

    public static string Microseconds(Value interval) =>
        $"(date_part('hour', {interval}) * {IntervalLiteral.Hour} + date_part('minute', {interval}) * {IntervalLiteral.Minute} "
        + $"+ date_part('microsecond', {interval}))";

    public static string Interval(string months, string days, string microseconds) =>
        $"(to_months(CAST({months} AS INTEGER)) + to_days(CAST({days} AS INTEGER)) + to_microseconds(CAST({microseconds} AS BIGINT)))";

    /// <summary>Divides each part of an interval. What is left of the months goes to the days, and of those to the time.</summary>
    public static Value Divide(Value interval, Value divisor)
    {
        var sql = Let(interval, divisor, (x, n) => Bind([Part(Months(x), n), Part(Days(x), n), Part(Microseconds(x), n)], parts =>
        {
            var spareDays = $"round(({parts[0]} - trunc({parts[0]})) * 30, 6)";
            var spareSeconds = $"round(({parts[1]} - trunc({parts[1]}) + {spareDays} - trunc({spareDays})) * 86400, 6)";
            var days = $"trunc({parts[1]}) + trunc({spareDays}) + trunc({spareSeconds} / 86400)";
            return Interval($"trunc({parts[0]})", days, $"{parts[2]} + ({spareSeconds} % 86400) * 1000000");
        }));
        return new Value(sql, SqlType.Interval);

        static Value Part(string count, Value divisor) => new($"({count} / {divisor})", SqlType.Float8);
    }

    private static Value Plain(Call call, SqlType result) => new($"({call[0]} {call.Name} {call[1]})", result);

    // Periods include their start but not their end, and have their bounds in any order. Where one is null, the other is the start.
    private static Value Overlaps(Call call)
    {
        var bounds = call.Casts.Unify([call[0], End(call[0], call[1]), call[2], End(call[2], call[3])]);
        if (bounds[0].Kind == Kind.Text) throw Errors.Unsupported("OVERLAPS of untyped values", "Cast one to date or timestamp.");
        return Value.Bool(Let(bounds, x =>
        {
            var starts = x.Chunk(2).Select(pair => $"least({pair[0]}, {pair[1]})").ToList();
            var ends =
                x.Chunk(2).Select(pair => $"CASE {pair[0]} > {pair[1]} WHEN true THEN {pair[0]} WHEN false THEN {pair[1]} END").ToList();
            return $"CASE WHEN {starts[0]} > {starts[1]} THEN {starts[0]} < {ends[1]} OR {ends[0]} < {ends[1]} "
                + $"WHEN {starts[1]} > {starts[0]} THEN {starts[1]} < {ends[0]} OR {ends[1]} < {ends[0]} "
                + $"WHEN {ends[0]} IS NOT NULL AND {ends[1]} IS NOT NULL THEN true END";
        }));

        Value End(Value start, Value end) => end.Kind == Kind.Interval ? call.Invoke("+", start, end) : end;
    }

    // Months and days are counted on the zone's clocks, so a day can have 23 hours. The time is then added to the instant.
    private static Value Shift(Value instant, string sign, Value interval, Zone zone)
    {
        if (zone is FixedZone) return new Value(OnClock(instant, interval.Sql, zone), SqlType.TimestampTz);
        var sql = Let(instant, interval, (start, length) =>
        {
            var afterMonths = Step(start, "to_months", Months(length));
            var afterDays = Step(afterMonths, "to_days", Days(length));
            return OnClock(afterDays, $"to_microseconds({Microseconds(length)})", Zone.Utc);
        });
        return new Value(sql, SqlType.TimestampTz);

        string OnClock(Value time, string length, Zone clock) => clock.ToInstant($"({clock.ToLocal(time.Sql)} {sign} {length})");

        // A time that the clocks show twice would not survive the way there and back.
        Value Step(Value time, string unit, string count) => new(
            Let(time, new Value(count, SqlType.Int8), (x, n) => $"CASE WHEN {n} = 0 THEN {x} ELSE {OnClock(x, $"{unit}({n})", zone)} END"),
            SqlType.TimestampTz);
    }
}
