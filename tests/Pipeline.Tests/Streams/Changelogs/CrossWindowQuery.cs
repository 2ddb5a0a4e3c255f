namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A random query over <c>ticks</c> with OVER beside a window, and the same in SQL that plain DuckDB runs.</summary>
/// <param name="Sql">The query. Its columns are k, w, a and b.</param>
/// <param name="Plain">The query for DuckDB, which spells out the windows, and the partitions of what applies to each window.</param>
/// <param name="IsBounded">Whether a stream can run its OVER by the watermark of the windows.</param>
internal sealed record CrossWindowQuery(string Sql, string Plain, bool IsBounded)
{
    private const string Minute = "time_bucket(interval 1 minute, t)";
    private const string Tumbling = $"select *, {Minute} as window_start, window_start + interval 1 minute";
    private const string Hopping = $"select *, unnest([{Minute}, {Minute} - interval 1 minute]) as window_start from ticks";

    private const string Sessions = """
        select *, min(t) over (partition by k, s) as window_start, max(t) over (partition by k, s) + interval 20 seconds as window_end
        from (select *, sum(begins) over (partition by k order by t) as s
            from (select *, (t > lag(t) over (partition by k order by t) + interval 20 seconds) is not false as begins from ticks))
        """;

    private static readonly (string From, string Group, string Plain)[] s_windows =
    [
        ("ticks", "tumble(t, '1 minute')", $"{Tumbling} as window_end from ticks"),
        ("tumble(ticks, t, interval '1' minute)", "window_start, window_end", $"{Tumbling} as window_end from ticks"),
        ("ticks", "hop(t, '1 minute', '2 minutes')", $"select *, window_start + interval 2 minutes as window_end from ({Hopping})"),
        ("ticks", "session(t, '20 seconds')", Sessions),
    ];

    // A function and its frame. The item before them has the alias 'total'.
    private static readonly (string Call, string Frame)[] s_lookingBack =
    [
        ("lag(sum(n))", ""),
        ("sum(n) - lag(total, 2, 0)", ""),
        ("sum(sum(n))", ""),
        ("max(count(*) filter (n > 3))", "rows between 2 preceding and current row"),
        ("avg(total * 1e0)", "range between interval 3 minutes preceding and current row"),
        ("first_value(max(n))", "rows 1 preceding"),
    ];

    private static readonly string[] s_unbounded =
    [
        "lead(sum(n)) over (partition by k order by window_start)",
        "row_number() over (order by sum(n) desc, window_end, k)",
        "sum(sum(n)) over (partition by k order by max(t))",
        "sum(sum(n)) over (partition by time_bucket(interval 3 minutes, window_start))",
        "lag(sum(n)) over (partition by k order by epoch(w) desc)",
    ];

    /// <summary>Successive turns take the windows and the functions in order, so that few queries cover them all.</summary>
    public static CrossWindowQuery Make(int turn, bool isBounded, Random random)
    {
        var (from, group, plain) = s_windows[turn % s_windows.Length];
        // A session that is still open may have begun at any time, so only its end has a watermark.
        var bound = group.StartsWith("session", StringComparison.Ordinal) ? "window_end" : Pick("window_start", "window_end");
        var (call, frame) = s_lookingBack[turn % s_lookingBack.Length];
        // Without a partition, the keys of a window are peers.
        var partition = call == "sum(sum(n))" ? Pick("partition by k", "") : "partition by k";
        var over = $"{partition} order by {Pick(bound, "w", bound.ToUpperInvariant())} {frame}";
        var isNamed = isBounded && random.Next(2) == 0;
        var bounded = isNamed ? $"{call} over past" : $"{call} over ({over})";
        var across = isBounded ? bounded : s_unbounded[turn % s_unbounded.Length];
        var within = Pick("count(*)", "rank() over ({0} order by sum(n) desc)", "sum(sum(n)) over ({0})");
        var having = Pick("", "having sum(n) > 6");
        var qualify = Pick("", "qualify a is distinct from 7", "qualify row_number() over ({0} order by sum(n) desc, k) <= 2");
        var items = $"k, {bound} as w, sum(n) as total, {across} as a, {within} as b";
        var rest = $"{having} {(isNamed ? $"window past as ({over})" : "")} {qualify}";
        return new CrossWindowQuery(
            string.Format(null, $"select {items} from {from} where n >= 0 group by {Pick("k", "1")}, {group} {rest}", ""),
            string.Format(null, $"select {items} from ({plain}) where n >= 0 group by k, window_start, window_end {rest}",
                "partition by window_start, window_end"),
            isBounded);

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
    }
}
