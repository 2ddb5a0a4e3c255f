using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Expands <c>*</c> and <c>COLUMNS(…)</c>.</summary>
internal sealed class StarExpander(PlanBuilder builder, NameScope scope)
{
    private const string Selection = "this selection of columns";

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
        var alias = tree.Text("alias");
        if (alias.Length > 0) builder.PreventSplit("an alias for several columns");
        // * LIKE 'a%' selects columns by their names.
        if (star != tree && !star.Flag("columns")) return Matching(tree, alias);
        var columns = star["expr"] is not null ? Matching(star, alias)
            : ColumnsOf(star).Select(column => column with { Name = Name(column.Name) });
        return columns.Select(column => (Put(tree, column.Tree), column.Name));

        string? Name(string? column) => alias.Length == 0 ? column : alias.Replace(@"\0", column, StringComparison.Ordinal);
    }

    private static IEnumerable<JsonObject> Stars(JsonObject tree) => RowWise.WithoutSubqueries(tree).Where(n => n.IsExpression("STAR"));

    private static JsonObject Put(JsonObject tree, JsonObject column) =>
        tree.Replace(node => node.IsExpression("STAR") ? column.Copy() : node.ContainsKey("node") ? node.Copy() : null);

    private IEnumerable<(JsonObject Tree, string? Name)> ColumnsOf(JsonObject star)
    {
        var relation = star.Text("relation_name");
        var columns = relation.Length == 0 ? scope.Visible : scope.ColumnsOf(relation);
        var structure = columns.Count == 0 && relation.Length > 0 ? scope.Find(relation) : null;
        if (structure is not null)
        {
            if (star.Below().Any() || star.Texts("exclude_list").Count > 0) builder.PreventSplit("options of struct.*");
            var fields = DuckDbType.Parse(structure.Column.Type).Children;
            columns = [.. fields.Select(field => new NamedColumn(relation, field.Field!, structure.Column))];
        }

        var excluded = star.Texts("exclude_list").ToHashSet(StringComparer.OrdinalIgnoreCase);
        return from column in columns
               where !excluded.Contains(column.Name) && !star.Objects("qualified_exclude_list").Any(name => Names(name, column))
               let replaced = star.Objects("replace_list").FirstOrDefault(entry => SqlNames.Same(entry.Text("key"), column.Name))
               let renamed = star.Objects("rename_list").FirstOrDefault(entry => Names(entry.Object("key")!, column))
               let value = structure is null ? TreeBuilder.Column(column.Column.Name) : TreeBuilder.Column(column.Column.Name, column.Name)
               select (replaced?.Object("value")!.Copy() ?? value,
                   (string?)(renamed?.Text("value") ?? replaced?.Text("key") ?? column.Name));
    }

    private static bool Names(JsonObject name, NamedColumn column) => SqlNames.Same(name.Text("column"), column.Name)
        && (name.Text("table").Length == 0 || SqlNames.Same(name.Text("table"), column.Relation));

    // DuckDB evaluates the pattern, list or lambda.
    private IEnumerable<(JsonObject Tree, string? Name)> Matching(JsonObject selector, string alias)
    {
        var compiler = builder.Compiler;
        var names = scope.Visible.Select(column => column.Name).ToList();
        var probe = $"SELECT {compiler.Print(selector)} FROM ({SqlText.EmptySelect(names.Select(n => new ColumnSchema(n, "INTEGER")))})";
        if (alias.Length > 0 || !NameScope.Unique(names).SequenceEqual(names)
            || compiler.TryDescribe(probe) is not { } matching || matching.Any(column => scope.Find(column.Name) is null))
            return MatchingByType(selector, alias);
        return matching.Select(column => (TreeBuilder.Column(scope.Find(column.Name)!.Column.Name), (string?)column.Name));
    }

    // Where names repeat or change, each column is an array of another length, and so its type tells which one was selected.
    private IEnumerable<(JsonObject Tree, string? Name)> MatchingByType(JsonObject selector, string alias)
    {
        builder.PreventSplit(Selection);
        var unqualified = selector.Copy();
        var star = Stars(unqualified).First();
        var columns = star.Text("relation_name") is { Length: > 0 } relation ? scope.ColumnsOf(relation) : scope.Visible;
        star["relation_name"] = "";
        var typed = columns.Select((column, i) => new ColumnSchema(column.Name, $"INTEGER[{SqlText.Number(i + 1)}]")).ToList();
        var byType = typed.Zip(columns).ToDictionary(pair => pair.First.Type, pair => pair.Second.Column);
        var item = builder.Compiler.Print(unqualified) + (alias.Length > 0 ? $" AS {SqlText.Name(alias)}" : "");
        var tables = typed.Select(column => $"({SqlText.EmptySelect([column])})");
        var matching = builder.Compiler.TryDescribe($"SELECT {item} FROM {string.Join(", ", tables)}");
        if (matching is null || !matching.All(column => byType.ContainsKey(column.Type)))
            return builder.Unsupported<List<(JsonObject, string?)>>(Selection, []);
        return matching.Select(column => (TreeBuilder.Column(byType[column.Type].Name), (string?)column.Name));
    }
}
