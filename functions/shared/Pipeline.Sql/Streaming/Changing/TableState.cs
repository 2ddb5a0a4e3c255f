namespace Pipeline.Sql;

/// <summary>
/// The rows of a stream's sources, stored as the state of running totals. A state is a version of a row, or a number of its copies. Either
/// way states merge in any order, so they are shuffled and checkpointed like those of any aggregate. With several sources, a state has the
/// columns of all, and the number of its own.
/// </summary>
internal sealed class TableState
{
    private readonly List<ColumnSchema> _keys;
    private readonly List<ColumnSchema> _states;
    private readonly bool _hasVersions;
    private readonly string _copies;

    public TableState(IReadOnlyList<EventTable> sources)
    {
        var tables = new List<StoredTable>();
        foreach (var source in sources)
            tables.Add(new StoredTable(source, tables.Sum(t => t.Key.Count), 3 + tables.Sum(t => t.Values.Count)));
        Tables = tables;
        _keys = [.. tables.SelectMany(t => t.Key).Select(key => key.Column with { Name = key.State })];
        if (tables.Count > 1) _keys.Add(new(SplitNames.Group(_keys.Count), "INTEGER"));
        _hasVersions = tables is not [{ Identity: RowIdentity.Values }];
        _states = !_hasVersions ? [] :
        [
            new(UpdatedAt, "BIGINT"), new(Position, "BIGINT"), new(Deleted, "BOOLEAN"),
            .. tables.SelectMany(t => t.Values).Select(value => value.Column with { Name = value.State }),
        ];
        _copies = SplitNames.State(_states.Count);
        if (HasCopies) _states.Add(new(_copies, "BIGINT"));
    }

    /// <summary>The state's column with the time at which the hub received a version, in microseconds.</summary>
    public static string UpdatedAt { get; } = SplitNames.State(0);

    /// <summary>The state's column with the position of a version in its partition.</summary>
    public static string Position { get; } = SplitNames.State(1);

    /// <summary>The state's column that is true in a tombstone.</summary>
    public static string Deleted { get; } = SplitNames.State(2);

    /// <summary>The sources, in their order.</summary>
    public IReadOnlyList<StoredTable> Tables { get; }

    /// <summary>For each source whose events the result does not all need: a query for those it does, over <see cref="Rows"/>.</summary>
    public Dictionary<int, string> Needed { get; } = [];

    /// <summary>The name under which <see cref="Needed"/> and <see cref="CurrentRows.Sql"/> read states.</summary>
    public static string Rows { get; } = SplitNames.Block(0);

    /// <summary>Whether a source retracts rows, by states that cancel out.</summary>
    public bool HasCopies => Tables.Any(table => table.Identity == RowIdentity.Values);

    private string Pane => SplitNames.Group(_keys.Count);

    /// <summary>The condition for the states of one source.</summary>
    public string IsOf(int source) => Tables.Count == 1 ? "true" : $"{_keys[^1].Name} = {SqlText.Number(source)}";

    /// <summary>The SQL for each state column that has one value in all states of a source.</summary>
    public Dictionary<string, string> ConstantsOf(int source) =>
        Tables.Count == 1 ? new() { [Pane] = "0" } : new() { [Pane] = "0", [_keys[^1].Name] = SqlText.Number(source) };

    /// <summary>The state's column that counts the copies of a row without a key.</summary>
    public string Copies => _copies;

    /// <summary>The condition on all states of a key that its additions and retractions do not cancel out.</summary>
    public string IsPresent => HasCopies ? $"sum({_copies}) IS DISTINCT FROM 0" : "true";

    /// <summary>The current rows of a source, under the names of the state's columns.</summary>
    public CurrentRows CurrentRowsOf(int source)
    {
        var table = Tables[source];
        var (keys, own) = (table.Key.Select(key => key.State).ToList(), OwnStates(table));
        var (names, states) = (string.Join(", ", keys), $"{Rows} WHERE {IsOf(source)}");
        var merged = $"(SELECT {names}, {string.Join(", ", own.Select(Merge))} FROM {states} GROUP BY {names})";
        var sql = table.Identity switch
        {
            RowIdentity.PrimaryKey => $"SELECT * EXCLUDE ({Deleted}) FROM {merged} WHERE NOT {Deleted}",
            RowIdentity.Values => $"SELECT {names} FROM (SELECT *, unnest({SizeGuards.Unguarded($"range({_copies})")}) FROM {merged})",
            _ => $"SELECT {names}, {string.Join(", ", own.Where(name => name != Deleted))} FROM {states}",
        };
        return new CurrentRows(source, sql, [.. keys.Select(key => (key, key))])
        {
            ValueOf = table.ValueOf,
            States = IsOf(source),
            HasNullKeys = table.Identity == RowIdentity.Values,
            IsIncomplete = string.Join(
                " OR ", table.Values.Where(v => table.MayBeUnavailable(v.Column)).Select(v => $"{v.State} = {UnavailableValue.Literal}")),
        };
    }

