using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Expands <c>*</c> and <c>COLUMNS(…)</c>.</summary>
internal sealed class StarExpander(ExpressionCompiler compiler, NameScope scope)
{
    /// <summary>The expressions that one stands for, each with the name of its column; the name is null where there is no star.</summary>
    public IEnumerable<(JsonObject Tree, string? Name)> Expand(JsonObject tree)
    {
        if (!Stars(tree).Any()) return [(tree, null)];
        tree = tree.Copy();
        foreach (var unpack in RowWise.WithoutSubqueries(tree).Where(node => node.Type() == "OPERATOR_UNPACK").ToList())
        {
            var arguments = unpack.Parent!.AsArray();
            var at = arguments.IndexOf(unpack);
            arguments.RemoveAt(at);
            foreach (var (argument, name) in Expand(unpack.Objects("children").First()))
                arguments.Insert(at++, argument.WithAlias(arguments.Parent?["function_name"]?.ToString() == "struct_pack" ? name! : ""));
        }

        if (Stars(tree).FirstOrDefault() is not { } star) return [(tree, null)];
        if (tree.Text("alias").Length > 0) throw PlanBuilder.Unsupported("an alias for several columns");
        // * LIKE 'a%' selects columns by their names.
        if (star != tree && !star.Flag("columns")) return Matching(tree);
        return ColumnsOf(star).Select(column => (Put(tree, column.Tree), column.Name));
    }

    private static IEnumerable<JsonObject> Stars(JsonObject tree) => RowWise.WithoutSubqueries(tree).Where(n => n.IsExpression("STAR"));

    private static JsonObject Put(JsonObject tree, JsonObject column) =>
        tree.Replace(node => node.IsExpression("STAR") ? column.Copy() : node.ContainsKey("node") ? node.Copy() : null);

    private IEnumerable<(JsonObject Tree, string? Name)> ColumnsOf(JsonObject star)
    {
        if (star["expr"] is not null) return Matching(star);
        var relation = star.Text("relation_name");
        var columns = relation.Length == 0 ? scope.Visible : scope.ColumnsOf(relation);
        if (columns.Count == 0 && relation.Length > 0 && scope.Find(relation) is { } structure)
        {
            if (star.Below().Any() || star.Texts("exclude_list").Count > 0) throw PlanBuilder.Unsupported("options of struct.*");
            return DuckDbType.Parse(structure.Column.Type).Children
                .Select(field => (TreeBuilder.Column(structure.Column.Name, field.Field!), field.Field));
        }

        var excluded = star.Texts("exclude_list").ToHashSet(StringComparer.OrdinalIgnoreCase);
        return from column in columns
               where !excluded.Contains(column.Name) && !star.Objects("qualified_exclude_list").Any(name => Names(name, column))
               let replaced = star.Objects("replace_list").FirstOrDefault(entry => NameScope.Same(entry.Text("key"), column.Name))
               let renamed = star.Objects("rename_list").FirstOrDefault(entry => Names(entry.Object("key")!, column))
               select (replaced?.Object("value")!.Copy() ?? TreeBuilder.Column(column.Column.Name),
                   (string?)(renamed?.Text("value") ?? replaced?.Text("key") ?? column.Name));
    }

    private static bool Names(JsonObject name, NamedColumn column) => NameScope.Same(name.Text("column"), column.Name)
        && (name.Text("table").Length == 0 || NameScope.Same(name.Text("table"), column.Relation));

    // DuckDB evaluates the pattern, list or lambda.
    private IEnumerable<(JsonObject Tree, string? Name)> Matching(JsonObject selector)
    {
        var names = scope.Visible.Select(column => column.Name).ToList();
        var probe = $"SELECT {compiler.Print(selector)} FROM ({SqlText.EmptySelect(names.Select(n => new ColumnSchema(n, "INTEGER")))})";
        if (!NameScope.Unique(names).SequenceEqual(names) || Stars(selector).Any(star => star.Objects("replace_list").Any())
            || compiler.TryDescribe(probe) is not { } matching || matching.Any(column => scope.Find(column.Name) is null))
            throw PlanBuilder.Unsupported("this selection of columns");
        return matching.Select(column => (TreeBuilder.Column(scope.Find(column.Name)!.Column.Name), (string?)column.Name));
    }
}
