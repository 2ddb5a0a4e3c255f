using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// The SQL by which states of panes become states of windows. Everywhere a state's column <c>pane</c> is the start of its pane; a <c>due</c> row
/// carries the start <see cref="Start"/> and the end <see cref="End"/> of a window that it belongs to, in microseconds.
/// </summary>
/// <param name="plan">The query's windowed part.</param>
/// <param name="window">Its window.</param>
internal sealed class WindowSql(WindowedPlan plan, StreamWindow window)
{
    public const string State = SplitNames.Prefix + "state";
    public const string Source = SplitNames.Prefix + "source";
    public const string Batch = SplitNames.Prefix + "batch";
    public const string Revision = SplitNames.Prefix + "revision";

    /// <summary>Windows that were complete at this watermark do not hold the row; the least number where all do.</summary>
    public const string Horizon = SplitNames.Prefix + "horizon";

    /// <summary>The <see cref="Horizon"/> of a row that all its windows hold.</summary>
    public const string NoHorizon = "CAST('-9223372036854775808' AS BIGINT)";

    public const string Start = SplitNames.Prefix + "ws";
    public const string End = SplitNames.Prefix + "we";

    // Between which watermarks windows are due, and between which starts hopping ones.
    private const string Former = StatementValues.First;
    private const string New = StatementValues.Second;
    private const string FirstDue = StatementValues.Third;
    private const string LastDue = StatementValues.Fourth;

    private const string Reach = SplitNames.Prefix + "reach";
    private const string Last = SplitNames.Prefix + "last_end";
    private const string RowId = SplitNames.Prefix + "rowid";

    /// <summary>The windows of several beside each other, each as if it were alone.</summary>
    private readonly IReadOnlyList<WindowSql> _parts = [.. plan.Window.Parts.Zip(window.Parts, (call, part) => new WindowSql(plan with { Window = call }, part) { IsPart = true })];

    private readonly string _size = SqlText.Number(window.Size);
    private readonly string _slide = SqlText.Number(window.Slide);
    private readonly string _keys = plan.Keys.Count == 0 ? "1" : string.Join(", ", plan.Keys);

    private string Pane => plan.Pane;

    /// <summary>Whether other windows are beside these. Panes are then those of all, and may begin within a window.</summary>
    private bool IsPart { get; init; }

    /// <summary>The expression for the start of a tumbling window, whose pane it is.</summary>
    private string PaneStart => IsPart ? ClockSql.Start(plan.Window, Pane) : Pane;

    /// <summary>The expression for the end of a tumbling window. That of totals is complete at once.</summary>
    private string PaneEnd => window.Kind == StreamWindowKind.Always ? "0" : window.Calendar?.EndSql(Pane) ?? $"({PaneStart} + {_size})";

    /// <summary>Whether there are rows with a <see cref="Horizon"/>. Without them, statements are simpler.</summary>
    public bool HasLate
    {
        get;
        set
        {
            field = value;
            foreach (var part in _parts) part.HasLate = value;
        }
    }

    /// <summary>The expression for a state's <see cref="StreamWindow.FirstCompleteAt"/>.</summary>
    public string FirstCompleteAt => window.Kind switch
    {
        StreamWindowKind.Tumbling or StreamWindowKind.Always => PaneEnd,
        StreamWindowKind.Hopping => $"({FirstStart(Pane)} + {_size})",
        StreamWindowKind.Cumulating => $"least({ClockSql.Step(plan.Window, Pane)} + {_slide}, {CumulatedEnd})",
        StreamWindowKind.Several => $"least({string.Join(", ", _parts.Select(p => p.FirstCompleteAt))})",
        StreamWindowKind.Sliding => $"({Pane} + 1)",
        _ => $"({WindowedPlan.First} + {1 - window.Touch})",
    };

