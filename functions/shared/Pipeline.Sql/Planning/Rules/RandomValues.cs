using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Prepares a plan with <c>random()</c> or <c>uuid()</c> for splitting. Later rules copy the expressions of aggregates, windows and
/// keys, so such a value first becomes a column, which only one operator computes.
/// </summary>
internal sealed class RandomValues(ExpressionCompiler compiler)
{
    /// <summary>A column with a random number from 0 to 1.</summary>
    public static Assignment NewKey(ExpressionCompiler compiler) =>
        new(compiler.NewColumn("random()", "DOUBLE"), new SqlExpr("random()", []) { IsVolatile = true });

    /// <summary>Whether an operator may emit other rows each time that it runs. An aggregate only samples its values.</summary>
    public static bool AreDrawnBy(PlanNode node) => node is not AggregateNode && node.Expressions.Any(value => value.IsVolatile);

    /// <exception cref="CannotSplitException">A random value stands where it cannot be a column.</exception>
    public PlanNode Run(PlanNode node)
    {
        node = node.MapInputs(Run);
        if (node is OpaqueNode opaque && compiler.ParseQuery(opaque.Query.Text).Everything().Any(FunctionRewriter.DrawsRandomly))
            throw new CannotSplitException("it has a random value in VALUES, a table function, PIVOT or a recursive CTE");
        if (!node.Expressions.Any(value => value.IsVolatile)) return node;
        if (node.OuterColumns().Count > 0) throw new CannotSplitException("it has a random value in a correlated subquery");
        var drawn = new List<Assignment>();
        return node switch
        {
            ProjectNode or FilterNode or UnnestNode => node,
            AggregateNode aggregate => aggregate with
            {
                Groups = [.. aggregate.Groups.Select(group => group with { Value = ColumnFor(group.Value, drawn) })],
                Calls = [.. aggregate.Calls.Select(call => WithColumns(call, drawn))],
                Input = aggregate.Input.Extend(drawn),
            },
            WindowNode window => (window with
            {
                Calls = [.. window.Calls.Select(call => WithColumns(call, drawn))],
                Input = window.Input.Extend(drawn),
            }).Select(window.Columns),
            _ => throw new CannotSplitException("it has a random value in the condition of an outer join, or before IN"),
        };
    }

    private SqlExpr ColumnFor(SqlExpr value, List<Assignment> drawn)
    {
        if (!value.IsVolatile) return value;
        drawn.AddRange(compiler.Define([value], areRowWise: false));
        return SqlExpr.Of(drawn[^1].Column);
    }

    // The call with columns in place of its random arguments, keys and filter.
    private Assignment WithColumns(Assignment call, List<Assignment> drawn)
    {
        if (!call.Value.IsVolatile) return call;
        var written = compiler.Parse([call.Value.Text])[0];
        var tree = written.Replace(part => !ReferenceEquals(part, written) && IsRandom(part)
            ? TreeBuilder.Column(ColumnFor(compiler.Compile(part), drawn).Text) : null);
        return call with { Value = compiler.Compile(tree), PartitionBy = [.. call.PartitionBy.Where(key => !key.IsVolatile)] };
    }

    private static bool IsRandom(JsonObject part) => part.IsExpression() && part.Everything().Any(FunctionRewriter.IsVolatile);
}
