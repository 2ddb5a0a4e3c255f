using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>What decides which keys a result has.</summary>
/// <param name="Query">The query without the parts that only compute other columns. Where two are equal, so are their keys.</param>
/// <param name="Tables">The reference tables in it.</param>
internal sealed record KeyOrigin(string Query, IReadOnlyList<string> Tables);

/// <summary>What the columns of a stream's result depend on. It goes by names, so it may find a dependency that is none.</summary>
internal sealed class ResultLineage(
    JsonObject query, IReadOnlyList<ColumnSchema> result, IEnumerable<string> times, IReadOnlyList<TableSchema> references)
{
    private static readonly StringComparer s_names = StringComparer.OrdinalIgnoreCase;

    /// <summary>The columns that are computed from a window's bounds or an event time, and so can tell windows apart.</summary>
    public IReadOnlyList<string> TimeColumns { get; } = FindTimeColumns(query, result, times);

    /// <summary>What decides the values of some columns, and which rows there are.</summary>
    /// <param name="key">The columns; empty for all.</param>
    public KeyOrigin OriginOf(IReadOnlyList<string> key)
    {
        var select = query.WithoutLocations();
        if (key.Count > 0 && HasPlainItems(select, result))
        {
            RemoveOtherItems(select, key);
            RemoveUnusedLookups(select);
        }

        var tables = select.Everything().Where(node => node.Type() == "BASE_TABLE").Select(table => table.Text("table_name"));
        return new KeyOrigin(select.ToJsonString(), [.. references.Select(table => table.Name).Intersect(tables, s_names)]);
    }

    private static List<string> FindTimeColumns(JsonObject query, IReadOnlyList<ColumnSchema> result, IEnumerable<string> times)
    {
        var names = times.Concat(["window_start", "window_end"]).ToHashSet(s_names);
        // A rank within a window is the same in many windows.
        bool IsTime(JsonObject item) => item.IsExpression("COLUMN_REF") ? names.Contains(item.Texts("column_names")[^1])
            : !item.IsExpression("WINDOW") && item.Below().Any(IsTime);

        var items = query.Everything().SelectMany(node => node.Objects("select_list")).Where(item => item.Text("alias") != "").ToList();
        for (var known = 0; known < names.Count;)
        {
            known = names.Count;
            names.UnionWith([.. items.Where(IsTime).Select(item => item.Text("alias"))]);
        }

        var own = HasPlainItems(query, result) ? query.Objects("select_list").ToList() : null;
        return [.. result.Where((column, i) => own is null ? names.Contains(column.Name) : IsTime(own[i])).Select(column => column.Name)];
    }

    private static bool HasPlainItems(JsonObject select, IReadOnlyList<ColumnSchema> result) =>
        select.Type() == "SELECT_NODE" && select.Objects("select_list").Count() == result.Count
        && !select.Objects("select_list").Any(item => item.IsExpression("STAR"));

    private static IEnumerable<IReadOnlyList<string>> Columns(IEnumerable<JsonObject> parts) => parts.SelectMany(part => part.Everything())
        .Where(node => node.IsExpression("COLUMN_REF")).Select(column => column.Texts("column_names"));

    private void RemoveOtherItems(JsonObject select, IReadOnlyList<string> key)
    {
        var modifiers = select.Objects("modifiers").SelectMany(modifier => modifier.Everything()).ToList();
        if (modifiers.Exists(node => node.Type() == "DISTINCT_MODIFIER" || node.IsExpression("STAR"))) return;
        var positions = select.Objects("group_expressions").Concat(modifiers.Select(order => order.Object("expression")))
            .Select(Tree.WholeNumber).OfType<long>().ToList();
        var (items, groupsByAll) = (select.Objects("select_list").ToList(), select.Text("aggregate_handling") == "FORCE_AGGREGATES");
        var kept = items.Where((item, i) => key.Contains(result[i].Name, s_names) || positions.Contains(i + 1)
            || item.Everything().Any(node => node.Text("function_name") == "unnest")
            || (groupsByAll && !item.Everything().Any(AggregateCall.Is))).ToHashSet();
        var clauses = select.Without("select_list", "from_table", "cte_map");
        for (var known = -1; known < kept.Count;)
        {
            known = kept.Count;
            var used = Columns([clauses, .. kept]).Select(name => name[0]).ToHashSet(s_names);
            kept.UnionWith(items.Where(item => used.Contains(item.Text("alias"))));
        }

        select["select_list"] = new JsonArray([.. items.Where(item => positions.Count > 0 || kept.Contains(item))
            .Select(item => kept.Contains(item) ? item.Copy() : TreeBuilder.Null())]);
    }

    // A left join removes no row. It can repeat one, which matters only to what counts or ranks rows.
    private void RemoveUnusedLookups(JsonObject select)
    {
        if (select["having"] is not null || select.Objects("modifiers").Any() || RowWise.Windows(select)
            || RowWise.OwnExpressions(select).Any(AggregateCall.Is))
            return;
        while (select.Object("from_table") is { } join && join.Text("join_type") == "LEFT" && join.Object("right") is { } right
            && references.FirstOrDefault(table => s_names.Equals(table.Name, right.Text("table_name"))) is { } table)
        {
            var names = table.Columns.Select(column => column.Name).Append(table.Name).Append(right.Text("alias"))
                .Concat(right.Texts("column_name_alias")).Except(join.Texts("using_columns"), s_names).ToHashSet(s_names);
            if (Columns([select.Without("from_table")]).Any(name => names.Contains(name[0]))) return;
            select["from_table"] = join.Object("left")!.Copy();
        }
    }
}
