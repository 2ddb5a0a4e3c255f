namespace Pipeline.Sql;

/// <summary>What identifies a stored row.</summary>
internal enum RowIdentity
{
    /// <summary>Its primary key: the latest version wins.</summary>
    PrimaryKey,

    /// <summary>All its values: a state counts the copies that were added or retracted.</summary>
    Values,

    /// <summary>Its position in the log: it is a plain event, and never changes.</summary>
    Arrival,
}

/// <summary>One source's columns in a <see cref="TableState"/>.</summary>
internal sealed class StoredTable
{
    public const string Enqueued = "enqueued_time";
    public const string Sequence = "sequence_number";

    /// <summary>A hidden column of plain events that ascends in the order of their log.</summary>
    public const string Arrival = SplitNames.Prefix + "arrival";

    /// <summary>The low bits of a position, which tell apart the records of one event.</summary>
    public const int RecordBits = 22;

    private const string Arrived = SplitNames.Prefix + "arrived";
    private const string Partition = SplitNames.Prefix + "partition";
    private const string Position = SplitNames.Prefix + "position";

    private readonly List<ColumnSchema> _own;

    /// <param name="events">The source.</param>
    /// <param name="firstKey">How many key columns the sources before it have.</param>
    /// <param name="firstValue">The number of the state column of its first value.</param>
    public StoredTable(EventTable events, int firstKey, int firstValue)
    {
        Events = events.Schema;
        Identity = events.Rules.PrimaryKey.Count > 0 ? RowIdentity.PrimaryKey
            : events.Rules.HasDeletes ? RowIdentity.Values
            : RowIdentity.Arrival;
        _own = [.. Events.Columns.Where(c => c.Name is not (Retractions.Gone or Retractions.ChangedAt or Enqueued or Sequence))];
        List<ColumnSchema> key = Identity switch
        {
            RowIdentity.PrimaryKey => [.. events.Rules.PrimaryKey.Select(name => _own.First(c => SqlNames.Same(c.Name, name))).Distinct()],
            RowIdentity.Values => _own,
            _ => [new(Arrived, "BIGINT"), new(Partition, "BIGINT"), new(Position, "BIGINT")],
        };
        Key = [.. key.Select((c, i) => (c, SplitNames.Group(firstKey + i)))];
        Values = [.. _own.Except(key).Select((c, i) => (c, SplitNames.State(firstValue + i)))];
    }

    public TableSchema Events { get; }

    public RowIdentity Identity { get; }

    /// <summary>The columns by which states are grouped, and their names in a state.</summary>
    public IReadOnlyList<(ColumnSchema Column, string State)> Key { get; }

    /// <summary>The other columns, and their names in a state.</summary>
    public IReadOnlyList<(ColumnSchema Column, string State)> Values { get; }

    /// <summary>The columns whose value is the same in all versions of a row, so that rows can be hash-partitioned by them.</summary>
    public IReadOnlyList<(ColumnSchema Column, string State)> Stable => Identity == RowIdentity.Arrival ? Values : Key;

    /// <summary>Of plain events: the state's column with the partition that they came through.</summary>
    public string PartitionState => Key[1].State;

    /// <summary>Whether a column may hold a placeholder for the value of the version before.</summary>
    public bool MayBeUnavailable(ColumnSchema column) =>
        Identity == RowIdentity.PrimaryKey && column.Type == "VARCHAR" && Values.Any(value => value.Column == column);

    /// <summary>The SQL for a column of the query, over a merged state.</summary>
    public string ValueOf(string column) => column switch
    {
        Enqueued => $"make_timestamp({TableState.UpdatedAt})",
        Arrival => $"((CAST({Key[0].State} AS HUGEINT) << 63) + {Key[2].State})",
        Sequence => $"({TableState.Position} >> {RecordBits})",
        _ => Key.Concat(Values).First(stored => stored.Column.Name == column) is var (own, state) && MayBeUnavailable(own)
            ? $"nullif({state}, {UnavailableValue.Literal})"
            : state,
    };

    /// <summary>The SQL over its events for each column of a state that it has a value for.</summary>
    public Dictionary<string, string> StateOfEvent(string copies)
    {
        var deleted = Identity == RowIdentity.Arrival ? "false" : Retractions.IsGone;
        var position = $"({Sequence} << {RecordBits}) + least(row_number() OVER (), (1 << {RecordBits}) - 1)";
        var state = Key.ToDictionary(key => key.State, key => key.Column.Name switch
        {
            Arrived => $"epoch_us({Enqueued})",
            Partition => StatementValues.Fifth,
            Position => position,
            var name => SqlText.Name(name),
        });
        var hasVersions = Identity != RowIdentity.Values;
        state[TableState.UpdatedAt] = hasVersions ? $"epoch_us({Enqueued})" : "0";
        state[TableState.Position] = hasVersions ? position : "0";
        state[TableState.Deleted] = hasVersions ? deleted : "false";
        if (!hasVersions) state[copies] = $"CASE WHEN {deleted} THEN -1 ELSE 1 END";
        foreach (var (column, name) in Values)
        {
            var value = SqlText.Name(column.Name);
            state[name] = $"CASE WHEN NOT {deleted} THEN {(MayBeUnavailable(column) ? UnavailableValue.Normalize(value) : value)} END";
        }

        return state;
    }
}
