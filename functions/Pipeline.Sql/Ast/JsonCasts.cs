using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Lets JSON become a timestamp by way of TIMESTAMPTZ, as <see cref="JsonTimestamps"/> explains. A tree has no types, so a cast takes that
/// way if its operand may be JSON. No other value changes by it.
/// </summary>
internal sealed class JsonCasts
{
    private const string Zoned = "TIMESTAMPTZ";

    private static readonly string[] s_giveText = ["->>", "json_extract_string", "json_extract_path_text", "get_json_object"];

    private readonly TreeEditor _editor;
    private readonly ILookup<string, string> _types;
    private readonly ILookup<string, JsonObject> _aliases;

    private JsonCasts(TreeEditor editor, IEnumerable<ColumnSchema> columns)
    {
        _editor = editor;
        _types = columns.ToLookup(column => column.Name, column => column.Type, StringComparer.OrdinalIgnoreCase);
        _aliases = editor.Query.Everything().Where(node => node.IsExpression() && node.Text("alias").Length > 0)
            .ToLookup(node => node.Text("alias"), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Changes a query in place.</summary>
    public static void RewriteIn(TreeEditor editor, IEnumerable<TableSchema> tables)
    {
        var columns = tables.SelectMany(table => table.Columns).ToList();
        if (!IsJson(editor.Sql) && !editor.Sql.Contains("->", StringComparison.Ordinal) && !columns.Exists(one => IsJson(one.Type))) return;
        var casts = new JsonCasts(editor, columns);
        foreach (var node in editor.Query.Everything().Where(node => node.IsExpression()).Reverse().ToList()) casts.Rewrite(node);
    }

    private static bool IsJson(string text) => text.Contains("json", StringComparison.OrdinalIgnoreCase);

    private static string TargetOf(JsonObject node) => node["cast_type"]?.ToJsonString() ?? "";

    // The parser takes the arrow for a lambda.
    private static bool IsArrow(JsonObject node) => node.IsExpression("LAMBDA") && node.Object("expr")!.IsExpression("CONSTANT");

    private void Rewrite(JsonObject node)
    {
        if (node.IsExpression("CAST"))
        {
            var (operand, target) = (node.Object("child")!, TargetOf(node));
            if (!target.Contains("time", StringComparison.OrdinalIgnoreCase) || !MayBeJson(operand, [])) return;
            var type = PrintTarget(node);
            if (JsonTimestamps.TypeWithZones(type) is var zoned && zoned != type) Cast(operand, zoned, node.Flag("try_cast"));
        }
        else if (NameScope.Same(node.Text("function_name"), "unix_timestamp"))
        {
            foreach (var operand in node.Objects("children").Where(child => MayBeJson(child, [])).ToList()) Cast(operand, Zoned);
        }
        else if (node.Type().StartsWith("COMPARE_", StringComparison.Ordinal) && node.Below().Any(IsTimestamp))
        {
            foreach (var operand in node.Below().Where(IsSurelyJson).ToList()) Cast(operand, Zoned);
        }
    }

    private void Cast(JsonObject operand, string type, bool tries = false) =>
        _editor.Replace(operand, $"{(tries ? "TRY_" : "")}CAST({_editor.Print(operand)} AS {type})");

    private string PrintTarget(JsonObject cast)
    {
        var bare = cast.Without("child");
        bare["child"] = TreeBuilder.Null();
        var text = _editor.Print(bare);
        return text[(text.IndexOf(" AS ", StringComparison.Ordinal) + " AS ".Length)..^1];
    }

    private bool IsTimestamp(JsonObject node) => node.Object("cast_type")?.Text("id") == "TIMESTAMP" || IsColumnOf(node, "TIMESTAMP");

    private bool IsSurelyJson(JsonObject node) =>
        IsArrow(node) || NameScope.Same(node.Text("function_name"), "json_extract") || IsColumnOf(node, "JSON");

    private bool IsColumnOf(JsonObject node, string type) =>
        node.Texts("column_names") is [.., var name] && !_aliases.Contains(name) && _types[name].Distinct().SequenceEqual([type]);

    private bool MayBeJson(JsonObject node, HashSet<JsonObject> seen)
    {
        if (!seen.Add(node)) return false;
        if (node.IsExpression("CAST")) return IsJson(TargetOf(node));
        if (s_giveText.Contains(node.Text("function_name"), StringComparer.OrdinalIgnoreCase)) return false;
        if (IsArrow(node) || IsJson(node.Text("function_name"))) return true;
        if (!node.IsExpression("COLUMN_REF")) return node.Below().Any(part => MayBeJson(part, seen));
        var names = node.Texts("column_names");
        // The names of generated SQL start with a dollar sign, and other unknown ones come from a list of names or a lambda.
        if (!names.Any(name => _types.Contains(name) || _aliases.Contains(name))) return !names[^1].StartsWith('$');
        return names.Any(name => _types[name].Any(IsJson) || _aliases[name].Any(definition => MayBeJson(definition, seen)));
    }
}
