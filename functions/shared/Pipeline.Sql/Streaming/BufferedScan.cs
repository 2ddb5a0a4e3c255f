namespace Pipeline.Sql;

/// <summary>How far back an operator looks from an event, and so what is buffered of each key.</summary>
/// <param name="Length">The events of so many microseconds.</param>
/// <param name="Rows">So many events, however old.</param>
/// <param name="AreFirst">Whether these are the first ones, and not the last.</param>
/// <param name="WithValue">The expression that must not be null in these; null if all count.</param>
internal sealed record LookBack(long Length = 0, long Rows = 0, bool AreFirst = false, SqlExpr? WithValue = null);

/// <summary>A plan over one scan of a source, which reads the source's buffered events in its place.</summary>
internal sealed class BufferedScan
{
    private readonly BoundStream _query;
    private readonly PlanNode _plan;
    private readonly PlanColumn _rowId;

    public BufferedScan(BoundStream query, PlanNode plan)
    {
        _query = query;
        _plan = plan;
        Scan = query.Scans(plan).First();
        Time = query.TimeOf(Scan) ?? query.Compiler.NewColumn(Events.TimeColumn, "TIMESTAMP");
        Batch = query.Compiler.NewColumn(HistoryPlan.Batch, "BIGINT");
        Sequence = query.Compiler.NewColumn(StoredTable.Sequence, "BIGINT");
        _rowId = query.Compiler.NewColumn("rowid", "BIGINT");
    }

    public ScanNode Scan { get; }

    public PlanColumn Time { get; }

    public PlanColumn Batch { get; }

    public PlanColumn Sequence { get; }

    public int Source => _query.SourceOf(Scan);

    public EventTable Events => _query.EventsOf(Scan);

    public string IsDue => HistoryPlan.IsDue(Time.Name, Batch.Name);

    /// <summary>The events whose rows are due, under the names of the source's columns.</summary>
    public string DueSql =>
        $"(FROM {HistoryPlan.TableName(Source)} WHERE {HistoryPlan.IsDue(SqlText.Name(Events.TimeColumn), HistoryPlan.Batch)})";

    /// <summary>The plan over the events that meet a condition.</summary>
    public PlanNode Where(string condition)
    {
        List<PlanColumn> columns = [.. Scan.Read.Union([Time, Batch, Sequence, _rowId])];
        var buffered =
            new ScanNode(Scan.Table with { Name = HistoryPlan.TableName(Source) }, columns, [_query.Compiler.FromText(condition)]);
        var plan = StreamShape.Replace(_plan, Scan, buffered);
        return _query.FollowsTimeThroughSubqueries ? PassThrough(plan) : plan;

        PlanNode PassThrough(PlanNode node)
        {
            node = node.MapInputs(PassThrough);
            if (node is not ProjectNode project) return node;
            var dropped = project.Input.Columns.Intersect(columns).Except(project.Columns);
            return project with { Items = [.. project.Items, .. dropped.Select(column => new Assignment(column, SqlExpr.Of(column)))] };
        }
    }

    /// <summary>The column of the scan that a value over the plan is; null if it is computed.</summary>
    public PlanColumn? ColumnOf(SqlExpr value) =>
        value.AsColumn is { } column ? Scan.Read.FirstOrDefault(read => CopiesOf(read).Contains(column)) : null;

    /// <summary>Whether a column of the plan is the event time.</summary>
    public bool IsTime(PlanColumn? column) => column is not null && CopiesOf(Time).Contains(column);

    private HashSet<PlanColumn> CopiesOf(PlanColumn read) =>
        _query.FollowsTimeThroughSubqueries ? StreamShape.CopiesOf(read, _plan) : [read];

    private SqlExpr InScan(SqlExpr value) => ColumnOf(value) is { } read && read != value.AsColumn ? SqlExpr.Of(read) : value;

    /// <summary>The equalities of its columns with those of another scan. Values of different types would be hashed differently.</summary>
    public List<JoinKey> EqualColumns(BufferedScan other, IEnumerable<SqlExpr> conditions) =>
    [
        .. JoinKey.Pairs(conditions, [.. Scan.Read.SelectMany(CopiesOf)], [.. other.Scan.Read.SelectMany(other.CopiesOf)])
            .Select(key => key with { Left = InScan(key.Left), Right = other.InScan(key.Right) }).DistinctBy(key => (key.Left, key.Right))
            .Where(key => !key.MatchesNulls && key.Left.AsColumn is { } column && column.Type == key.Right.AsColumn?.Type),
    ];

    /// <summary>The columns that bring its events together with those of another scan. An event is in one partition only.</summary>
    public List<string> KeysWith(BufferedScan other, IEnumerable<SqlExpr> conditions) =>
        [.. EqualColumns(other, conditions).Where(key => Source != other.Source || key.Left.Title == key.Right.Title)
            .Select(key => key.Left.Title)];

    /// <summary>Whether a condition says that its event is after that of another scan, or at the same time.</summary>
    public bool IsAfter(BufferedScan other, SqlExpr condition) =>
        _query.Compiler.Inequalities(condition) is [var (earlier, later)] && other.IsTime(earlier.AsColumn) && IsTime(later.AsColumn);

    /// <summary>A query for the row ids of the first or last events of each key before the horizon; null if none are needed.</summary>
    /// <param name="conditions">Which events count, beside the plan's own conditions: others would push them out.</param>
    /// <param name="keys">The key.</param>
    /// <param name="needs">What is needed of each key.</param>
    public string? RetainedSql(IReadOnlyList<SqlExpr> conditions, IEnumerable<SqlExpr> keys, IEnumerable<LookBack> needs)
    {
        var tests = needs.Where(need => need.Rows > 0).GroupBy(Order)
            .Select(same => $"row_number() OVER ({same.Key}) <= {SqlText.Number(same.Max(need => need.Rows))}").ToList();
        if (tests.Count == 0) return null;
        var isRetained =
            new Assignment(_query.Compiler.NewColumn("retained", "BOOLEAN"), _query.Compiler.FromText(string.Join(" OR ", tests)));
        var ranked = new WindowNode(Where($"{Time} < {HistoryPlan.Time(1)}").Where(conditions), [isRetained]);
        return SqlNode.Statement(StreamShape.Prune(ranked.Where([SqlExpr.Of(isRetained.Column)]).Select([_rowId])));

        string Order(LookBack need)
        {
            var direction = need.AreFirst ? "ASC" : "DESC";
            var partitions = keys.Select(key => key.Text).Concat(need.WithValue is { } value ? [$"({value}) IS NULL"] : []);
            return $"{OverCall.Clause("PARTITION BY", partitions)}ORDER BY {Time} {direction}, {Sequence} {direction}";
        }
    }
}
