using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A place where an expression names a column of the FROM around it.</summary>
/// <param name="Node">The reference.</param>
/// <param name="Column">The column; null for a name that is none, such as an alias.</param>
/// <param name="Fields">The fields of its value that are named behind it.</param>
internal sealed record ColumnMention(JsonObject Node, KeyColumn? Column, IReadOnlyList<string> Fields)
{
    /// <summary>All mentions in a part of a SELECT, also in its subqueries.</summary>
    /// <param name="context">That of the query.</param>
    /// <param name="part">The part.</param>
    /// <param name="scope">The names of the SELECT.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Null where it is not certain what names mean.</returns>
    public static async Task<IReadOnlyList<ColumnMention>?> AllAsync(SplitContext context, JsonObject part, ColumnScope scope, CancellationToken cancellationToken)
    {
        var mentions = new List<ColumnMention>();
        return await AddAsync(part, scope) ? mentions : null;

        async Task<bool> AddAsync(JsonObject node, ColumnScope names)
        {
            foreach (var expression in RowWise.WithoutSubqueries(node))
            {
                if (expression.IsExpression("COLUMN_REF") && !MeansItem(expression, names) && Find(expression, names) is var mention && (mention.Column is null || scope.Has(mention.Column.Relation)))
                    mentions.Add(mention);
                else if (expression.IsExpression("SUBQUERY") && !await AddQueryAsync(expression["subquery"]!["node"]!.AsObject(), names))
                    return false;
            }

            return true;
        }

        async Task<bool> AddQueryAsync(JsonObject query, ColumnScope outer)
        {
            var names = outer;
            if (query.Type() == "SELECT_NODE")
            {
                names = await ColumnScope.OfAsync(context, query, outer, cancellationToken);
                if (!names.KnowsAll || !await AddFromAsync(query.Object("from_table")!, names, outer))
                    return false;
            }

            foreach (var part in query.Where(p => p.Key is not ("from_table" or "cte_map")).SelectMany(p => Tree.ObjectsIn(p.Value)))
            {
                if (!await (part.IsQuery() ? AddQueryAsync(part, outer) : AddAsync(part, names)))
                    return false;
            }

            return true;
        }

        async Task<bool> AddFromAsync(JsonObject from, ColumnScope names, ColumnScope outer) => from.Type() switch
        {
            "JOIN" => await AddFromAsync(from.Object("left")!, names, outer) && await AddFromAsync(from.Object("right")!, names, outer)
                && (from.Object("condition") is not { } condition || await AddAsync(condition, names)),
            "SUBQUERY" => await AddQueryAsync(from["subquery"]!["node"]!.AsObject(), outer),
            "BASE_TABLE" or "EMPTY" => true,
            _ => false,
        };
    }

    /// <summary>Names another column, in place. An item of a SELECT keeps its name.</summary>
    public void Become(JsonObject column)
    {
        var alias = Node.Text("alias") is { Length: > 0 } own ? own : Node.Parent is JsonArray { Parent: JsonObject select } list && select["select_list"] == list ? Node.Texts("column_names")[^1] : "";
        foreach (var field in Fields)
            column["column_names"]!.AsArray().Add(field);
        Node.Become(column.WithAlias(alias));
    }

    // An alias alone comes before a column in ORDER BY and DISTINCT ON.
    private static bool MeansItem(JsonObject expression, ColumnScope names) => expression.Texts("column_names") is [var name] && names.HasAlias(name)
        && (expression.Parent is JsonObject order && order.ContainsKey("null_order") || expression.Parent is JsonArray { Parent: JsonObject modifier } list && modifier["distinct_on_targets"] == list);

    private static ColumnMention Find(JsonObject expression, ColumnScope names)
    {
        var parts = expression.Texts("column_names");
        for (var count = Math.Min(2, parts.Count); count > 0; count--)
        {
            if (names.Find(TreeBuilder.Column([.. parts.Take(count)])) is var (column, _))
                return new ColumnMention(expression, column, [.. parts.Skip(count)]);
        }

        return new ColumnMention(expression, null, []);
    }
}
