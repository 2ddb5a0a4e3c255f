namespace Pipeline.Sql;

/// <summary>
/// What a window is over stored events, as SQL in which <see cref="Time"/> stands for the time of an event. Windows lie as those of a stream do; but every
/// event is there, so that none is late.
/// </summary>
/// <param name="Start">The expression for the window's start.</param>
/// <param name="End">The expression for its end.</param>
/// <param name="Condition">Which of the joined <paramref name="Windows"/> hold an event.</param>
/// <param name="Windows">What the events are joined with, so that each is there once for every window that holds it; null where there is one.</param>
internal sealed record StoredWindow(string Start, string End, string Condition, string? Windows = null)
{
    /// <summary>Whether the end is more than a function of the start, so that events are grouped by it, too.</summary>
    public bool HasOwnEnd { get; init; }

    /// <summary>The time of an event.</summary>
    public const string Time = SplitNames.Prefix + "t";

    /// <summary>Rows with the columns <see cref="SplitNames.Key"/> and <see cref="Time"/>: what <see cref="Windows"/> are made of where the events decide how they lie.</summary>
    public const string Times = SplitNames.Prefix + "times";

    private const string Alias = SplitNames.Prefix + "windows";
    private const string Number = SplitNames.Prefix + "number";
    private const string Bucket = SplitNames.Prefix + "bucket";
    private const string First = SplitNames.Prefix + "first";
    private const string Last = SplitNames.Prefix + "last";
    private const string Begins = SplitNames.Prefix + "begins";
    private const string Ends = SplitNames.Prefix + "ends";

    /// <summary>Writes a window.</summary>
    /// <param name="call">The call in GROUP BY.</param>
    /// <param name="keys">How many expressions stand beside it there.</param>
    public static StoredWindow Of(WindowCall call, int keys)
    {
        var (names, size) = (Enumerable.Range(0, keys).Select(SplitNames.Key).ToList(), Length(call.Size));
        return call.Function switch
        {
            "tumble" => Tumbling(call),
            "hop" => Hopping(call, NumberOf(0)) with { Windows = Numbered(Count(call)) },
            "cumulate" => Cumulating(call, NumberOf(0)) with { Windows = Numbered(Count(call)) },
            WindowCall.Several => Several(call.Parts),
            "sliding" => Sliding(names, size),
            _ => Session(names, size),
        };
    }

    /// <summary>How many windows hold an event, at most.</summary>
    private static long Count(WindowCall call) => call.Function == "tumble" ? 1 : (call.Longest + call.Slide - 1) / call.Slide;

    private static StoredWindow Tumbling(WindowCall call)
    {
        var start = call.Calendar is { } calendar ? $"make_timestamp({calendar.StartSql(Time)})" : LastStart(call);
        var end = call.Calendar is { } months ? $"make_timestamp({months.EndSql($"epoch_us({start})")})" : $"{start} + {Length(call.Size)}";
        return new StoredWindow(start, end, $"{Time} IS NOT NULL");
    }

    private static StoredWindow Hopping(WindowCall call, string number)
    {
        var start = $"{LastStart(call)} - to_microseconds({number} * {SqlText.Number(call.Slide)})";
        return new StoredWindow(start, $"{start} + {Length(call.Size)}", $"{Time} < {start} + {Length(call.Size)}");
    }

    /// <summary>One ends with the step that the event is in, and one with each that follows.</summary>
    private static StoredWindow Cumulating(WindowCall call, string number)
    {
        var (time, step) = ($"epoch_us({Time})", SqlText.Number(call.Slide));
        var (begin, last) = ($"({ClockSql.Step(call, time)} + {number} * {step})", ClockSql.End(call, time));
        return new StoredWindow($"make_timestamp({ClockSql.Start(call, time)})", $"make_timestamp(least({begin} + {step}, {last}))", $"{begin} < {last}") { HasOwnEnd = true };
    }

