using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The parts of a bound call of a window function.</summary>
internal sealed class OverCall(ExpressionCompiler compiler, Assignment call)
{
    public JsonObject Tree { get; } = compiler.Parse([call.Value.Text])[0];

    public PlanColumn Column => call.Column;

    /// <summary>Whether its frame is all rows up to the current one.</summary>
    public bool IsOfAllBefore => !Tree.Objects("arg_orders").Any() && Tree.Text("start") == "UNBOUNDED_PRECEDING"
        && Tree.Text("end").StartsWith("CURRENT_ROW", StringComparison.Ordinal) && Tree.Text("exclude_clause") == "NO_OTHER";

    public bool IsRowNumber => Tree.Type() == "WINDOW_ROW_NUMBER";

    public List<SqlExpr> Partitions => [.. Tree.Objects("partitions").Select(compiler.Compile)];

    public List<SortKey> Order => [.. Tree.Objects("orders").Select(order => new SortKey(
        compiler.Compile(order.Object("expression")!), order.Type() == "DESCENDING", order.Text("null_order") == "NULLS FIRST"))];

    /// <summary>The call with more keys in PARTITION BY, and more at the end of ORDER BY.</summary>
    public Assignment With(IReadOnlyList<SqlExpr> partitions, IReadOnlyList<SortKey> order)
    {
        var text = call.Value.Text;
        var words = SqlTokens.Spans(text).Select(span => (span.Start, Text: text[span.Start..span.End])).ToList();
        var over = words.FindLast(word => word.Text == "OVER").Start;
        var frame = words.Where(word => word.Start > over && word.Text is "ROWS" or "RANGE" or "GROUPS" or "EXCLUDE")
            .Select(word => text[word.Start..]).FirstOrDefault(")");
        var clauses = Clause("PARTITION BY", partitions.Union(Partitions).Select(key => key.Text))
            + Clause("ORDER BY", Order.Concat(order).Select(key => $"{key.Value} {key.Direction}"));
        var value = compiler.FromText($"{text[..over]}OVER ({clauses}{frame}");
        return call with { Value = value, PartitionBy = [.. partitions.Union(call.PartitionBy)] };
    }

    /// <summary>The OVER clause of a call.</summary>
    public static string WindowOf(Assignment call)
    {
        var text = call.Value.Text;
        return text[SqlTokens.Spans(text).Last(span => text[span.Start..span.End] == "OVER").Start..];
    }

    /// <summary>A clause and a space; nothing without items.</summary>
    public static string Clause(string keywords, IEnumerable<string> items) =>
        string.Join(", ", items) is { Length: > 0 } list ? $"{keywords} {list} " : "";
}
