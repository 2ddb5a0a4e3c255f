using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Creates the columns and expressions of one plan. DuckDB prints their SQL and gives their types.</summary>
internal sealed class ExpressionCompiler(QueryBinder binder, CancellationToken cancellationToken)
{
    public const string Untyped = "the planner cannot determine the type of an expression";

    private const int MaxTitle = 80;

    private readonly Dictionary<string, PlanColumn> _columns = new(StringComparer.Ordinal);

    public SqlParser Parser => binder.Parser;

    /// <summary>Those of the query that was bound last.</summary>
    public PlanGaps Gaps { get; set; } = new(isForStream: false);

    public PlanColumn NewColumn(string title, string type, IReadOnlyList<(string, string)>? origins = null, bool isUntypedNull = false) =>
        Add(new PlanColumn(_columns.Count, title, type) { Origins = origins, IsUntypedNull = isUntypedNull });

    public PlanColumn CopyOf(PlanColumn column) =>
        Add(new PlanColumn(_columns.Count, column.Title, column.Type) { Origins = column.Origins, MaxDistinct = column.MaxDistinct });

    /// <summary>The column that a bound tree is; null for any other expression.</summary>
    public PlanColumn? ColumnOf(JsonObject? tree) => tree?.Texts("column_names") is [var name] ? _columns.GetValueOrDefault(name) : null;

    /// <summary>The expression of SQL that names columns of the plan.</summary>
    public SqlExpr FromText(string sql) => new(sql, [.. PlanColumn.Pattern.Matches(sql).Select(match => _columns[match.Value]).Distinct()]);

    /// <summary>The expression of a bound tree without subqueries.</summary>
    public SqlExpr Compile(JsonObject tree)
    {
        if (ColumnOf(tree) is { } column) return SqlExpr.Of(column);
        var kind = tree.Type();
        switch (kind)
        {
            case SqlExpr.And:
                return SqlExpr.All(tree.Objects("children").Select(Compile));
            case SqlExpr.Or:
                return SqlExpr.Any(tree.Objects("children").Select(Compile));
            case SqlExpr.Equal or SqlExpr.NotDistinct:
                return SqlExpr.Compare(kind, Compile(tree.Object("left")!), Compile(tree.Object("right")!));
        }

        var isStrict = kind == "OPERATOR_IS_NOT_NULL" || (kind.StartsWith("COMPARE_", StringComparison.Ordinal)
            && !kind.Contains("DISTINCT", StringComparison.Ordinal));
        var subject = tree.Object("left") ?? tree.Object("input") ?? tree.Objects("children").FirstOrDefault();
        return FromText(EnsureSame(tree, Print(tree))) with
        {
            Kind = kind,
            Subject = isStrict ? ColumnOf(subject) ?? ColumnOf(tree.Object("right")) : null,
            Range = isStrict ? ValueRange.Of(tree, this) : null,
            Values = Math.Max(1, tree.Objects("children").Count() - 1),
            MaxDistinct = MaxDistinctOf(tree),
            IsVolatile = tree.Everything().Any(FunctionRewriter.IsVolatile),
        };
    }

