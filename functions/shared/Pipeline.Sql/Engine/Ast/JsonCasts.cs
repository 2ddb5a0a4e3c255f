using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Lets JSON become a timestamp by way of TIMESTAMPTZ, as <see cref="JsonTimestamps"/> explains. A tree has no types, so DuckDB's plan
/// tells where that happens, also without a written cast.
/// </summary>
internal static class JsonCasts
{
    private const string Zoned = "TIMESTAMPTZ";

    /// <summary>False if no value of a query is JSON.</summary>
    public static bool MayBeIn(string sql, IEnumerable<TableSchema> tables) => MentionsJson(sql)
        || sql.Contains("->", StringComparison.Ordinal) || tables.Any(table => table.Columns.Any(column => MentionsJson(column.Type)));

    /// <summary>A query with all its casts changed.</summary>
    /// <exception cref="SqlException">It does not bind, or a cast cannot be changed.</exception>
    public static async Task<(string Sql, JsonObject Query)> RewriteAsync(
        QueryBinder binder, string sql, JsonObject query, CancellationToken ct)
    {
        await ChangeAsync([]);
        if (await FindAsync(binder, sql, ct) is not { Count: > 0 } places) return (sql, query);
        await ChangeAsync(places);
        return (await FindAsync(binder, sql, ct)).Count == 0 ? (sql, query) : throw CannotRewrite();

        async Task ChangeAsync(HashSet<ulong?> casts)
        {
            var editor = new TreeEditor(binder.Parser, sql, query);
            Rewrite(editor, casts);
            if (await editor.ToSqlAsync(ct) is var edited && edited != sql)
                (sql, query) = (edited, await binder.Parser.ParseGeneratedAsync(edited, ct));
        }
    }

    /// <summary>The places of the casts that would drop an offset; null for one without a place in the text.</summary>
    public static async Task<HashSet<ulong?>> FindAsync(QueryBinder binder, string sql, CancellationToken ct) =>
        [.. (await binder.PlanAsync(sql, ct)).Everything().Where(DropsOffset).Select(cast => cast.Location())];

    /// <summary>Changes the casts at some places, and those of <c>unix_timestamp</c>, which are in a macro.</summary>
    public static void Rewrite(TreeEditor editor, IReadOnlySet<ulong?> places)
    {
        var nodes = editor.Query.Everything().Where(node => node.IsExpression()).Reverse().ToList();
        var planned = nodes.FindAll(node => node.Location() is { } place && places.Contains(place));
        var casts = nodes.Where(node => planned.Exists(cast => IsRepeatOf(node, cast))).ToHashSet();
        foreach (var node in nodes)
        {
            if (casts.Contains(node)) RewriteCast(editor, node);
            if (!SqlNames.Same(node.Text("function_name"), "unix_timestamp")) continue;
            foreach (var operand in node.Objects("children").ToList()) editor.Replace(operand, Cast(editor, operand, Zoned));
        }
    }

    /// <summary>The error for a cast that is left after <see cref="Rewrite"/>.</summary>
    public static SqlException CannotRewrite() => new(SqlErrorKind.Binding,
        "The query takes JSON for a timestamp in a way that would drop its offset. Extract the value with ->>, and cast it to TIMESTAMP.");

    // The plan has a grouping key only once, and its repeats must stay equal to it.
    private static bool IsRepeatOf(JsonObject node, JsonObject planned)
    {
        if (!TreeComparer.SameExpression(node, planned)) return false;
        if (ReferenceEquals(node, planned) || node.IsExpression("CAST")) return true;
        return node.Ancestors().FirstOrDefault() is { } parent && TreeComparer.SameExpression(parent, planned.Ancestors().First());
    }

    // An implicit cast has the place of its operand, and a cast that is repeated has that of the outermost.
    private static void RewriteCast(TreeEditor editor, JsonObject node)
    {
        var type = TargetOf(editor, node);
        if (JsonTimestamps.TypeWithZones(type) is var zoned && zoned == type)
        {
            editor.Replace(node, $"CAST({Cast(editor, node, Zoned)} AS TIMESTAMP)");
            return;
        }

        while (TargetOf(editor, node.Object("child")!) == type) node = node.Object("child")!;
        editor.Replace(node.Object("child")!, Cast(editor, node.Object("child")!, zoned, node.Flag("try_cast")));
    }

    private static string Cast(TreeEditor editor, JsonObject operand, string type, bool tries = false) =>
        $"{(tries ? "TRY_" : "")}CAST({editor.Print(operand)} AS {type})";

    // Empty for anything but a cast.
    private static string TargetOf(TreeEditor editor, JsonObject node)
    {
        if (!node.IsExpression("CAST")) return "";
        var bare = node.Without("child");
        bare["child"] = TreeBuilder.Null();
        var text = editor.Print(bare);
        return text[(text.IndexOf(" AS ", StringComparison.Ordinal) + " AS ".Length)..^1];
    }

    private static bool MentionsJson(string text) => text.Contains("json", StringComparison.OrdinalIgnoreCase);

    // A nested type may have JSON and timestamps beside each other.
    private static bool DropsOffset(JsonObject node)
    {
        if (node.Text("expression_class") != "BOUND_CAST" || node.Object("child") is not { } operand) return false;
        // The result of a C# function travels as JSON, in which its timestamps have no offsets.
        if (operand.Object("child")?.Text("name").StartsWith(SplitNames.Prefix, StringComparison.Ordinal) == true) return false;
        var (from, to) = (operand.Object("return_type") ?? operand.Object("value")?.Object("type"), node.Object("return_type"));
        return Count(from, IsJson) > Count(to, IsJson) && Count(to, IsTimestamp) > Count(from, IsTimestamp);

        static int Count(JsonObject? type, Func<JsonObject, bool> matches) => type?.Everything().Count(matches) ?? 0;
        static bool IsJson(JsonObject type) => type.Text("alias") == "JSON";
        static bool IsTimestamp(JsonObject type) => type.Text("id") is "TIMESTAMP" or "TIMESTAMP_MS" or "TIMESTAMP_S";
    }
}
