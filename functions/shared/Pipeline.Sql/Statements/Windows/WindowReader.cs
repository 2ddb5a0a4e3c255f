using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Finds the window of a query on its tree, and holds it to what a window may be.</summary>
/// <param name="binder">Knows intervals and time zones.</param>
/// <param name="sql">The query.</param>
/// <param name="stream">The table of a stream's events; null for stored ones, which any time may group.</param>
/// <param name="timeColumn">The column that makes the watermark, or an example of one.</param>
internal sealed class WindowReader(QueryBinder binder, string sql, TableSchema? stream, string timeColumn)
{
    /// <summary>The longest window: its state is held in memory.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(31);

    private const int MostOverlapping = 2000;

    private const string EnqueuedTime = "enqueued_time";

    /// <summary>The window in GROUP BY with its place there; null if the query has none. Of several in GROUPING SETS, the first is left there for all.</summary>
    /// <exception cref="SqlException">There are several at once, one stands elsewhere, or its arguments do not fit.</exception>
    public async Task<(WindowCall Call, JsonObject Node, int Index)?> FindAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var groups = query.Objects("group_expressions").ToList();
        var calls = query.Everything().Where(IsCall).ToList();
        foreach (var call in calls.Where(c => !groups.Contains(c)))
        {
            var name = call.Text("function_name").ToLowerInvariant();
            throw Fault($"{name}(…) is only allowed as a GROUP BY item of its own. Use GROUP BY …, {WindowCall.Example(name, timeColumn)}; "
                + "elsewhere use window_start and window_end", call);
        }

        if (calls.Count == 0)
        {
            return null;
        }

        var sets = (query["group_sets"] as JsonArray ?? []).Select(s => s!.AsArray().Select(i => i!.GetValue<int>()).ToList()).ToList();
        var indexes = calls.ConvertAll(groups.IndexOf);
        if (sets.Exists(s => !s.Exists(indexes.Contains)))
        {
            throw Fault("The window must be in every grouping set: put it before ROLLUP, CUBE or GROUPING SETS, not inside", calls[0]);
        }

        var windows = new List<WindowCall>();
        foreach (var call in calls)
        {
            windows.Add(await ReadAsync(call, cancellationToken));
        }

        if (windows is [var only])
        {
            return (only, calls[0], indexes[0]);
        }

        CheckSeveral(calls, windows, indexes, sets);
        var times = stream is null ? await binder.Parser.PrintExpressionsAsync([.. calls.Select(c => c.Objects("children").First())], cancellationToken) : windows.ConvertAll(w => w.TimeColumn);
        if (times.Index().FirstOrDefault(t => t.Item != times[0]) is { Item: not null } other)
        {
            throw Fault("Windows in GROUPING SETS must use the same time column", calls[other.Index]);
        }

