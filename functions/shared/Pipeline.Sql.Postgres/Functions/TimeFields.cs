using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary><c>extract</c>, whose result is a numeric, and <c>date_part</c>, whose result is a double precision.</summary>
internal static class TimeFields
{
    public static void AddTo(Overloads table)
    {
        table.Add("extract(text, timestamp|timestamptz|date|time|interval)", Extract);
        table.Add("date_part(text, timestamp|timestamptz|date|time|interval)", call => Extract(call).As(SqlType.Float8));
    }

    public static SqlException UnknownUnit(string unit, SqlType type) =>
        Errors.Unsupported($"The unit \"{Errors.Shorten(unit)}\" of the type {type.Name}", "Use one such as year, month, day or hour.");

    private static Value Extract(Call call)
    {
        var unit = TimeUnits.Normalize(call.Constant(0, "epoch"));
        var time = call[1];
        if (unit is "second" or "millisecond") call.Context.Differs("The seconds of a time include their fraction");
        if (unit == "epoch") return Epoch(time, call);
        if (time.Kind == Kind.TimestampTz && unit is "timezone" or "timezone_hour" or "timezone_minute")
        {
            var offset = Let(time, call.Zone.OffsetAt);
            return Whole(unit == "timezone" ? offset : $"{offset} {(unit == "timezone_hour" ? "// 3600" : "// 60 % 60")}");
        }

        if (time.Kind == Kind.TimestampTz) time = call.Casts.To(time, SqlType.Timestamp);
        var hasDate = time.Kind is not (Kind.Time or Kind.Interval);
        return unit switch
        {
            "second" => Scaled($"date_part('microsecond', {time})", 6),
            "millisecond" => Scaled($"date_part('microsecond', {time})", 3),
            "microsecond" or "minute" or "hour" => Whole($"date_part('{unit}', {time})"),
            "day" or "month" or "quarter" when time.Kind != Kind.Time => Whole($"date_part('{unit}', {time})"),
            "dow" or "isodow" or "doy" or "week" when hasDate => Whole($"date_part('{unit}', {time})"),
            "year" or "isoyear" when hasDate => Whole(Finite(time, x => WithoutYearZero($"date_part('{unit}', {x})"))),
            "decade" when hasDate => Whole(Finite(time, x => $"floor(year({x}) / 10)")),
            "century" or "millennium" when hasDate => Whole(Finite(time, x => $"date_part('{unit}', {x})")),
            "year" or "decade" or "century" or "millennium" when time.Kind == Kind.Interval => Whole($"date_part('{unit}', {time})"),
            _ => throw UnknownUnit(unit, call[1].Type),
        };
    }

    private static string WithoutYearZero(string year) => $"{year} - CAST({year} <= 0 AS INTEGER)";

    // PostgreSQL gives infinity, which a DECIMAL cannot hold.
    private static string Finite(Value time, Func<Value, string> field) => Let(time, x =>
        Errors.FailIf($"isinf({x})", "The year or epoch of an infinite time is not supported. Filter with isfinite().", field(x)));

    private static Value Epoch(Value time, Call call)
    {
        // In an interval, a year has 365.25 days, and DuckDB's has 360.
        const long YearExcess = 21 * IntervalLiteral.Day / 4;
        return time.Kind switch
        {
            Kind.Interval => Scaled(Let(time, x => $"(epoch_us({x}) + date_part('year', {x}) * {YearExcess})"), 6),
            Kind.Time => Scaled($"epoch_us({time})", 6),
            Kind.Date when call.Name == "extract" => Whole(Finite(time, x => $"epoch({x})")),
            _ => Scaled(Finite(time, x => $"epoch_us({x})"), 6),
        };
    }

    private static Value Whole(string number) => Value.Cast(number, SqlType.Decimal(15, 0));

    private static Value Scaled(string number, int scale) =>
        Value.Cast($"CAST({number} AS DECIMAL(19,0)) * {Numerics.PowerOfTen(-scale)}", SqlType.Decimal(19, scale));
}
