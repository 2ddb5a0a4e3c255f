namespace Pipeline.Sql;

/// <summary>A table of events as queries see it.</summary>
/// <param name="Schema">Its name and columns.</param>
/// <param name="OtherName">Another name for it.</param>
/// <param name="TimeColumn">The column that makes the watermark.</param>
internal sealed record EventTable(TableSchema Schema, string OtherName, string TimeColumn)
{
    /// <summary>What the stream's spec adds to the meaning of a query.</summary>
    public StreamRules Rules { get; init; } = StreamRules.None;

    public bool HasColumn(string name) => Schema.Columns.Any(column => SqlNames.Same(column.Name, name));

    /// <summary>The table without the columns that mark changes and, unless they are wanted, those of an event's arrival.</summary>
    public TableSchema Visible(bool withArrival) => Schema with
    {
        Columns = [.. Schema.Columns.Where(column => (withArrival || column.Name is not (StoredTable.Enqueued or StoredTable.Sequence))
            && (!Rules.HasDeletes || column.Name is not (Retractions.Gone or Retractions.ChangedAt)))],
    };
}

/// <summary>
/// How a query works that looks at other events beside each one: at events near it in time, or at those before it. Recent events are remembered in
/// tables, and the statements over these tables give every row of the result once.
/// </summary>
/// <param name="Tables">What is remembered, one for each table of events.</param>
/// <param name="OnArrival">
/// What runs over new events of a table: its index, and a query. Parameter 1 is the number of their batch, 2 the horizon, 3 the last batch that was there
/// when everything was given out.
/// </param>
/// <param name="OnTime">
/// Queries that run as time goes on: parameter 1 is the horizon before and 2 the present one; 3 is the last batch that was there then, or where nothing
/// waits, when everything was given out.
/// </param>
/// <param name="Waits">Whether events wait for the horizon to pass them, as those before them may still come.</param>
internal sealed record HistoryPlan(IReadOnlyList<RememberedEvents> Tables, IReadOnlyList<(int Table, string Sql)> OnArrival, IReadOnlyList<string> OnTime, bool Waits)
{
    /// <summary>The column with the number of the batch that an event came with.</summary>
    public const string Batch = SplitNames.Prefix + "batch";

    /// <summary>What running aggregates keep of the emitted events; null if there are none.</summary>
    public AccumulatorPlan? Accumulators { get; init; }

    /// <summary>The name of a table of remembered events.</summary>
    public static string TableName(int index) => $"{SplitNames.Prefix}events{SqlText.Number(index)}";

    /// <summary>A parameter: a whole number takes its place before the query is planned, so that the plan fits what is remembered then.</summary>
    public static string Parameter(int number) => $"{SplitNames.Prefix}parameter{SqlText.Number(number)}";

    /// <summary>A parameter with microseconds since 1970, as a TIMESTAMP.</summary>
    public static string Time(int parameter) => $"make_timestamp({Parameter(parameter)})";

    /// <summary>The condition for events whose rows are due. One at the former horizon was emitted, unless it has arrived since.</summary>
    public static string IsDue(string time, string batch) =>
        $"({time} > {Time(1)} OR ({time} = {Time(1)} AND {batch} > {Parameter(3)})) AND {time} <= {Time(2)}";

    /// <summary>A query with its parameters.</summary>
    public static string Fill(string sql, params ReadOnlySpan<long> values)
    {
        for (var i = 0; i < values.Length; i++) sql = sql.Replace(Parameter(i + 1), SqlText.Number(values[i]), StringComparison.Ordinal);
        return sql;
    }
}

/// <summary>Which events of a table are remembered.</summary>
/// <param name="Events">The table.</param>
/// <param name="Keys">The columns by which events that belong together can be brought to one place; empty where all must come together.</param>
/// <param name="Reach">An event is late once the horizon is so many microseconds behind it.</param>
/// <param name="Keep">For how many microseconds behind the horizon events are remembered.</param>
/// <param name="KeptSql">The query of <see cref="BufferedScan.RetainedSql"/>; null for none.</param>
internal sealed record RememberedEvents(EventTable Events, IReadOnlyList<string> Keys, long Reach, long Keep, string? KeptSql = null);
