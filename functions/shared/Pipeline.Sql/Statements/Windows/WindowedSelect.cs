using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// A SELECT that groups by a time window. Tells which of its OVER calls run across windows; the others apply to each window.
/// </summary>
internal sealed class WindowedSelect
{
    private const string Start = "window_start";
    private const string End = "window_end";

    private readonly List<JsonObject> _items;
    private readonly List<JsonObject> _windows;
    private readonly List<JsonObject> _keys;

    public WindowedSelect(JsonObject select)
    {
        Syntax = select;
        _items = [.. select.Objects("select_list")];
        var groups = select.Objects("group_expressions").ToLookup(WindowReader.IsCall);
        _windows = [.. groups[true]];
        _keys = [.. groups[false].Select(key => ItemAt(key) ?? key).Where(key => !StoredWindows.IsWindowName(key))];
    }

    public JsonObject Syntax { get; }

    /// <summary>The SELECTs of a query that have an OVER call across their windows, from the inside out.</summary>
    public static List<JsonObject> WithCallsAcrossWindows(JsonObject query) =>
    [
        .. query.Everything().Where(node => node.Objects("group_expressions").Any(WindowReader.IsCall))
            .Where(select => new WindowedSelect(select).CallsAcrossWindows().Count > 0).Reverse(),
    ];

    public List<JsonObject> CallsAcrossWindows() =>
        [.. RowWise.OwnExpressions(Syntax).Where(node => node.IsExpression("WINDOW") && IsAcrossWindows(Expand(node)))];

    /// <summary>Whether an expanded expression is an OVER call that is ordered by the window's time, or spans a period of that.</summary>
    public bool IsAcrossWindows(JsonObject call)
    {
        if (!call.IsExpression("WINDOW")) return false;
        var partitions = call.Objects("partitions").ToList();
        var bounds = partitions.Where(StoredWindows.IsWindowName).SelectMany(BoundsIn).ToHashSet();
        if (IdentifyWindow(bounds)) return false;
        var orders = call.Objects("orders").Concat(call.Objects("arg_orders")).ToList();
        if (orders.SelectMany(BoundsIn).Any()) return true;
        if (bounds.Count > 0) return false;

        // PARTITION BY date_trunc('day', window_start) is a period. PARTITION BY window_end - window_start is a size.
        if (partitions.SelectMany(BoundsIn).Distinct().Count() == 1) return true;

        // ORDER BY max(time) ranks the groups of a window, unless a partition has only one of them.
        var times = _windows.SelectMany(window => window.Objects("children").Take(1)).SelectMany(NamesIn);
        return orders.SelectMany(NamesIn).Intersect(times, StringComparer.OrdinalIgnoreCase).Any()
            && _keys.TrueForAll(key => partitions.Exists(partition => AreSame(partition, key)));
    }

    /// <summary>A copy of an expression of the SELECT, with the select items in place of their aliases.</summary>
    public JsonObject Expand(JsonObject expression)
    {
        // An item sees only the aliases before it.
        var own = expression.Ancestors().Prepend(expression).Select(node => _items.IndexOf(node)).FirstOrDefault(at => at >= 0, -1);
        var visible = own < 0 ? _items : _items[..own];
        return expression.Replace(node =>
        {
            if (!node.IsExpression()) return null;
            if (HasOwnScope(node) || StoredWindows.IsWindowName(node) || _keys.Exists(key => AreSame(key, node))) return node.Copy();
            if (node.Texts("column_names") is not [var name]) return null;
            var named = visible.FindLast(item => SqlNames.Same(item.Text("alias"), name));
            return named is null ? null : Expand(named).WithAlias(node.Text("alias"));
        });
    }

    /// <summary>The select item that a position in GROUP BY stands for; null for any other key.</summary>
    public JsonObject? ItemAt(JsonObject key) =>
        key.WholeNumber() is { } position && position >= 1 && position <= _items.Count ? _items[(int)position - 1] : null;

    /// <summary>Whether two expressions are equal, but for the case and the tables of two plain columns.</summary>
    public static bool AreSame(JsonObject one, JsonObject other) => (one.Texts("column_names"), other.Texts("column_names")) switch
    {
        ([var name], [.., var last]) => SqlNames.Same(name, last),
        ([.., var last], [var name]) => SqlNames.Same(name, last),
        _ => TreeComparer.SameExpression(one, other),
    };

    private static bool HasOwnScope(JsonObject node) => AggregateCall.Is(node) || node.Text("class") is "SUBQUERY" or "LAMBDA";

    private static IEnumerable<string> NamesIn(JsonObject node) =>
        node.Everything().SelectMany(own => own.Texts("column_names").TakeLast(1));

    // Within an aggregate, these names are columns of the grouped rows.
    private static IEnumerable<string> BoundsIn(JsonObject node)
    {
        if (StoredWindows.IsWindowName(node)) return [node.Texts("column_names")[0].ToLowerInvariant()];
        return HasOwnScope(node) ? [] : node.Below().SelectMany(BoundsIn);
    }

    private bool IdentifyWindow(HashSet<string> bounds) => _windows.ConvertAll(call => call.Text("function_name").ToLowerInvariant()) switch
    {
        ["tumble" or "hop" or "sliding"] => bounds.Count > 0,
        ["cumulate"] => bounds.Contains(End),
        _ => bounds.Contains(Start) && bounds.Contains(End),
    };
}
