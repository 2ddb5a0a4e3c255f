namespace Pipeline.Sql;

/// <summary>Windows of days, weeks or months in a time zone, whose lengths differ. Both DuckDB and the list of their starts follow DuckDB's rules for the zone.</summary>
/// <param name="Step">The length, as an expression.</param>
/// <param name="Zone">The name of the time zone, as an expression.</param>
/// <param name="Starts">When windows start, in microseconds since 1970-01-01 UTC.</param>
internal sealed record WindowCalendar(string Step, string Zone, long[] Starts)
{
    /// <summary>The length of the longest window, in microseconds.</summary>
    public long Longest { get; } = Starts.Skip(1).Zip(Starts, (end, start) => end - start).DefaultIfEmpty().Max();

    /// <summary>The start of the window that holds a time. What is beyond the list belongs to its first or last window.</summary>
    public long StartOf(long time) => Starts[Math.Max(0, IndexOf(time))];

    /// <summary>The end of the window that holds a time.</summary>
    public long EndOf(long time) => Starts[Math.Min(Starts.Length - 1, Math.Max(0, IndexOf(time)) + 1)];

    /// <summary>The expression for the start, in microseconds, of the window that holds a TIMESTAMP.</summary>
    public string StartSql(string time) => $"epoch_us(timezone({Zone}, {LocalStart(time)}))";

    /// <summary>The expression for the end of the window that starts at a number of microseconds.</summary>
    public string EndSql(string start) => $"epoch_us(timezone({Zone}, {LocalStart($"make_timestamp({start})")} + CAST({Step} AS INTERVAL)))";

    private string LocalStart(string time) => $"time_bucket(CAST({Step} AS INTERVAL), timezone({Zone}, timezone('UTC', {time})))";

    private int IndexOf(long time) => Array.BinarySearch(Starts, time) is var index && index < 0 ? ~index - 1 : index;
}