    /// <summary>The states that a window still needs which was not complete by the horizon.</summary>
    public string Alive(string source, long horizon)
    {
        if (horizon == long.MinValue)
        {
            return source;
        }

        var h = SqlText.Number(horizon);
        return window.Kind == StreamWindowKind.Session
            ? $"(SELECT * EXCLUDE ({Start}, {End}) FROM {Sessions(source)} WHERE {End} > {h})"
            : $"(SELECT * FROM {source} WHERE {LastCompleteAt} > {h})";
    }

    /// <summary>The pane under which a state is kept once windows up to a horizon are forgotten: cumulating windows that are left hold all before it.</summary>
    public string KeptPane(long horizon) => window.Kind == StreamWindowKind.Cumulating && !plan.IsOrdered && horizon > long.MinValue
        ? $"CASE WHEN {FirstCompleteAt} <= {SqlText.Number(horizon)} THEN {ClockSql.Start(plan.Window, Pane)} ELSE {Pane} END"
        : Pane;

    /// <summary>The states that count as open beyond a horizon, the first value: of a session, those at its end, for finding whole sessions would cost far more than counting.</summary>
    public string Open => $"(SELECT * FROM {State} WHERE {LastCompleteAt} > {StatementValues.First})";

    /// <summary>The expression for the watermark at which the last window of a state is complete.</summary>
    public string LastCompleteAt => window.Kind switch
    {
        StreamWindowKind.Tumbling or StreamWindowKind.Always => PaneEnd,
        StreamWindowKind.Hopping => $"({LastStart(Pane)} + {_size})",
        StreamWindowKind.Cumulating => CumulatedEnd,
        StreamWindowKind.Several => $"greatest({string.Join(", ", _parts.Select(p => p.LastCompleteAt))})",
        StreamWindowKind.Sliding => $"({Pane} + {_size} + 1)",
        _ => $"({WindowedPlan.Last} + {_size})",
    };

    /// <summary>
    /// Every state with a window that is due: complete by the new watermark but not by the former. Of hopping windows, those whose starts are between the first and the last due.
    /// </summary>
    public string Due => window.Kind switch
    {
        StreamWindowKind.Tumbling or StreamWindowKind.Always => $"(SELECT *, {PaneStart} AS {Start}, {PaneEnd} AS {End} FROM {State} WHERE {Between(PaneEnd)}{(IsPart && HasLate ? $" AND {PaneEnd} > {Horizon}" : "")})",
        StreamWindowKind.Hopping => $"(SELECT *, {Start} + {_size} AS {End} FROM ({HopsDue}){(HasLate ? $" WHERE {Start} + {_size} > {Horizon}" : "")})",
        StreamWindowKind.Cumulating => $"(SELECT * FROM ({CumulatedDue}){(HasLate ? $" WHERE {End} > {Horizon}" : "")})",
        StreamWindowKind.Several => Together(p => p.Due),
        StreamWindowKind.Sliding => SlidingDue(Between($"{End} + 1")),
        _ => $"(SELECT * FROM {Sessions(OfKeys($"SELECT {_keys} FROM {State} WHERE {Between($"{WindowedPlan.Last} + {_size}")}"))} WHERE {Between(End)})",
    };

    /// <summary>The same, and every state with a window that had been given out and was corrected since.</summary>
    public string DueOrCorrected(StreamPosition from) => window.Kind switch
    {
        StreamWindowKind.Tumbling when IsPart => $"(SELECT *, {PaneStart} AS {Start}, {PaneEnd} AS {End} FROM {State} WHERE {PaneEnd} > {Horizon} AND ({Between(PaneEnd)} "
            + $"OR ({PaneEnd} <= {Former} AND {PaneEnd} > {SqlText.Number(from.Horizon)} AND {PaneStart} IN (SELECT {PaneStart} FROM {State} WHERE {Corrected(from)} AND {PaneEnd} > {Horizon}))))",
        StreamWindowKind.Tumbling =>
            $"(SELECT *, {Pane} AS {Start}, {PaneEnd} AS {End} FROM {State} WHERE {Between(PaneEnd)} "
            + $"OR ({PaneEnd} <= {Former} AND {Pane} IN (SELECT {Pane} FROM {State} WHERE {Corrected(from)})))",
        StreamWindowKind.Hopping => $"(SELECT *, {Start} + {_size} AS {End} FROM ({HopsDue} UNION ALL {HopsCorrected(from)}) WHERE {Start} + {_size} > {Horizon})",
        StreamWindowKind.Cumulating => $"(SELECT * FROM ({CumulatedDue} UNION ALL {CumulatedCorrected(from)}) WHERE {End} > {Horizon})",
        StreamWindowKind.Several => Together(p => p.DueOrCorrected(from)),
        StreamWindowKind.Sliding => SlidingDue($"({Between($"{End} + 1")} OR ({End} < {Former} AND {End} + 1 > {SqlText.Number(from.Horizon)} AND {End} IN ({SlidingTouched(from)})))"),
        _ => $"(SELECT * FROM {Sessions(State)} WHERE {Between(End)} OR ({Start}, {End}) IN ({SessionsNow(from)} UNION ALL {FormerSessions(from)}))",
    };