    /// <summary>The SQL of an expression, without its alias.</summary>
    public string Print(JsonObject tree)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return binder.Parser.PrintExpression(tree);
    }

    public string PrintQuery(JsonObject query) => binder.Parser.Print(query);

    /// <summary>Checks that the SQL that DuckDB printed for a user's query or expression means the same.</summary>
    /// <exception cref="CannotSplitException">It does not, and the query is that of a job.</exception>
    public string EnsureSame(JsonObject tree, string sql)
    {
        var (written, printed) = tree.IsQuery() ? (tree, ParseQuery(sql)) : (tree.Without("alias"), Parse([sql])[0]);
        if (TreeComparer.Difference(written, printed) is { } difference)
            Gaps.PreventSplit($"{PlanGaps.Misprinted}: {difference}");
        return sql;
    }

    public JsonObject ParseQuery(string sql)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return binder.Parser.ParseGenerated(sql);
    }

    public IReadOnlyList<JsonObject> Parse(IEnumerable<string> expressions) => string.Join(", ", expressions) is { Length: > 0 } list
        ? [.. ParseQuery($"SELECT {list}").Objects("select_list").Select(item => item.Copy())] : [];

    public AggregateCall AggregateOf(Assignment call) => new(Parse([call.Value.Text])[0]);

    /// <summary>The pairs of values of which a condition says that the first is not greater than the second.</summary>
    public List<(SqlExpr Lower, SqlExpr Upper)> Inequalities(SqlExpr condition)
    {
        var tree = Parse([condition.Text])[0];
        (SqlExpr, SqlExpr) Pair(string lower, string upper) => (Compile(tree.Object(lower)!), Compile(tree.Object(upper)!));
        return tree.Type() switch
        {
            "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" => [Pair("left", "right")],
            "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO" => [Pair("right", "left")],
            "COMPARE_BETWEEN" => [Pair("lower", "input"), Pair("input", "upper")],
            SqlExpr.Equal => [Pair("left", "right"), Pair("right", "left")],
            _ => [],
        };
    }

    /// <summary>The microseconds of a constant interval; null if it is none, is negative or has months.</summary>
    public async Task<long?> LengthAsync(JsonObject interval) =>
        await binder.IntervalAsync(Print(interval), cancellationToken) is ( >= 0 and var length, 0) ? length : null;

    /// <summary>By how many microseconds an expression over one time column is later than that column; null if it is no time.</summary>
    public async Task<(long Min, long Max)?> ShiftAsync(SqlExpr value)
    {
        var tree = Parse([value.Text])[0];
        if (tree.Text("function_name") == "time_bucket" && tree.Objects("children").ToList() is [var width, var time]
            && ColumnOf(time) is not null)
            return await LengthAsync(width) is { } length ? (-length, 0) : null;
        return PlanColumn.Pattern.Count(value.Text) == 1 ? await binder.ShiftAsync(value.Print(_ => "t"), cancellationToken) : null;
    }

    /// <summary>Gives each expression a new column.</summary>
    /// <param name="values">The expressions.</param>
    /// <param name="areRowWise">Whether each value follows from one row alone.</param>
    public IReadOnlyList<Assignment> Define(IReadOnlyList<SqlExpr> values, bool areRowWise) => Define(values, Types(values), areRowWise);

    /// <summary>The same for expressions whose types are known.</summary>
    public IReadOnlyList<Assignment> Define(IReadOnlyList<SqlExpr> values, IEnumerable<string> types, bool areRowWise) =>
        [.. values.Zip(types, (value, type) => new Assignment(ColumnFor(value, type, areRowWise), value))];

    /// <summary>The types of expressions that can stand in one select list.</summary>
    /// <exception cref="CannotSplitException">They do not bind.</exception>
    public IReadOnlyList<string> Types(IReadOnlyList<SqlExpr> values) => TryTypes(values, Stub) ?? throw new CannotSplitException(Untyped);

    /// <summary>The same; null if they do not bind.</summary>
    /// <param name="values">The expressions.</param>
    /// <param name="from">Writes a subquery with the columns that they reference.</param>
    public IReadOnlyList<string>? TryTypes(IReadOnlyList<SqlExpr> values, Func<IReadOnlyList<PlanColumn>, string> from)
    {
        var computed = values.Where(value => value.AsColumn is null).ToList();
        var select = SqlExpr.Over($"SELECT {string.Join(", ", computed.Select((value, i) => $"{value} AS c{i}"))}", computed);
        var columns = computed.Count == 0 ? [] : TryDescribe($"SELECT * FROM ({select} FROM {from(select.Columns)})");
        if (columns is null) return null;
        var types = new Queue<ColumnSchema>(columns);
        return [.. values.Select(value => value.AsColumn?.Type ?? types.Dequeue().Type)];
    }

    /// <summary>The columns of a SELECT without FROM, over the columns that it references; null if it does not bind.</summary>
    public IReadOnlyList<ColumnSchema>? TryDescribe(SqlExpr select) => TryDescribe($"SELECT * FROM ({select} FROM {Stub(select.Columns)})");

    /// <summary>The columns of a query that reads no table; null if it does not bind.</summary>
    public IReadOnlyList<ColumnSchema>? TryDescribe(string sql)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return binder.TryDescribeConstant(PlanColumn.Canonicalize(sql));
    }

    /// <summary>A subquery with these columns and no rows.</summary>
    public static string Stub(IReadOnlyList<PlanColumn> columns) => columns.Count == 0 ? $"(SELECT 1 AS {SplitNames.None})"
        : $"({SqlText.EmptySelect(columns.Select(column => new ColumnSchema(column.Name, column.Type)))})";

    /// <summary>A <see cref="Stub"/> that is empty even if it has no columns.</summary>
    public static string NoRows(IReadOnlyList<PlanColumn> columns) =>
        columns.Count == 0 ? $"(SELECT 1 AS {SplitNames.None} WHERE false)" : Stub(columns);

    private PlanColumn ColumnFor(SqlExpr value, string type, bool isRowWise)
    {
        var origins = isRowWise && !value.IsVolatile && value.Columns.All(column => column.Origins is not null)
            ? value.Columns.SelectMany(column => column.Origins!).Distinct().ToList() : null;
        var title = value.Title is { Length: > MaxTitle } whole ? $"{whole[..MaxTitle]}…" : value.Title;
        return value.MaxDistinct is { } max ? Add(new PlanColumn(_columns.Count, title, type) { Origins = origins, MaxDistinct = max })
            : NewColumn(title, type, origins, value.Text == "NULL");
    }

    private PlanColumn Add(PlanColumn column) => _columns[column.Name] = column;

    // The commonest ways to make few groups of many values.
    private static double? MaxDistinctOf(JsonObject tree) => tree.Text("function_name") switch
    {
        "%" => Math.Abs((double?)tree.Objects("children").Last().WholeNumber() ?? double.NaN) is var divisor and > 0 ? divisor : null,
        "year" or "quarter" or "month" or "week" or "day" or "dayofweek" or "hour" or "minute" => 60,
        _ => tree.IsExpression("CASE") && tree.Objects("case_checks").Select(check => check.Object("then_expr")!)
            .Append(tree.Object("else_expr")!).All(AggregateStates.IsConstant) ? tree.Objects("case_checks").Count() + 1 : null,
    };
}
