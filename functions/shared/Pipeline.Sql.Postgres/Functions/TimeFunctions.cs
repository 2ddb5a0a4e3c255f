using System.Globalization;
using static Pipeline.Sql.Postgres.Lambdas;
using static Pipeline.Sql.Postgres.TimeOperators;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// Functions that make, convert and truncate times. A date becomes a timestamp with time zone before it becomes one without.
/// </summary>
internal static class TimeFunctions
{
    private static readonly Value s_now = new("now()", SqlType.TimestampTz);

    public static void AddTo(Overloads table)
    {
        table.Add("now transaction_timestamp statement_timestamp()", _ => s_now);
        table.Add("current_timestamp(int4?)", Now);
        table.Add("localtimestamp(int4?)", call => call.Casts.To(Now(call), SqlType.Timestamp));
        table.Add("localtime(int4?)", call => call.Casts.To(Now(call), SqlType.Time));
        table.Add("current_date()", call => call.Casts.To(s_now, SqlType.Date));
        table.Add("timezone(text|interval, timestamptz)", call => new Value(ZoneOf(call, 0).ToLocal(call[1].Sql), SqlType.Timestamp));
        table.Add("timezone(text|interval, timestamp)", call => new Value(ZoneOf(call, 0).ToInstant(call[1].Sql), SqlType.TimestampTz));
        table.Add("date_trunc(text, timestamptz, text?)", TruncateInstant);
        table.Add("date_trunc(text, timestamp)", call => new Value(Truncate(call, call[1]), SqlType.Timestamp));
        table.Add("date_trunc(text, interval)", TruncateInterval);
        table.Add("date_bin(interval, timestamptz, timestamptz)", Bin);
        table.Add("date_bin(interval, timestamp, timestamp)", Bin);
        table.Add("age(timestamptz, timestamptz?)", Age, Traits.Differs);
        table.Add("age(timestamp, timestamp?)", Age);
        table.Add("to_timestamp(float8)", SqlType.TimestampTz,
            "CAST(TIMESTAMP '2000-01-01' + to_microseconds(CAST(($1 - 946684800) * 1e6 AS BIGINT)) AS TIMESTAMPTZ)");
        table.Add("make_date(int4, int4, int4)", call => new Value(MakeDate(call), SqlType.Date));
        table.Add("make_time(int4, int4, float8)", call => new Value(MakeTime(call, 0), SqlType.Time));
        table.Add("make_timestamp(int4, int4, int4, int4, int4, float8)", MakeTimestamp);
        table.Add("make_timestamptz(int4, int4, int4, int4, int4, float8)", call =>
            call.Casts.To(MakeTimestamp(call), SqlType.TimestampTz));
        table.Add("make_interval(int4, int4, int4, int4, int4, int4, float8)", SqlType.Interval,
            Interval("$1 * 12 + $2", "$3 * 7 + $4",
                $"(CAST($5 AS BIGINT) * 60 + $6) * {IntervalLiteral.Minute} + CAST($7 * 1e6 AS BIGINT)"));
        table.Add("justify_hours justify_days justify_interval(interval)", Justify);
        table.Same("isfinite(timestamptz|timestamp|date|float8)", SqlType.Bool);
        table.Add("generate_series(timestamptz, timestamptz, interval)", SeriesOfInstants, Traits.ReturnsSet);
        table.Add("generate_series(timestamp, timestamp, interval)", call => Series(call[0], call[1], call[2]), Traits.ReturnsSet);
    }

    private static Value Now(Call call) => call.Count == 0 ? s_now
        : DeclaredTypes.RoundTimestamp(s_now, (int)Math.Clamp(long.Parse(call.Constant(0, "6"), CultureInfo.InvariantCulture), 0, 6));

    private static Zone ZoneOf(Call call, int index)
    {
        if (call[index].Kind == Kind.Interval)
        {
            return IntervalLiteral.Parse(call.Constant(index, "0")) is { Months: 0, Days: 0 } offset
                ? new FixedZone(offset.Microseconds / IntervalLiteral.Second)
                    : throw Errors.Invalid("A time zone cannot have months or days.");
        }

        if (!call[index].IsConstant)
        {
            return new NamedZone(Let(call[index], name => Errors.FailIf($"{name} <> 'UTC' AND NOT contains({name}, '/')",
                "A computed time zone that is an offset or abbreviation is not supported. Use a name such as Europe/Paris.", name.Sql)));
        }

        var zone = Zone.Parse(call.Constant(index, "UTC"));
        if (zone is FixedZone { Offset: not 0 })
            call.Context.Differs("A zone such as UTC+3 lies west of UTC, and one such as CET is fixed");
        return zone;
    }

    private static string Unit(Call call) => TimeUnits.Normalize(call.Constant(0, "day"));

    private static string Truncate(Call call, Value time)
    {
        var unit = Unit(call);
        if (unit is "microsecond" or "millisecond" or "second" or "minute" or "hour" or "day" or "week" or "month" or "quarter" or "year")
            return $"date_trunc('{unit}', {time})";
        call.Differs();
        // The first century starts with the year 1.
        var (years, first) = unit switch
        {
            "decade" => (10, 0),
            "century" => (100, 1),
            "millennium" => (1_000, 1),
            _ => throw TimeFields.UnknownUnit(unit, time.Type),
        };
        return Let(time, x =>
        {
            var year = $"CAST(floor((year({x}) - {first}) / {years}) AS INTEGER) * {years} + {first}";
            return $"coalesce(CAST(make_date({year}, 1, 1) AS TIMESTAMP), {x})";
        });
    }

