namespace Pipeline.Sql;

/// <summary>A window over time in GROUP BY. Lengths are in microseconds.</summary>
/// <param name="Function"><c>tumble</c>, <c>hop</c>, <c>cumulate</c>, <c>sliding</c> or <c>session</c>; <see cref="Several"/> for more than one.</param>
/// <param name="TimeColumn">The column of the stream whose times it groups.</param>
/// <param name="Size">The window's length; of cumulating windows, that of the longest; of a session, the gap that ends it.</param>
/// <param name="Slide">The distance between windows: of tumble its size, of cumulate the step by which they grow, of sliding and session 0.</param>
/// <param name="Offset">How far starts are moved from the epoch; 0 to the distance between starts.</param>
internal sealed record WindowCall(string Function, string TimeColumn, long Size, long Slide, long Offset)
{
    /// <summary>A Monday, from which DuckDB's time_bucket counts windows, too: 2000-01-03.</summary>
    public const long Origin = 10_959 * 86_400_000_000;

    /// <summary>What cuts windows whose lengths differ; null where all are as long.</summary>
    public WindowCalendar? Calendar { get; init; }

    /// <summary>The windows of <see cref="Several"/>.</summary>
    public IReadOnlyList<WindowCall> Parts { get; init; } = [];

    /// <summary>Whether cumulating windows grow by whole steps up to their size.</summary>
    public bool HasEvenSteps => Calendar is null && Size % Slide == 0;

    /// <summary>A string that is equal for calls with the same windows.</summary>
    public string Signature => string.Join(
        ' ', Parts.DefaultIfEmpty(this).Select(w => (w.Function, w.Size, w.Slide, w.Offset, w.Calendar?.Zone, w.Calendar?.Step)));

    /// <summary>The length of the longest window.</summary>
    public long Longest => Calendar?.Longest ?? Size;

    /// <summary>Whether a window may have the start and the end of another one's.</summary>
    public bool MayShareWith(WindowCall other) =>
        Size == other.Size || Calendar is not null || other.Calendar is not null || Function == "cumulate" || other.Function == "cumulate";

    /// <summary>Whether each of its windows holds all of a window of another call, or nothing.</summary>
    public bool IsMadeOf(WindowCall inner)
    {
        if (Parts.Count > 0) return Parts.All(part => part.IsMadeOf(inner));
        if (inner.Function != "tumble" || Slide == 0) return false;
        var hasWholeSteps = inner.Calendar is null && Slide % inner.Size == 0;
        // Earlier, some clocks were off by odd minutes.
        return Calendar is null ? hasWholeSteps && Size % inner.Size == 0 && IsStart(Offset)
            : (Function == "tumble" || hasWholeSteps) && Calendar.Starts.Where(start => start >= Origin && start <= (inner.Calendar ?? Calendar).Starts[^1]).All(IsStart);

        bool IsStart(long time) => inner.Calendar is { } calendar ? calendar.StartOf(time) == time : (time - inner.Offset) % inner.Size == 0;
    }

    /// <summary>The function that stands for none: totals over all events.</summary>
    public const string Always = "always";

    /// <summary>The function that stands for several windows in GROUPING SETS.</summary>
    public const string Several = "several";

    /// <summary>The functions by the number of lengths that they take.</summary>
    public static readonly IReadOnlyDictionary<string, int> Functions =
        new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["tumble"] = 1, ["hop"] = 2, ["cumulate"] = 2, ["sliding"] = 1, ["session"] = 1 };

    /// <summary>How a call looks, for messages.</summary>
    public static string Example(string function, string time) => function switch
    {
        "tumble" => $"tumble({time}, '1 minute')",
        "hop" => $"hop({time}, '10 seconds', '1 minute')",
        "cumulate" => $"cumulate({time}, '10 minutes', '1 day')",
        "sliding" => $"sliding({time}, '1 minute')",
        _ => $"session({time}, '5 minutes')",
    };
}
