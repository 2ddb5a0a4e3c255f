using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The rows that a window's aggregate covers.</summary>
internal enum WindowExtent
{
    /// <summary>All of its partition.</summary>
    Partition,

    /// <summary>From the start of the partition to the current row.</summary>
    UpToRow,

    /// <summary>From the start of the partition to the last peer of the current row.</summary>
    UpToPeers,

    Other,
}

/// <summary>A window function of a plan, with its parts.</summary>
internal sealed class WindowCallTree(ExpressionCompiler compiler, Assignment call, JsonObject tree)
{
    public Assignment Call => call;

    public string Name { get; } = tree.Text("function_name").ToLowerInvariant();

    public bool IsAggregate => tree.Type() == "WINDOW_AGGREGATE";

    public IReadOnlyList<SqlExpr> Arguments => field ??= [.. tree.Objects("children").Select(compiler.Compile)];

    public IReadOnlyList<SqlExpr> Partitions => field ??= [.. tree.Objects("partitions").Select(compiler.Compile)];

    public IReadOnlyList<SortKey> Orders => field ??= [.. tree.Objects("orders").Select(order => new SortKey(
        compiler.Compile(order.Object("expression")!), order.Type() == "DESCENDING", order.Text("null_order") == "NULLS FIRST"))];

    /// <summary>Equal for windows with the same PARTITION BY and ORDER BY.</summary>
    public string Specification => $"{string.Join(", ", Partitions)}; {string.Join(", ", Orders.Select(o => $"{o.Value} {o.Direction}"))}";

    public bool IsDistinct => tree.Flag("distinct");

    /// <summary>Whether it has no collation, IGNORE NULLS, EXCLUDE, or order among its arguments.</summary>
    public bool IsPlain => !tree.Flag("ignore_nulls") && tree.Text("exclude_clause") == "NO_OTHER" && !tree.Objects("arg_orders").Any()
        && !tree.Everything().Any(node => node.IsExpression("COLLATE"));

    public WindowExtent Extent => (tree.Text("start"), tree.Text("end")) switch
    {
        ("UNBOUNDED_PRECEDING", "UNBOUNDED_FOLLOWING") => WindowExtent.Partition,
        ("UNBOUNDED_PRECEDING", "CURRENT_ROW_RANGE") => Orders.Count == 0 ? WindowExtent.Partition : WindowExtent.UpToPeers,
        ("UNBOUNDED_PRECEDING", "CURRENT_ROW_ROWS") => WindowExtent.UpToRow,
        _ => WindowExtent.Other,
    };

    /// <summary>The argument of ntile; null unless it is a literal.</summary>
    public long? Tiles => tree.Objects("children").FirstOrDefault().WholeNumber();

    /// <summary>The offset of lag or lead; null unless it is a literal.</summary>
    public long? Offset => tree.Object("offset_expr") is { } offset ? offset.WholeNumber() : 1;

    /// <summary>The default of lag or lead.</summary>
    public string Default => tree.Object("default_expr") is { } value ? compiler.Compile(value).Text : "NULL";

    /// <summary>Its arguments and its filter, given to this or another aggregate.</summary>
    public string AggregateSql(string name) => $"{name}({(IsDistinct ? "DISTINCT " : "")}{string.Join(", ", Arguments)})"
        + (tree.Object("filter_expr") is { } filter ? $" FILTER ({compiler.Compile(filter)})" : "");
}
