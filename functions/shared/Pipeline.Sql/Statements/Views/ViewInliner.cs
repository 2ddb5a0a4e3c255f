using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Replaces the references to plain views in a query by their definitions.</summary>
internal sealed class ViewInliner
{
    // Views that each read the one before twice would otherwise grow exponentially.
    private const int MaxReferences = 500;
    private const int MaxDepth = 32;

    private readonly QueryBinder _binder;
    private readonly Func<string, ViewDefinition?> _find;
    private readonly Func<string, bool> _isHidden;
    private readonly HashSet<string> _tables = new(StringComparer.OrdinalIgnoreCase);
    private int _references;

    private ViewInliner(QueryBinder binder, Func<string, ViewDefinition?> find, Func<string, bool> isHidden)
    {
        _binder = binder;
        _find = find;
        _isHidden = isHidden;
    }

    /// <summary>The query without views, and the names of all tables and views that it reads, directly or not.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="find">
    /// Gives the view of a name; null for a table. A view's tables have their <see cref="ViewDefinition.SourceName"/>.
    /// </param>
    /// <param name="isHidden">Whether the user may read the table of a name only through its view.</param>
    /// <param name="isDefinition">Whether the query defines a view, which itself counts towards the limits of its readers.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SqlException">It is not valid, or the views are nested too deeply.</exception>
    public static async Task<(string Sql, IReadOnlySet<string> Tables)> InlineAsync(
        string sql, Func<string, ViewDefinition?> find, Func<string, bool> isHidden, bool isDefinition, CancellationToken ct)
    {
        using var binder = new QueryBinder([]);
        var inliner = new ViewInliner(binder, find, isHidden);
        var query = await inliner.ExpandAsync(sql, null, isDefinition ? 1 : 0, ct);
        if (inliner._references > 0) sql = await binder.Parser.PrintAsync(query, ct);
        if (isDefinition)
        {
            if (inliner._references == MaxReferences) throw TooMany();
            await binder.Parser.ParseGeneratedAsync($"SELECT * FROM (\n{await binder.Parser.PrintAsync(query, ct)}\n)", ct);
        }

        return (sql, inliner._tables);
    }

    private static SqlException TooMany() => new(SqlErrorKind.TooLarge,
        $"A query can refer to views {MaxReferences} times, {MaxDepth} levels deep. Make some of them materialized views.");

    // Such a name would read a view's source directly, or put a CTE in its place.
    private static void EnsureNamesNoSource(JsonObject query)
    {
        var names = query.Everything().SelectMany(node => (string[])[node.Text("table_name"), node.Text("key")]);
        if (names.FirstOrDefault(ViewDefinition.MentionsSource) is { } name)
            throw new SqlException(SqlErrorKind.Forbidden, $"The name '{name}' is reserved. Choose another.");
    }

    private static bool KeepsAllRows(JsonObject query) => query.Object("from_table")?.Type() == "BASE_TABLE"
        && query.Object("cte_map")?.Objects("map").Any() != true
        && query["where_clause"] is null && query["having"] is null && query["qualify"] is null;

    // A reader's condition that ran before the view's own could quote a hidden row in an error. None moves below an OFFSET.
    private async Task<string> QueryOfAsync(ViewDefinition view, CancellationToken ct) =>
        view.Tables.Values.Select(ViewDefinition.SourceName).Any(_isHidden)
        && !KeepsAllRows(await _binder.Parser.ParseGeneratedAsync(view.Query, ct))
            ? $"SELECT * FROM (\n{view.Query}\n) OFFSET 0" : view.Query;

    private async Task<JsonObject> ExpandAsync(string sql, ViewDefinition? within, int depth, CancellationToken ct)
    {
        var query = await _binder.Parser.ParseGeneratedAsync(sql, ct);
        EnsureNamesNoSource(query);
        var references = new List<JsonObject>();
        new SqlChecker(sql, []) { Unknown = _ => { }, Found = references.Add }.Check(query);
        foreach (var table in references)
        {
            var name = table.Text("table_name");
            var alias = table.Text("alias") is { Length: > 0 } own ? own : name;
            if (within?.Tables.FirstOrDefault(source => SqlNames.Same(source.Key, name)).Value is { } dataset)
                (table["table_name"], table["alias"]) = (name = ViewDefinition.SourceName(dataset), alias);
            _tables.Add(name);
            if (_find(name) is not { } view) continue;
            if (table["at_clause"] is not null)
                throw new SqlException(SqlErrorKind.Binding, $"The view {alias} has no versions. Use AT on the tables that it reads.");
            if (++_references > MaxReferences || depth == MaxDepth) throw TooMany();
            var definition = await QueryOfAsync(view, ct);
            var subquery = (await ExpandAsync($"SELECT * FROM (\n{definition}\n)", view, depth + 1, ct)).Object("from_table")!.Copy();
            (subquery["alias"], subquery["sample"]) = (alias, table["sample"]?.DeepClone());
            subquery["column_name_alias"] = table["column_name_alias"]?.DeepClone();
            table.Become(subquery);
        }

        return query;
    }
}