    /// <summary>The <see cref="StatementValues"/> of <see cref="Due"/> and <see cref="DueOrCorrected"/>.</summary>
    public long[] DueParameters(long from, long watermark)
    {
        // No timestamp is so early, and sums with it do not overflow.
        from = Math.Max(from, long.MinValue / 2);
        watermark = Math.Clamp(watermark, long.MinValue / 2, long.MaxValue / 2);
        return window.Kind == StreamWindowKind.Hopping
            ? [from, watermark, window.FirstStart(from), StreamWindow.Floor(watermark - window.Size, window.Slide, window.Offset)]
            : [from, watermark];
    }

    /// <summary>Sessions of keys with corrections that had been given out, and may be no more: their starts and ends.</summary>
    public string FormerSessions(StreamPosition from)
    {
        var former = Sessions($"(SELECT * FROM {OfKeys(CorrectedKeys(from))} WHERE {Revision} <= {SqlText.Number(from.Revision)})");
        return $"SELECT DISTINCT {Start}, {End} FROM {former} WHERE {End} <= {SqlText.Number(from.Watermark)} AND {End} > {SqlText.Number(from.Horizon)}";
    }

    /// <summary>
    /// The states from which some windows were last emitted. Its values are those of <see cref="Due"/> from the horizon on.
    /// </summary>
    public string Emitted(StreamPosition from, IEnumerable<(long Start, long End)> windows) =>
        $"(WITH {State} AS (FROM main.{State} WHERE {Revision} <= {SqlText.Number(from.Revision)}) "
        + $"SELECT * FROM {Due} SEMI JOIN {Values(windows)} USING ({Start}, {End}))";

    /// <summary>A table of windows.</summary>
    public static string Values(IEnumerable<(long Start, long End)> windows) =>
        $"(VALUES {string.Join(", ", windows.Select(w => $"({SqlText.Number(w.Start)}, {SqlText.Number(w.End)})"))}) w({Start}, {End})";

    /// <summary>The start of the first window that holds a time.</summary>
    private string FirstStart(string time) => $"({Floor($"({time} - {_size})")} + {_slide})";

    private string LastStart(string time) => Floor(time);

    private string Floor(string time) => ClockSql.Floor(time, window.Slide, window.Offset);

