namespace Pipeline.Sql.Postgres;

/// <summary>The spellings of the units of intervals, <c>extract</c> and <c>date_trunc</c>.</summary>
internal static class TimeUnits
{
    public static string Normalize(string unit) => unit.ToLowerInvariant() switch
    {
        "mil" or "mils" or "millennia" or "millenniums" => "millennium",
        "c" or "cent" or "centuries" => "century",
        "dec" or "decs" or "decades" => "decade",
        "y" or "yr" or "yrs" or "years" => "year",
        "qtr" => "quarter",
        "mon" or "mons" or "months" => "month",
        "w" or "weeks" => "week",
        "d" or "days" => "day",
        "h" or "hr" or "hrs" or "hours" => "hour",
        "m" or "min" or "mins" or "minutes" => "minute",
        "s" or "sec" or "secs" or "seconds" => "second",
        "ms" or "msec" or "msecs" or "milliseconds" => "millisecond",
        "us" or "usec" or "usecs" or "microseconds" => "microsecond",
        var other => other,
    };
}
