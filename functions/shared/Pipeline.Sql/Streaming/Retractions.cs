namespace Pipeline.Sql;

/// <summary>
/// Makes totals and windows follow rows that change: each aggregate becomes sums in which a retracted row counts negatively.
/// <code>
/// select k, avg(x) from changes group by k
///
/// Project k, total / values ← Filter rows > 0 ← Aggregate total = sum(±x), values = sum(±1 unless x is null), rows = sum(±1) by k
/// </code>
/// </summary>
internal sealed class Retractions
{
    /// <summary>The column that is true for a row that is gone.</summary>
    public const string Gone = "__retracted";

    /// <summary>The condition for a row that is gone. Without Debezium, the column is a string.</summary>
    public const string IsGone = $"coalesce(CAST({Gone} AS VARCHAR) = 'true', false)";

    /// <summary>The column with the time at which the database made a change, in the sources of a temporal join.</summary>
    public const string ChangedAt = "__changed_at";

    private const string Advice = "For any query over the table's current rows, set \"format\": \"debezium\" and omit the paths. "
        + "To aggregate the changes themselves, add a column from the previous row image, with a path such as $.before.id";

    private readonly BoundStream _query;
    private readonly PlanColumn _gone;
    private readonly bool _countsValues;
    private readonly List<Assignment> _sums = [];
    private readonly List<Assignment> _results;
    private readonly List<SqlExpr> _hasRows = [];

    /// <param name="query">The query.</param>
    /// <param name="node">An aggregation by a window, without a <see cref="FindProblem">problem</see>.</param>
    /// <param name="isTotal">Whether that is the window of running totals.</param>
    public Retractions(BoundStream query, AggregateNode node, bool isTotal)
    {
        _query = query;
        _gone = query.Compiler.NewColumn(Gone, "BOOLEAN");
        // Stored states of such totals have no count of values, by which a sum of none would be null.
        _countsValues = query.Rules.Changelog != ChangelogKind.Implied || !isTotal;

        // States are stored by position, and the count of rows comes after those of HAVING.
        _results = [.. node.Groups.Select(group => Assignment.Keep(group.Column)), .. node.Calls.Take(node.CallsUpToHaving).Select(Follow)];
        var hasOneRow = (isTotal || query.Rules.EmptyWindows) && node.Groups.Count == 2;
        if (!hasOneRow) _hasRows.Add(query.Compiler.FromText($"{Sum(Sign, "")} > 0"));
        _results.AddRange(node.Calls.Skip(node.CallsUpToHaving).Select(Follow));
        Sums = node with { Input = query.Expose(node.Input, _gone), Calls = _sums };
    }

    /// <summary>The aggregation whose states are stored.</summary>
    public AggregateNode Sums { get; }

    private string Sign => $"CASE WHEN {_gone} THEN -1 ELSE 1 END";

    /// <summary>Why an aggregation cannot take a row away again; null if it can.</summary>
    public static string? FindProblem(BoundStream query, AggregateNode node)
    {
        if (TimeWindowNode.Below(node)?.Window.Call is { } window
            && (window.Slide == 0 || SqlNames.Same(window.TimeColumn, StoredTable.Enqueued)))
            return $"Only totals and tumble, hop and cumulate windows over a row's time support retractions. {Advice}";
        if (!query.ReadsDirectly(node))
            return "Aggregates over a changelog must read it in the outermost FROM. Use FROM events, without a subquery";
        if (query.Rules.Layout >= StateLayout.Release16 && query.References(node).Any())
            return $"A row cannot be retracted through a reference table, which may have changed since the row was added. {Advice}";
        var calls = node.Calls.Where(call => !GroupBinder.IsGrouping(call.Value)).Select(query.Compiler.AggregateOf);
        return calls.FirstOrDefault(call => call.IsDistinct || !IsSum(call)) is not { } other ? null
            : $"{other.Name}({(other.IsDistinct ? "DISTINCT …" : "…")}) does not support retractions; sum, count and avg do. {Advice}";

        bool IsSum(AggregateCall call) => call.Name is "count" or "count_star" or "count_if" or "countif"
            || (call.Name is "sum" or "avg" or "mean" && CanBeNegated(query.Compiler.Print(call.Arguments[0])));

        bool CanBeNegated(string value) => query.Compiler.TryDescribe(query.Compiler.FromText($"SELECT sum(-({value}))")) is not null;
    }

    /// <summary>The rows of the original aggregation, from those of <see cref="Sums"/>.</summary>
    public PlanNode Finish(PlanNode sums) => new ProjectNode(sums.Where(_hasRows), _results);

    private Assignment Follow(Assignment item)
    {
        if (GroupBinder.IsGrouping(item.Value))
        {
            _sums.Add(item);
            return Assignment.Keep(item.Column);
        }

        var compiler = _query.Compiler;
        var call = compiler.AggregateOf(item);
        var filter = call.Filter is { } condition ? $" FILTER ({compiler.Print(condition)})" : "";
        var value = call.Arguments is [var argument] ? $"({compiler.Print(argument)})" : "";
        var sql = call.Name switch
        {
            "sum" => _countsValues ? $"CASE WHEN {Values()} > 0 THEN {Total()} END" : Total(),
            "avg" or "mean" => $"{Total()} / nullif({Values()}, 0)",
            "count_if" or "countif" when _query.Rules.Layout >= StateLayout.Release16 => $"CASE WHEN {Values()} > 0 THEN {Matches()} END",
            "count_if" or "countif" => Matches(),
            _ => value == "" ? Count(Sign) : Values(),
        };
        return item with { Value = compiler.FromText($"CAST({sql} AS {item.Column.Type})") };

        string Count(string weight) => $"CAST(greatest({Sum(weight, filter)}, 0) AS BIGINT)";

        string Values() => Count($"CASE WHEN {value} IS NULL THEN 0 ELSE {Sign} END");

        string Matches() => Sum($"CASE WHEN NOT coalesce({value}, false) THEN 0 ELSE {Sign} END", filter);

        // An unsigned integer would wrap around when it is negated.
        string Total() => DuckDbType.Parse(compiler.Types([compiler.FromText(value)])[0]) switch
        {
            { Name: "DOUBLE" or "FLOAT" } when _query.Rules.Layout > StateLayout.Release11 =>
                ExactSum.Sql(value, Sign, part => Sum(part, filter)),
            { IsInteger: true, Name: ['U', ..] } => Signed($"CAST({value} AS HUGEINT)"),
            _ => Signed(value),
        };

        string Signed(string number) => Sum($"CASE WHEN {_gone} THEN -{number} ELSE {number} END", filter);
    }

    // The column of a sum, which is added at its first use.
    private string Sum(string value, string filter)
    {
        var call = _query.Compiler.FromText($"sum({value}){filter}");
        if (!_sums.Exists(sum => sum.Value == call)) _sums.AddRange(_query.Compiler.Define([call], areRowWise: false));
        return _sums.Find(sum => sum.Value == call)!.Column.Name;
    }
}
