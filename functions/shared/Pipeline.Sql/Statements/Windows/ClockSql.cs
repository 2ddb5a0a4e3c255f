namespace Pipeline.Sql;

/// <summary>How windows lie that follow the clock and not the events, as SQL. Times are expressions of microseconds since 1970-01-01 UTC.</summary>
internal static class ClockSql
{
    /// <summary>The last multiple of a length, moved by an offset, that is not after a time.</summary>
    public static string Floor(string time, long length, long offset)
    {
        var (step, moved) = (SqlText.Number(length), offset == 0 ? time : $"({time} - {SqlText.Number(offset)})");
        return $"({time} - ({moved} % {step} + {step}) % {step})";
    }

    /// <summary>The start of the tumbling window that holds a time; of cumulating windows, of all that do.</summary>
    public static string Start(WindowCall call, string time) =>
        call.Calendar?.StartSql($"make_timestamp({time})") ?? Floor(time, call.Size, call.Offset);

    /// <summary>The end of the tumbling window that holds a time; of cumulating windows, of the last one that does.</summary>
    public static string End(WindowCall call, string time) =>
        call.Calendar?.EndSql(time) ?? $"({Floor(time, call.Size, call.Offset)} + {SqlText.Number(call.Size)})";

    /// <summary>The start of the step of a cumulating window that a time is in.</summary>
    public static string Step(WindowCall call, string time)
    {
        if (call.HasEvenSteps)
        {
            return Floor(time, call.Slide, call.Offset);
        }

        var (start, step) = (Start(call, time), SqlText.Number(call.Slide));
        return $"({start} + ({time} - {start}) // {step} * {step})";
    }

    /// <summary>The start of the piece of time that an event belongs to. Each window holds all of a piece or nothing.</summary>
    public static string Pane(WindowCall call, string time) => call.Function switch
    {
        _ when call.Parts.Count > 0 => Panes(call.Parts, time),
        WindowCall.Always => "CAST(0 AS BIGINT)",
        "sliding" => time,
        "session" => Floor(time, call.Size, 0),
        "hop" => Floor(time, Gcd(call.Slide, call.Size), call.Offset),
        "cumulate" => Step(call, time),
        _ => Start(call, time),
    };

    /// <summary>Whether a start and an end are those of a window.</summary>
    public static string Holds(WindowCall call, string start, string end)
    {
        var (size, step) = (SqlText.Number(call.Size), SqlText.Number(call.Slide));
        return call.Function switch
        {
            "hop" => $"({end} - {start} = {size} AND {start} = {Floor(start, call.Slide, call.Offset)})",
            "cumulate" => $"({start} = {Start(call, start)} AND ({end} = {End(call, start)} OR ({end} < {End(call, start)} AND ({end} - {start}) % {step} = 0)))",
            _ => $"({start} = {Start(call, start)} AND {end} = {End(call, start)})",
        };
    }

    /// <summary>The pieces into which several windows cut time together: each starts where the last one of theirs does.</summary>
    private static string Panes(IReadOnlyList<WindowCall> parts, string time)
    {
        // What is cut finer anyway need not be cut again.
        var lengths = parts.Select(p => (Length: p.Calendar is not null || (p.Function == "cumulate" && !p.HasEvenSteps) ? 0 : p.Function == "hop" ? Gcd(p.Slide, p.Size) : p.Slide, p.Offset)).ToList();
        var needed = parts.Where((_, i) => lengths[i].Length == 0 || !lengths.Where((other, j) => j != i && other.Length > 0
            && lengths[i].Length % other.Length == 0 && (lengths[i].Offset - other.Offset) % other.Length == 0
            && (other.Length < lengths[i].Length || j < i)).Any()).ToList();
        return needed is [var only] ? Pane(only, time) : $"greatest({string.Join(", ", needed.Select(p => Pane(p, time)))})";
    }

    private static long Gcd(long a, long b) => b == 0 ? a : Gcd(b, a % b);
}
