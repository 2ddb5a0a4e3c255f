using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Finds the expressions that a table can be dealt out by as by a column, such as <c>lower(email)</c>: they are computed of one of its rows, and are null
/// where an outer join has found none.
/// </summary>
internal static class ComputedKeys
{
    private static readonly HashSet<string> s_ofOneRow = ["COLUMN_REF", "CONSTANT", "CAST", "TYPE", "FUNCTION", "OPERATOR", "CASE", "COMPARISON", "CONJUNCTION", "BETWEEN"];

    /// <summary>Those that a SELECT compares, partitions by or counts the distinct values of, and those that it gives to one around it.</summary>
    public static IEnumerable<JsonObject> Candidates(JsonObject select)
    {
        var own = RowWise.OwnExpressions(select).Concat(Conditions(select.Object("from_table")!).SelectMany(RowWise.WithoutSubqueries)).ToList();
        var compared = own.Where(n => n.Type() == "COMPARE_EQUAL" && NamesColumn(n.Object("left")!) && NamesColumn(n.Object("right")!)).SelectMany(n => n.Below());
        var keys = own.SelectMany(n => n.Objects("partitions").Concat(n.Flag("distinct") ? n.Objects("children") : [])).Concat(InSubquery.Of(select).Select(lookup => lookup.Value)).ToList();
        var items = select.Objects("select_list").Where(i => select.Parent is not null || keys.Exists(k => k.Texts("column_names") is [var name] && name == i.Text("alias")));
        return compared.Concat(keys).Concat(items).Where(e => !e.IsExpression("COLUMN_REF") && NamesColumn(e)
            && e.Everything().Where(n => n.IsExpression()).All(n => s_ofOneRow.Contains(n.Text("class")) && !AggregateCall.Is(n) && n.Text("function_name") is not ("unnest" or "unlist")));
    }

    /// <summary>An expression as a key, with its type; null where it is none.</summary>
    public static async Task<(KeyColumn Column, string Type)?> OfAsync(SplitContext context, JsonObject expression, ColumnScope scope, CancellationToken cancellationToken)
    {
        var found = expression.Everything().Where(n => n.IsExpression("COLUMN_REF")).Select(scope.Find).Distinct().ToList();
        var columns = found.OfType<(KeyColumn Column, string Type)>().ToList();
        if (columns.Count < found.Count || columns.Select(c => c.Column.Relation).Distinct().ToList() is not [var relation] || relation.Type() != "BASE_TABLE" || !context.IsBig(relation))
            return null;
        var alone = expression.Replace(n => n.IsExpression("COLUMN_REF") ? TreeBuilder.Column(scope.Find(n)!.Value.Column.Name).WithAlias(n.Text("alias")) : null);
        var sql = (await context.PrintExpressionsAsync([alone], cancellationToken))[0];
        return await context.Binder.TypeIfNullOfNullsAsync(sql, [.. columns.Select(c => new ColumnSchema(c.Column.Name, c.Type))], cancellationToken) is { } type
            ? (columns[0].Column with { Sql = sql, Type = type }, type) : null;
    }

    private static IEnumerable<JsonObject> Conditions(JsonObject from) =>
        from.Type() == "JOIN" ? Conditions(from.Object("left")!).Concat(Conditions(from.Object("right")!)).Concat(Tree.ObjectsIn(from["condition"])) : [];

    private static bool NamesColumn(JsonObject expression) => expression.Everything().Any(n => n.IsExpression("COLUMN_REF"));
}
