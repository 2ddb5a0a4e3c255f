namespace Pipeline.Sql;

/// <summary>
/// A changing table, stored as the state of running totals. With a primary key, a state is a version of a row and the latest one wins.
/// Without one, a state says how many copies of a row were added or retracted. Either way states merge in any order, so they are
/// shuffled and checkpointed like those of any aggregate.
/// </summary>
internal sealed class TableState
{
    private const string Enqueued = "enqueued_time";
    private const string Sequence = "sequence_number";

    // The records of one event share its sequence number.
    private const int RecordBits = 22;

    private static readonly string s_copies = SplitNames.State(0);
    private static readonly string s_position = SplitNames.State(1);
    private static readonly string s_deleted = SplitNames.State(2);

    private readonly TableSchema _events;
    private readonly List<ColumnSchema> _own;

    /// <param name="events">The table of events.</param>
    /// <param name="primaryKey">The key; empty for none.</param>
    public TableState(TableSchema events, IReadOnlyList<string> primaryKey)
    {
        (_events, HasKey) = (events, primaryKey.Count > 0);
        _own = [.. events.Columns.Where(c => c.Name is not (Retractions.Gone or Enqueued or Sequence))];
        Key = HasKey
            ? [.. primaryKey.Select(name => _own.First(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase))).Distinct()]
            : _own;
        Keys = [.. Key.Select((c, i) => c with { Name = SplitNames.Group(i) })];
        Values = [.. _own.Except(Key).Select((c, i) => (c, SplitNames.State(i + 3)))];
    }

    /// <summary>The state's column with the time at which the hub received a version, in microseconds.</summary>
    public static string UpdatedAt { get; } = SplitNames.State(0);

    /// <summary>Whether rows have a primary key.</summary>
    public bool HasKey { get; }

    /// <summary>The columns by which states are grouped: the primary key, or all.</summary>
    public IReadOnlyList<ColumnSchema> Key { get; }

    /// <summary>The other columns, and their names in a state.</summary>
    public IReadOnlyList<(ColumnSchema Column, string State)> Values { get; }

    /// <summary>The table as the query sees it.</summary>
    public TableSchema Table => _events with { Columns = HasKey ? [.. _events.Columns.Where(c => c.Name != Retractions.Gone)] : _own };

    private IReadOnlyList<ColumnSchema> Keys { get; }

    private string KeyNames => string.Join(", ", Keys.Select(c => c.Name));

    private IReadOnlyList<ColumnSchema> States => HasKey
        ? [new(UpdatedAt, "BIGINT"), new(s_position, "BIGINT"), new(s_deleted, "BOOLEAN"),
            .. Values.Select(v => v.Column with { Name = v.State })]
        : [new(s_copies, "BIGINT")];

    private IReadOnlyList<string> Merges => HasKey
        ? [.. States.Select(c => $"arg_max_null({c.Name}, {Version("")}) AS {c.Name}")]
        : [$"CAST(sum({s_copies}) AS BIGINT) AS {s_copies}"];

    private string RowsSql
    {
        get
        {
            var names = Key.Zip(Keys, (column, key) => (Column: column, State: key.Name)).Concat(Values).ToDictionary();
            var columns = string.Join(", ", _own.Select(c => $"{names[c]} AS {SqlText.Name(c.Name)}"));
            var merged = $"(SELECT {KeyNames}, {string.Join(", ", Merges)} FROM {SplitNames.Block(0)} GROUP BY {KeyNames})";
            return HasKey
                ? $"SELECT {columns}, make_timestamp({UpdatedAt}) AS {Enqueued}, {s_position} >> {RecordBits} AS {Sequence} "
                    + $"FROM {merged} WHERE NOT {s_deleted}"
                : $"SELECT {columns} FROM (SELECT *, unnest({SizeGuards.Unguarded($"range({s_copies})")}) "
                    + $"FROM {merged} WHERE {s_copies} > 0)";
        }
    }

    /// <summary>The plan that stores the table and runs a query over it.</summary>
    /// <param name="result">The query's result.</param>
    /// <param name="finalSql">The query, as a <see cref="WindowedPlan.FinalSql"/> over <see cref="CurrentRows.Table"/>.</param>
    /// <param name="references">The reference tables that it reads.</param>
    public StreamPlan Plan(IReadOnlyList<ColumnSchema> result, string finalSql, IReadOnlyList<string> references)
    {
        var (pane, end) = (SplitNames.Group(Keys.Count), SplitNames.Group(Keys.Count + 1));
        var windowed = new WindowedPlan(
            new WindowCall(WindowCall.Always, Enqueued, 0, 0, 0), [.. Key.Select(c => c.Name)], pane, [.. Keys.Select(c => c.Name)], [],
            [.. Keys, new(pane, "BIGINT"), .. States], Merges, IsOrdered: false, LooksAcrossGroups: false, SplitNames.Block(0),
            [.. Keys, new(pane, "TIMESTAMP"), new(end, "TIMESTAMP"), .. States], end, finalSql)
        {
            Table = this,
            Current = new CurrentRows(RowsSql, [.. Key.Select(c => c.Name)]),
        };
        var description = HasKey
            ? $"stores the latest row for each {string.Join(", ", Key.Select(c => c.Name))}, and emits the query's result as it changes"
            : "stores the table's current rows, and emits the query's result as it changes";
        return new StreamPlan(result, PartialSql(pane), references, windowed, [description]);
    }

    /// <summary>States without the tombstones that meet a condition, and without the versions that these have deleted.</summary>
    public string WithoutDeleted(string states, string condition) => !HasKey ? states
        : $"(SELECT s.* FROM {states} s ANTI JOIN (SELECT * FROM {states} WHERE {s_deleted} AND {condition}) d ON "
            + $"{string.Concat(Keys.Select(k => $"s.{k.Name} = d.{k.Name} AND "))}{Version("s.")} <= {Version("d.")})";

    /// <summary>Merged states without those whose additions and retractions cancel out.</summary>
    public string WithoutCancelled(string merged) => HasKey ? merged : $"SELECT * FROM ({merged}) WHERE {s_copies} <> 0";

    private static string Version(string table) => $"((CAST({table}{UpdatedAt} AS HUGEINT) << 63) + {table}{s_position})";

    private string PartialSql(string pane)
    {
        var deleted = $"coalesce(CAST({Retractions.Gone} AS VARCHAR) = 'true', false)";
        IEnumerable<string> states = HasKey
            ? [
                $"epoch_us({Enqueued})", $"({Sequence} << {RecordBits}) + least(row_number() OVER (), (1 << {RecordBits}) - 1)", deleted,
                .. Values.Select(v => $"CASE WHEN NOT {deleted} THEN {SqlText.Name(v.Column.Name)} END"),
            ]
            : [$"CASE WHEN {deleted} THEN -1 ELSE 1 END"];
        var items = Key.Select(c => SqlText.Name(c.Name)).Concat(states).Zip(Keys.Concat(States), (value, c) => $"{value} AS {c.Name}");
        return $"SELECT {KeyNames}, CAST(0 AS BIGINT) AS {pane}, {string.Join(", ", Merges)} "
            + $"FROM (SELECT {string.Join(", ", items)} FROM {SqlText.Name(_events.Name)}) GROUP BY {KeyNames}";
    }
}