    /// <summary>The plan that stores the sources' rows.</summary>
    public WindowPlan Plan(IReadOnlyList<ColumnSchema> result)
    {
        var end = SplitNames.Group(_keys.Count + 1);
        List<string> names = [.. Tables.SelectMany(t => t.Key).Select(key => key.Column.Name), .. _keys.Skip(Tables.Sum(t => t.Key.Count))
            .Select(key => key.Name)];
        var windowed = new WindowedPlan(
            new WindowCall(WindowCall.Always, StoredTable.Enqueued, 0, 0, 0), names, Pane, [.. _keys.Select(c => c.Name)], [],
            [.. _keys, new(Pane, "BIGINT"), .. _states], [.. _states.Select(c => Merge(c.Name))], IsOrdered: false,
            LooksAcrossGroups: false, Rows, [.. _keys, new(Pane, "TIMESTAMP"), new(end, "TIMESTAMP"), .. _states], end, FinalSql: "")
        {
            Table = this,
        };
        var partials = Tables.Select((_, source) => PartialSql(source, windowed.StateColumns)).ToList();
        return new WindowPlan(result, partials, windowed) { Description = [.. Tables.Select(Describe)] };
    }

    /// <summary>A query for the states of a source that meet some conditions over a scan's columns, and then one on their rank.</summary>
    public string Select(int source, IEnumerable<SqlExpr> conditions, SqlExpr? rank)
    {
        string Print(SqlExpr value) => $"({value.Print(column => Tables[source].ValueOf(column.Title))})";
        return $"SELECT * FROM {Rows}{SqlWriter.Where(conditions.Select(Print).Prepend(IsOf(source)))}"
            + (rank is null ? "" : $" QUALIFY {Print(rank)}");
    }

    /// <summary>States without the tombstones that meet a condition, and without the versions that these have deleted.</summary>
    public string WithoutDeleted(string states, string condition) => Tables.All(t => t.Identity != RowIdentity.PrimaryKey) ? states
        : $"(SELECT s.* FROM {states} s ANTI JOIN (SELECT * FROM {states} WHERE {Deleted} AND {condition}) d ON "
            + $"{string.Concat(_keys.Select(k => $"s.{k.Name} IS NOT DISTINCT FROM d.{k.Name} AND "))}{Version("s.")} <= {Version("d.")})";

    /// <summary>Merged states without those whose additions and retractions cancel out, and without events that are not needed.</summary>
    public string WithoutUnused(string merged)
    {
        var rows = HasCopies ? $"SELECT * FROM ({merged}) WHERE {_copies} IS DISTINCT FROM 0" : merged;
        var parts = Tables.Select((_, source) => Needed.GetValueOrDefault(source) ?? $"SELECT * FROM {Rows} WHERE {IsOf(source)}");
        return Needed.Count == 0 ? rows : $"SELECT * FROM (WITH {Rows} AS ({rows}) ({string.Join(") UNION ALL (", parts)}))";
    }

    private static string Version(string table) => $"((CAST({table}{UpdatedAt} AS HUGEINT) << 63) + {table}{Position})";

    private string Describe(StoredTable table, int source)
    {
        var of = Tables.Count > 1 ? $" of {table.Events.Name}" : "";
        return table.Identity switch
        {
            RowIdentity.PrimaryKey => $"stores the latest row{of} for each {string.Join(", ", table.Key.Select(key => key.Column.Name))}",
            RowIdentity.Values => $"stores the table's current rows{of}",
            _ when !Needed.ContainsKey(source) => $"stores every event{of}",
            _ when TemporalFilter.ReadsClock(new SqlExpr(Needed[source], [])) => $"stores the recent events{of}",
            _ => $"stores the top events{of}",
        } + (source == Tables.Count - 1 ? ", and emits the query's result as it changes" : "");
    }

    private List<string> OwnStates(StoredTable table) =>
        table.Identity == RowIdentity.Values ? [_copies] : [UpdatedAt, Position, Deleted, .. table.Values.Select(value => value.State)];

    private string Merge(string state)
    {
        if (HasCopies && state == _copies) return $"CAST(sum({state}) AS BIGINT) AS {state}";
        // A placeholder loses to every version that has a value.
        var version = Tables.Any(t => t.Values.Any(v => v.State == state && t.MayBeUnavailable(v.Column)))
            ? $"CASE WHEN {state} = {UnavailableValue.Literal} THEN -1 ELSE {Version("")} END"
            : Version("");
        return $"arg_max_null({state}, {version}) AS {state}";
    }

    // Versions are merged where the state is: few keys change twice in one batch.
    private string PartialSql(int source, IReadOnlyList<ColumnSchema> columns)
    {
        var values = Tables[source].StateOfEvent(_copies).Concat(ConstantsOf(source)).ToDictionary();
        var items = columns.Select(c => $"CAST({values.GetValueOrDefault(c.Name, "NULL")} AS {c.Type}) AS {c.Name}");
        return $"SELECT {string.Join(", ", items)} FROM {SqlText.Name(Tables[source].Events.Name)}";
    }
}
