using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The logical plan of a stream's query, as it was bound: no predicate is pushed down, and no column is pruned.</summary>
internal sealed class BoundStream(
    ExpressionCompiler compiler, IReadOnlyList<EventTable> sources, PlanNode root, Lazy<BoundStream>? withPlainWindows)
    : StreamShape(compiler, [.. sources.Select(source => source.Schema.Name)])
{
    private readonly Dictionary<PlanNode, PlanNode> _parents = new(
        root.Descendants().SelectMany(node => node.Inputs.Select(input => KeyValuePair.Create(input, node))),
        ReferenceEqualityComparer.Instance);

    public required string Sql { get; init; }

    public required JsonObject Written { get; init; }

    /// <inheritdoc cref="StreamPlan.HasCallsAcrossWindows"/>
    public bool HasCallsAcrossWindows { get; init; }

    public required IReadOnlyList<ColumnSchema> Result { get; init; }

    /// <summary>The query as one operator over its tables.</summary>
    public required Lazy<OpaqueNode> Opaque { get; init; }

    public PlanNode Root { get; } = root;

    /// <summary>Whether conditions may be moved, and rows be stored or shuffled between any two operators.</summary>
    public bool CanSplit => WhyNotSplit is null;

    public string? WhyNotSplit { get; } = root.Descendants().FirstOrDefault(node => node.WhyNotSplit is not null)?.WhyNotSplit;

    public IReadOnlyList<EventTable> Sources { get; } = sources;

    public StreamRules Rules => Sources[0].Rules;

    public bool HasDeletes => Sources.Any(source => source.Rules.HasDeletes);

    /// <summary>Its windows, from the outside in.</summary>
    public IEnumerable<TimeWindowNode> Windows => Root.Descendants().OfType<TimeWindowNode>();

    public bool HasWindowsOfEventTime =>
        Windows.All(node => Sources.Any(source => SqlNames.Same(source.TimeColumn, node.Window.Call.TimeColumn)));

    /// <summary>The query as a batch job has it: its windows are plain grouping keys, and never close.</summary>
    public BoundStream WithPlainWindows => withPlainWindows?.Value ?? this;

    public EventTable EventsOf(ScanNode scan) => Sources[SourceOf(scan)];

    /// <summary>The column of a scan that drives the watermark; null if the query cannot see it.</summary>
    public PlanColumn? TimeOf(ScanNode scan) => scan.Read.FirstOrDefault(column => SqlNames.Same(column.Title, EventsOf(scan).TimeColumn));

    /// <summary>The scans of reference tables in a plan.</summary>
    public IEnumerable<ScanNode> References(PlanNode plan) => plan.Descendants().OfType<ScanNode>().Where(scan => SourceOf(scan) < 0);

    /// <summary>The operators above one, from the inside out.</summary>
    public IEnumerable<PlanNode> Above(PlanNode node)
    {
        for (var parent = _parents.GetValueOrDefault(node); parent is not null; parent = _parents.GetValueOrDefault(parent))
            yield return parent;
    }

    /// <summary>The last operator of the SELECT that an operator belongs to.</summary>
    public PlanNode SelectOf(PlanNode node) => Above(node).Prepend(node).First(own => own.Syntax is not null);

    public bool AreInOneSelect(PlanNode one, PlanNode other) => ReferenceEquals(SelectOf(one), SelectOf(other));

    /// <summary>Whether an operator reads its sources without a subquery in between.</summary>
    public bool ReadsDirectly(PlanNode node) => Scans(node).All(scan => AreInOneSelect(scan, node));

    /// <summary>
    /// Whether event time passes through subqueries, CTEs and views. The stored queries of earlier versions keep their plans, and so does
    /// a query that stores its events for a time to live.
    /// </summary>
    public bool FollowsTimeThroughSubqueries =>
        CanSplit && (Rules.HasViewWatermark || Rules is { HasEarlierSemantics: false, Layout: >= StateLayout.Release16, Ttl: null });

    /// <summary>Whether each input of an operator has the rows of one scan of a source, with their event time.</summary>
    public bool ReadsEvents(PlanNode node) =>
        ReadsDirectly(node) || (FollowsTimeThroughSubqueries && node.Inputs.All(input => Scans(input).Count() <= 1));

    /// <summary>The conditions that the rows of an operator must meet before they are grouped or projected.</summary>
    public IEnumerable<SqlExpr> ConditionsOn(PlanNode node) => Above(node)
        .TakeWhile(own => own is FilterNode or ApplyNode or JoinNode or InnerJoinNode)
        .OfType<FilterNode>().SelectMany(own => own.Conditions);

    /// <summary>The rows of an operator that needs all of its input, with the error for a stream that may not store that.</summary>
    public ChangingRows Unbounded(PlanNode node, string message)
    {
        var select = SelectOf(node).Syntax!;
        var place = node switch
        {
            JoinNode or InnerJoinNode => select.Object("from_table"),
            WindowNode => RowWise.OwnExpressions(select).FirstOrDefault(own => own.IsExpression("WINDOW")),
            SortNode => select.Objects("modifiers").FirstOrDefault(),
            _ => null,
        };
        return new ChangingRows(new SqlException(SqlErrorKind.Forbidden, message + ".", SqlPosition.Of(place ?? select, Sql)));
    }
}