    /// <summary>The windows are numbered through. One that two calls name is there once.</summary>
    private static StoredWindow Several(IReadOnlyList<WindowCall> calls)
    {
        var (starts, ends, conditions, first) = ("", "", "", 0L);
        foreach (var (i, call) in calls.Index())
        {
            var number = NumberOf(first);
            var one = call.Function switch { "tumble" => Tumbling(call), "hop" => Hopping(call, number), _ => Cumulating(call, number) };
            first += Count(call);
            var isMine = $" WHEN {Alias}.{Number} < {SqlText.Number(first)} THEN ";
            var others = calls.Take(i).Where(call.MayShareWith).Select(other => $" AND NOT {ClockSql.Holds(other, $"epoch_us({one.Start})", $"epoch_us({one.End})")}");
            starts += isMine + one.Start;
            ends += isMine + one.End;
            conditions += $"{isMine}{one.Condition}{string.Concat(others)}";
        }

        return new StoredWindow($"CASE{starts} END", $"CASE{ends} END", $"CASE{conditions} END", Numbered(first)) { HasOwnEnd = true };
    }

    private static string Numbered(long count) => $"range({SqlText.Number(count)}) AS {Alias}({Number})";

    private static string NumberOf(long first) => first == 0 ? $"{Alias}.{Number}" : $"({Alias}.{Number} - {SqlText.Number(first)})";

    /// <summary>One ends at each event and one where it leaves. Buckets as long as a window let events find theirs without looking at all of their key.</summary>
    private static StoredWindow Sliding(List<string> keys, string size)
    {
        var starts = $"SELECT {List(keys)}unnest([{Time} - {size}, {Time}]) AS {First} FROM {Times}";
        var windows = $"SELECT DISTINCT {List(keys)}{First}, unnest([{BucketOf(First, size)}, {BucketOf(First, size)} + {size}]) AS {Bucket} FROM ({starts})";
        var start = $"{Alias}.{First}";
        return new StoredWindow(start, $"{start} + {size}", $"{BucketOf(Time, size)} = {Alias}.{Bucket} AND {Time} > {start} AND {Time} <= {start} + {size}{Same(keys)}", $"({windows}) AS {Alias}");
    }

    /// <summary>
    /// Events of a bucket as long as the gap are in one session. A session begins where no event of the buckets before is within the gap, and ends where none
    /// of those after is.
    /// </summary>
    private static StoredWindow Session(List<string> keys, string gap)
    {
        var order = $"({(keys.Count == 0 ? "" : $"PARTITION BY {string.Join(", ", keys)} ")}ORDER BY {Bucket}";
        var buckets = $"SELECT {List(keys)}{BucketOf(Time, gap)} AS {Bucket}, min({Time}) AS {First}, max({Time}) AS {Last} FROM {Times} GROUP BY ALL";
        var marked = $"SELECT *, coalesce(lag({Last}) OVER {order}) + {gap} < {First}, true) AS {Begins}, "
            + $"coalesce(lead({First}) OVER {order}) > {Last} + {gap}, true) AS {Ends} FROM ({buckets})";
        var sessions = $"SELECT {List(keys)}{Bucket}, max(CASE WHEN {Begins} THEN {First} END) OVER {order} ROWS UNBOUNDED PRECEDING) AS {First}, "
            + $"min(CASE WHEN {Ends} THEN {Last} END) OVER {order} ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) + {gap} AS {Last} FROM ({marked})";
        return new StoredWindow($"{Alias}.{First}", $"{Alias}.{Last}", $"{BucketOf(Time, gap)} = {Alias}.{Bucket}{Same(keys)}", $"({sessions}) AS {Alias}") { HasOwnEnd = true };
    }

    private static string BucketOf(string time, string length) => $"time_bucket({length}, {time})";

    private static string LastStart(WindowCall call) => $"time_bucket({Length(call.Slide)}, {Time}, make_timestamp({SqlText.Number(call.Offset)}))";

    private static string Length(long microseconds) => $"to_microseconds({SqlText.Number(microseconds)})";

    private static string List(IEnumerable<string> keys) => string.Concat(keys.Select(k => $"{k}, "));

    private static string Same(IEnumerable<string> keys) => string.Concat(keys.Select(k => $" AND {k} IS NOT DISTINCT FROM {Alias}.{k}"));
}