    // Within a day, the instant keeps its offset, which matters in the hour that the clocks repeat.
    private static Value TruncateInstant(Call call)
    {
        var zone = call.Count == 3 ? ZoneOf(call, 2) : call.Zone;
        var keepsOffset = zone is NamedZone && Unit(call) is "microsecond" or "millisecond" or "second" or "minute" or "hour";
        var sql = !keepsOffset ? zone.ToInstant(Truncate(call, Local(call[1]))) : Let(call[1], x =>
            $"CAST({Truncate(call, Local(x))} - to_seconds(coalesce({zone.OffsetAt(x)}, 0)) AS TIMESTAMPTZ)");
        return new Value(sql, SqlType.TimestampTz);

        Value Local(Value instant) => new(zone.ToLocal(instant.Sql), SqlType.Timestamp);
    }

    private static Value TruncateInterval(Call call) =>
        Unit(call) is "millisecond" or "second" or "minute" or "hour" or "day" or "month" or "year"
        ? new Value($"date_trunc('{Unit(call)}', {call[1]})", SqlType.Interval)
            : throw TimeFields.UnknownUnit(Unit(call), SqlType.Interval);

    private static Value Bin(Call call) => Value.Cast(Let(call.Arguments, x =>
    {
        var stride = $"epoch_us({x[0]})";
        var excess = $"((epoch_us({x[1]}) - epoch_us({x[2]})) % {stride} + {stride}) % {stride}";
        return Errors.FailIf($"{Months(x[0])} <> 0 OR {stride} <= 0", "date_bin() needs a positive interval without months or years.",
            $"CAST({x[1]} AS TIMESTAMP) - to_microseconds(CASE WHEN isinf({x[1]}) THEN 0 ELSE {excess} END)");
    }), call[1].Kind == Kind.Timestamp ? SqlType.Timestamp : SqlType.TimestampTz);

    private static Value Age(Call call)
    {
        var times = call.Count == 2 ? call.Arguments : [call.Casts.To(s_now, SqlType.Date), call[0]];
        return new Value($"age({string.Join(", ", times.Select(time => call.Casts.To(time, SqlType.Timestamp)))})", SqlType.Interval);
    }

    // There is no year 0: -1 is the year before 1.
    private static string MakeDate(Call call)
    {
        var year = Let(call[0], x => $"CASE WHEN {x} = 0 THEN error('There is no year 0.') WHEN {x} < 0 THEN {x} + 1 ELSE {x} END");
        return $"make_date({year}, {call[1]}, {call[2]})";
    }

    private static string MakeTime(Call call, int first) => $"make_time({string.Join(", ", call.Arguments.Skip(first))})";

    private static Value MakeTimestamp(Call call) => new($"({MakeDate(call)} + {MakeTime(call, 3)})", SqlType.Timestamp);

    private static Value Justify(Call call) => new(Let(call[0], x =>
    {
        const long Day = IntervalLiteral.Day;
        var days = $"({Months(x)} * 30 + {Days(x)})";
        var time = $"({Days(x)} * {Day} + {Microseconds(x)})";
        return call.Name switch
        {
            "justify_hours" => Interval(Months(x), $"{time} // {Day}", $"{time} % {Day}"),
            "justify_days" => Interval($"{days} // 30", $"{days} % 30", Microseconds(x)),
            _ => Interval($"epoch_us({x}) // {30 * Day}", $"epoch_us({x}) // {Day} % 30", $"epoch_us({x}) % {Day}"),
        };
    }), SqlType.Interval);

    private static Value Series(Value first, Value last, Value step)
    {
        var nonZero = Let(step, x => Errors.FailIf($"epoch_us({x}) = 0", "step size cannot equal zero", x.Sql));
        return new Value($"generate_series({first}, {last}, {nonZero})", SqlType.ArrayOf(SqlType.Timestamp));
    }

    // Steps of days or months follow the zone's clocks, and shorter ones do not.
    private static Value SeriesOfInstants(Call call)
    {
        var zone = call.Zone is FixedZone ? call.Zone : IntervalLiteral.Parse(call.Constant(2, "1 day")) switch
        {
            { Months: 0, Days: 0 } => Zone.Utc,
            { Microseconds: 0 } => call.Zone,
            _ => throw Errors.Unsupported("generate_series() with a step of both days and hours in this time zone", "Use timestamps."),
        };
        var series = Series(Local(call[0]), Local(call[1]), call[2]);
        return Map(series, time => new Value(zone is FixedZone ? zone.ToInstant(time.Sql) : Existing(time), SqlType.TimestampTz));

        Value Local(Value instant) => new(zone.ToLocal(instant.Sql), SqlType.Timestamp);

        // PostgreSQL would continue the series an hour later.
        string Existing(Value time) => Errors.FailIf($"{zone.ToLocal(zone.ToInstant(time.Sql))} <> {time}",
            "generate_series() over a time that the clocks skip is not supported. Use timestamps without time zone.",
                zone.ToInstant(time.Sql));
    }
}