        KeepFirst(query, indexes);
        var several = new WindowCall(WindowCall.Several, windows[0].TimeColumn, windows.Max(w => w.Longest), windows.Min(w => w.Slide), 0) { Parts = windows };
        return (several, calls[0], query.Objects("group_expressions").ToList().IndexOf(calls[0]));
    }

    /// <summary>Several windows stand each in grouping sets of their own, beside the same columns.</summary>
    private void CheckSeveral(List<JsonObject> calls, List<WindowCall> windows, List<int> indexes, List<List<int>> sets)
    {
        if (windows.FindIndex(w => w.Slide == 0) is var free and >= 0)
        {
            throw Fault($"GROUP BY has {calls.Count} windows, but {windows[free].Function} cannot be combined. "
                + $"{(stream is null ? "Write a SELECT" : "Create a stream")} for each", calls[Math.Max(1, free)]);
        }

        if (sets.Exists(s => s.Count(indexes.Contains) > 1))
        {
            throw Fault($"GROUP BY has {calls.Count} windows in one grouping set. To get the rows of each, "
                + $"use GROUPING SETS ({string.Join(", ", windows.Select(w => WindowCall.Example(w.Function, w.TimeColumn)))})", calls[1]);
        }

        var beside = indexes.ConvertAll(index => string.Join('|', sets.Where(s => s.Contains(index)).Select(s => string.Join(',', s.Where(i => i != index).Order())).Order(StringComparer.Ordinal)));
        if (beside.FindIndex(b => b != beside[0]) is var other and >= 0)
        {
            throw Fault("Windows in GROUPING SETS must share the same grouping keys. "
                + "Use GROUP BY …, GROUPING SETS (…) with only the windows in it", calls[other]);
        }
    }

    /// <summary>Lets the first of several windows stand for all.</summary>
    private static void KeepFirst(JsonObject query, List<int> indexes)
    {
        var others = indexes.Skip(1).ToList();
        var groups = query["group_expressions"]!.AsArray();
        foreach (var index in others.OrderDescending())
        {
            groups.RemoveAt(index);
        }

        var sets = query["group_sets"]!.AsArray().Select(s => s!.AsArray().Select(i => i!.GetValue<int>()).ToList()).Where(s => !s.Exists(others.Contains));
        query["group_sets"] = new JsonArray([.. sets.Select(s => new JsonArray([.. s.Select(i => (JsonNode)(i - others.Count(o => o < i)))]))]);
    }

    /// <summary>Whether an expression is a window.</summary>
    public static bool IsCall(JsonObject node) => node.IsExpression("FUNCTION") && WindowCall.Functions.ContainsKey(node.Text("function_name"));

    private async Task<WindowCall> ReadAsync(JsonObject call, CancellationToken cancellationToken)
    {
        var function = call.Text("function_name").ToLowerInvariant();
        var arguments = call.Objects("children").ToList();
        var lengths = WindowCall.Functions[function];
        var mostArguments = function is "tumble" or "hop" or "cumulate" ? lengths + 2 : lengths + 1;
        if (arguments.Count < lengths + 1 || arguments.Count > mostArguments)
        {
            throw Fault($"{function} takes a time column and {(lengths == 1 ? "a size" : function == "hop" ? "the slide and the size" : "the step and the maximum size")}"
                + $"{(mostArguments > lengths + 1 ? ", and optionally an offset" : "")}, as in {WindowCall.Example(function, timeColumn)}", call);
        }

        var time = Time(function, arguments[0]);
        var calendar = function is "tumble" or "cumulate" ? await CalendarAsync(function, arguments[lengths], arguments.ElementAtOrDefault(lengths + 1), cancellationToken) : null;
        if (function == "tumble" && calendar is { } days)
        {
            return new WindowCall(function, time, days.Length, days.Length, 0) { Calendar = days.Calendar };
        }

        var size = calendar?.Length ?? await LengthAsync(function, function == "session" ? "gap" : "size", arguments[lengths], mayBeZero: false, cancellationToken);
        if (function is "sliding" or "session")
        {
            return new WindowCall(function, time, size, 0, 0);
        }

        var slide = lengths == 2 ? await LengthAsync(function, function == "hop" ? "slide" : "step", arguments[1], mayBeZero: false, cancellationToken) : size;
        if (slide > size)
        {
            throw Fault(function == "hop"
                ? $"hop: windows of {Text(size)} that start every {Text(slide)} would skip events. The slide comes first and must not exceed the size, as in {WindowCall.Example("hop", time)}"
                : $"cumulate: windows cannot grow by {Text(slide)} up to {Text(size)}. "
                    + $"The step comes first and must not exceed the size, as in {WindowCall.Example("cumulate", time)}", call);
        }

        if (size / slide > MostOverlapping)
        {
            throw Fault($"{function}: an event would be in {size / slide:N0} windows; at most {MostOverlapping:N0} may overlap. Increase the {(function == "hop" ? $"slide, or use sliding({time}, …)" : "step")}", call);
        }

        if (calendar is { } cut)
        {
            return new WindowCall(function, time, size, slide, 0) { Calendar = cut.Calendar };
        }

        var offset = arguments.Count > lengths + 1 ? await LengthAsync(function, "offset", arguments[lengths + 1], mayBeZero: true, cancellationToken) : 0;
        return new WindowCall(function, time, size, slide, (offset + WindowCall.Origin) % (function == "cumulate" ? size : slide));
    }

    /// <summary>The calendar of windows of a month, or of days in a time zone; null for other windows.</summary>
    private async Task<(WindowCalendar Calendar, long Length)?> CalendarAsync(string function, JsonObject length, JsonObject? zone, CancellationToken cancellationToken)
    {
        const long Day = 86_400_000_000;
        var texts = await binder.Parser.PrintExpressionsAsync(zone is null ? [length] : [length, zone], cancellationToken);
        var (interval, months) = await binder.IntervalAsync(texts[0], cancellationToken);
        var name = texts.Count > 1 && (await binder.IntervalAsync(texts[1], cancellationToken)).Microseconds is null ? texts[1] : null;
        if (interval is not { } size || (months == 0 && name is null))
        {
            return null;
        }

        if (zone is not null && name is null)
        {
            var example = function == "tumble" ? $"tumble({timeColumn}, '1 month', 'Europe/Berlin')" : $"cumulate({timeColumn}, '1 day', '1 month', 'Europe/Berlin')";
            throw Fault($"{function}: windows of {texts[0]} are aligned to the month and take no offset. "
                + $"A time zone may follow, as in {example}", zone);
        }

        if (months > 1 || (months == 1 && size != 30 * Day) || size % Day != 0 || size <= 0 || size > Longest.Ticks / TimeSpan.TicksPerMicrosecond)
        {
            throw Fault($"{function}: the size {texts[0]} must be one month, or whole days up to {Longest.Days}", length);
        }

        return await binder.WindowStartsAsync(texts[0], name ?? "'UTC'", cancellationToken) is { } starts
            ? (new WindowCalendar(texts[0], name ?? "'UTC'", starts), size)
            : throw Fault($"{function}: {name} is neither an offset such as '1 hour' nor a time zone such as 'Europe/Berlin'", zone!);
    }

    private string Time(string function, JsonObject argument)
    {
        if (stream is null)
        {
            return timeColumn;
        }

        var name = argument.IsExpression("COLUMN_REF") ? argument.Texts("column_names")[^1]
            : throw Fault($"{function} takes a time column of the stream, not an expression. Use {WindowCall.Example(function, timeColumn)}", argument);
        if (Same(name, timeColumn) || Same(name, EnqueuedTime))
        {
            return Same(name, timeColumn) ? timeColumn : EnqueuedTime;
        }

        var column = stream.Columns.FirstOrDefault(c => Same(c.Name, name));
        var advice = Same(timeColumn, EnqueuedTime) ? $"{EnqueuedTime}, or set \"eventTime\" to a TIMESTAMP column" : $"{timeColumn} (\"eventTime\") or {EnqueuedTime}";
        throw column is null
            ? new SqlException(SqlErrorKind.Binding, $"{function}: the stream has no column {name}. Use {advice}.{NearestName.Hint(name, stream.Columns.Select(c => c.Name))}", SqlPosition.Of(argument, sql))
            : column.Type != "TIMESTAMP"
                ? Fault($"{function}: column {column.Name} is {column.Type}, but a window needs a TIMESTAMP. Use {advice}", argument)
                : Fault($"{function}: a window must use the column that drives the watermark. Use {advice}; "
                    + $"or make {column.Name} the stream's \"eventTime\"", argument);
    }

    private async Task<long> LengthAsync(string function, string what, JsonObject argument, bool mayBeZero, CancellationToken cancellationToken)
    {
        const string Advice = "Write it as '10 seconds', '1 minute' or INTERVAL 1 HOUR";
        if (argument.Everything().Any(n => n.IsExpression("COLUMN_REF") || n.IsExpression("SUBQUERY") || n.IsExpression("STAR") || n.IsExpression("WINDOW") || AggregateCall.Is(n)))
        {
            throw Fault($"{function}: the {what} must be a constant. {Advice}", argument);
        }

        var expression = (await binder.Parser.PrintExpressionsAsync([argument], cancellationToken))[0];
        var (length, months) = await binder.IntervalAsync(expression, cancellationToken);
        if (length is not { } value)
        {
            throw Fault($"{function}: {expression} is not a duration. {Advice}", argument);
        }

        if (months != 0)
        {
            throw Fault($"{function}: months and years differ in length, so the {what} cannot be {expression}. Specify it in days; "
                + "tumble accepts '1 month'", argument);
        }

        var most = Longest.Ticks / TimeSpan.TicksPerMicrosecond;
        return value < 0 || (value == 0 && !mayBeZero) ? throw Fault($"{function}: the {what} must be greater than 0. {Advice}", argument)
            : value > most ? throw Fault($"{function}: the {what} {Text(value)} exceeds the maximum window size of {Longest.Days} days", argument)
            : value;
    }

    private static string Text(long microseconds)
    {
        (long Unit, string Name)[] units = [(86_400_000_000, "days"), (3_600_000_000, "hours"), (60_000_000, "minutes"), (1_000_000, "seconds"), (1_000, "milliseconds"), (1, "microseconds")];
        var (unit, name) = units.First(u => microseconds % u.Unit == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{microseconds / unit} {(microseconds == unit ? name[..^1] : name)}");
    }

    private SqlException Fault(string message, JsonObject node) => new(SqlErrorKind.Forbidden, message + ".", SqlPosition.Of(node, sql));

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