    /// <summary>The rows of all parts. A window that two parts have is the first one's.</summary>
    private string Together(Func<WindowSql, string> rows) => $"({string.Join(" UNION ALL ", _parts.Select((part, i) =>
    {
        var others = plan.Window.Parts.Take(i).Where(plan.Window.Parts[i].MayShareWith).Select(other => $"NOT {ClockSql.Holds(other, Start, End)}").ToList();
        return $"SELECT * FROM {rows(part)}{(others.Count == 0 ? "" : $" WHERE {string.Join(" AND ", others)}")}";
    }))})";

    /// <summary>The expression for the end of the longest of a state's cumulating windows.</summary>
    private string CumulatedEnd => ClockSql.End(plan.Window, Pane);

    /// <summary>Only the ends that are due are made.</summary>
    private string CumulatedDue
    {
        get
        {
            var begin = ClockSql.Start(plan.Window, Pane);
            var first = $"{begin} + ((greatest({Pane}, {Former}) - {begin}) // {_slide} + 1) * {_slide}";
            return $"SELECT * EXCLUDE ({Reach}), least({Reach}, {CumulatedEnd}) AS {End} FROM (SELECT *, {begin} AS {Start}, "
                + $"unnest({SizeGuards.Unguarded($"range({first}, CASE WHEN {CumulatedEnd} <= {New} THEN {CumulatedEnd} + {_slide} ELSE {New} + 1 END, {_slide})")}) AS {Reach} "
                + $"FROM {State} WHERE {FirstCompleteAt} <= {New} AND {CumulatedEnd} > {Former})";
        }
    }

    private string CumulatedCorrected(StreamPosition from)
    {
        var ends = SizeGuards.Unguarded($"range({ClockSql.Step(plan.Window, Pane)} + {_slide}, {CumulatedEnd} + {_slide}, {_slide})");
        var touched = $"SELECT {Start}, least({Reach}, {Last}) AS {End} FROM (SELECT {ClockSql.Start(plan.Window, Pane)} AS {Start}, {CumulatedEnd} AS {Last}, unnest({ends}) AS {Reach} FROM {State} WHERE {Corrected(from)})";
        return $"SELECT s.*, w.{Start}, w.{End} FROM {State} s JOIN (SELECT DISTINCT * FROM ({touched}) WHERE {End} <= {Former} AND {End} > {SqlText.Number(from.Horizon)}) w ON s.{Pane} >= w.{Start} AND s.{Pane} < w.{End}";
    }

    /// <summary>Only the starts of windows that are due are made: a pane belongs to many.</summary>
    private string HopsDue
    {
        get
        {
            var (first, last) = IsPart ? (FirstStart(Former), Floor($"({New} - {_size})")) : (FirstDue, LastDue);
            var starts = SizeGuards.Unguarded($"range(greatest({FirstStart(Pane)}, {first}), least({LastStart(Pane)}, {last}) + 1, {_slide})");
            return $"SELECT *, unnest({starts}) AS {Start} FROM {State} WHERE {FirstStart(Pane)} + {_size} <= {New} AND {LastStart(Pane)} + {_size} > {Former}";
        }
    }

    private string HopsCorrected(StreamPosition from)
    {
        var touched = $"SELECT DISTINCT unnest({SizeGuards.Unguarded($"range({FirstStart(Pane)}, {LastStart(Pane)} + 1, {_slide})")}) AS {Start} FROM {State} WHERE {Corrected(from)}";
        var ended = $"SELECT {Start} FROM ({touched}) WHERE {Start} + {_size} <= {Former} AND {Start} + {_size} > {SqlText.Number(from.Horizon)}";
        return $"SELECT s.*, w.{Start} FROM {State} s JOIN ({ended}) w ON s.{Pane} >= w.{Start} AND s.{Pane} < w.{Start} + {_size}";
    }

    /// <summary>For each key the times at which its sliding windows end.</summary>
    private string Ends => HasLate
        ? $"SELECT DISTINCT {_keys}, {End} FROM (SELECT *, unnest([{Pane}, {Pane} + {_size}]) AS {End} FROM {State}) WHERE {End} + 1 > {Horizon}"
        : $"SELECT DISTINCT {_keys}, unnest([{Pane}, {Pane} + {_size}]) AS {End} FROM {State}";

    private string SlidingDue(string condition) => $"(SELECT s.*, e.{End} - {_size} AS {Start}, e.{End} FROM {State} s JOIN (SELECT * FROM ({Ends}) WHERE {condition}) e "
        + $"ON {SameKeys("s", "e")} AND s.{Pane} > e.{End} - {_size} AND s.{Pane} <= e.{End}{(HasLate ? $" AND e.{End} + 1 > s.{Horizon}" : "")})";

    private string SlidingTouched(StreamPosition from) => $"SELECT c.{End} FROM ({Ends}) c JOIN (SELECT DISTINCT {_keys}, {Pane} FROM {State} WHERE {Corrected(from)}) a "
        + $"ON {SameKeys("c", "a")} AND c.{End} BETWEEN a.{Pane} AND a.{Pane} + {_size}";

    private string SessionsNow(StreamPosition from) =>
        $"SELECT {Start}, {End} FROM {Sessions(OfKeys(CorrectedKeys(from)))} WHERE {End} <= {Former} AND {End} > {SqlText.Number(from.Horizon)}";

    private string CorrectedKeys(StreamPosition from) => $"SELECT {_keys} FROM {State} WHERE {Corrected(from)}";

    /// <summary>All states of some keys.</summary>
    private string OfKeys(string keys) => $"(SELECT s.* FROM {State} s SEMI JOIN ({keys}) a ON {SameKeys("s", "a")})";

    /// <summary>The rows from a batch on that belong to no session that was open when they came: their <c>rowid</c>.</summary>
    public string LateRows(long firstBatch)
    {
        var isNew = $"{Batch} >= {SqlText.Number(firstBatch)}";
        var keys = $"SELECT {_keys} FROM {State} WHERE {isNew}";
        var states = $"(SELECT s.*, s.rowid AS {RowId} FROM {State} s SEMI JOIN ({keys}) a ON {SameKeys("s", "a")})";
        return $"SELECT {RowId} FROM {Sessions(states)} WHERE {isNew} AND {End} <= {Horizon}";
    }

    /// <summary>States with the session that they belong to. A bucket of states is no longer than the gap, so it never holds two sessions.</summary>
    public string Sessions(string source)
    {
        var partition = plan.Keys.Count == 0 ? "" : $"PARTITION BY {_keys} ";
        var order = $"{partition}ORDER BY {WindowedPlan.First}, {WindowedPlan.Last}";
        var gap = _size;
        var reached = $"SELECT *, max({WindowedPlan.Last}) OVER ({order} ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) + {gap} AS {Reach} FROM {source}";
        var marked = $"SELECT *, CASE WHEN {WindowedPlan.First} < {Reach} + {window.Touch}"
            + $"{(HasLate ? $" AND {IsJoined(partition, order)}" : "")} THEN 0 ELSE 1 END AS {SplitNames.Prefix}new FROM ({reached})";
        var numbered = $"SELECT *, sum({SplitNames.Prefix}new) OVER ({order} ROWS UNBOUNDED PRECEDING) AS {SplitNames.Prefix}session FROM ({marked})";
        var session = $"PARTITION BY {(plan.Keys.Count == 0 ? "" : _keys + ", ")}{SplitNames.Prefix}session";
        return $"(SELECT * EXCLUDE ({Reach}, {SplitNames.Prefix}new, {SplitNames.Prefix}session), min({WindowedPlan.First}) OVER ({session}) AS {Start}, "
            + $"max({WindowedPlan.Last}) OVER ({session}) + {gap} AS {End} FROM ({numbered}))";
    }

    /// <summary>
    /// Whether a state goes on with the session before it: not if that was closed when the first of the states came that reach it. States of one horizon came
    /// while no session was closed.
    /// </summary>
    private string IsJoined(string partition, string order)
    {
        var arrival = $"min({Horizon}) OVER ({partition}ORDER BY {WindowedPlan.First} "
            + $"RANGE BETWEEN CURRENT ROW AND greatest({Reach} - {WindowedPlan.First} - {1 - window.Touch}, 0) FOLLOWING)";
        return $"({arrival} < {Reach} OR {arrival} <= lag({Horizon}) OVER ({order}))";
    }

    private string SameKeys(string a, string b) => plan.Keys.Count == 0 ? "true" : string.Join(" AND ", plan.Keys.Select(k => $"{a}.{k} IS NOT DISTINCT FROM {b}.{k}"));

    private static string Corrected(StreamPosition from) => $"{Revision} > {SqlText.Number(from.Revision)}";

    private static string Between(string value) => $"({value} > {Former} AND {value} <= {New})";
}
