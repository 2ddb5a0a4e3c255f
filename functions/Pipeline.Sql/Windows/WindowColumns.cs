using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The names under which a SELECT gives the start and the end of the windows that its rows are of.</summary>
/// <param name="Starts">Those of the start.</param>
/// <param name="Ends">Those of the end.</param>
internal sealed record WindowColumns(IReadOnlyList<string> Starts, IReadOnlyList<string> Ends)
{
    /// <summary>As a SELECT that groups by a window knows them.</summary>
    public static WindowColumns Own { get; } = new(["window_start"], ["window_end"]);

    /// <summary>As a subquery hands them on.</summary>
    public WindowColumns Through(JsonObject select)
    {
        var renamed = (select.Parent?.Parent as JsonObject)?.Texts("column_name_alias") ?? [];
        var items = select.Objects("select_list").ToList();
        return renamed.Count > 0 && items.Exists(i => i.IsExpression("STAR")) ? new([], []) : new([.. Names(Starts)], [.. Names(Ends)]);

        IEnumerable<string> Names(IReadOnlyList<string> names) => items.SelectMany((item, i) =>
            item.IsExpression("STAR") && !item.Flag("columns") && !item.Objects("replace_list").Any() && !item.Objects("rename_list").Any() ? names
            : Is(item, names) ? [renamed.ElementAtOrDefault(i) ?? (item.Text("alias") is { Length: > 0 } alias ? alias : item.Texts("column_names")[^1])]
            : []);
    }

    /// <summary>Whether an expression is the start.</summary>
    public bool IsStart(JsonObject expression) => Is(expression, Starts);

    /// <summary>Whether rows that are alike in some expressions are of one window.</summary>
    public bool Tell(WindowCall window, IReadOnlyList<JsonObject> expressions)
    {
        var (start, end) = (expressions.Any(IsStart), expressions.Any(e => Is(e, Ends)));
        return window.Function switch { "tumble" or "hop" or "sliding" => start || end, "cumulate" => end, _ => start && end };
    }

    /// <summary>Which columns tell windows apart, for messages.</summary>
    public static string Telling(WindowCall window) =>
        window.Function switch { "tumble" or "hop" or "sliding" => "window_start", "cumulate" => "window_end", _ => "window_start, window_end" };

    private static bool Is(JsonObject expression, IReadOnlyList<string> names) =>
        expression.IsExpression("COLUMN_REF") && names.Contains(expression.Texts("column_names")[^1], StringComparer.OrdinalIgnoreCase);
}
