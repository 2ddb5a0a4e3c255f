namespace Pipeline.Sql;

/// <summary>Rejects the statements of PostgreSQL and DuckDB that Pipeline does not have, each by its name.</summary>
internal static class UnsupportedStatements
{
    private const string Supported = "A statement can query, or define and change tables, views and schemas.";
    private const int MaxModifiers = 3;

    private static readonly string[] s_takeObject = ["CREATE", "ALTER", "DROP", "COMMENT ON", "START", "EXPORT", "IMPORT", "DISCARD"];

    private static readonly HashSet<string> s_modifiers =
    [
        "TEMP", "TEMPORARY", "MATERIALIZED", "RECURSIVE", "FOREIGN", "EXTERNAL", "PERSISTENT", "DEFAULT", "EVENT", "TEXT", "SEARCH", "DATA",
        "ACCESS", "LARGE",
    ];

    private static readonly Dictionary<string, string> s_verbs = ByWord(
        ("BEGIN START COMMIT END ROLLBACK ABORT SAVEPOINT RELEASE LOCK",
            "Put BEGIN, the statements and COMMIT into one script, or use --postgres-port."),
        ("REASSIGN", "Write ALTER TABLE … OWNER TO for each object."),
        ("SET RESET USE PRAGMA", "The only setting is search_path, which lasts for a .sql file, a prompt or a connection."),
        ("VACUUM CLUSTER REINDEX CHECKPOINT", "Old files are deleted automatically. To compact a table, write OPTIMIZE."),
        ("PREPARE EXECUTE DEALLOCATE", "Send the query itself, with parameters such as $day."),
        ("DECLARE FETCH MOVE CLOSE", "Cursors need a connection to the SQL endpoint."),
        ("ATTACH DETACH IMPORT EXPORT", "Read and write other stores through a connection, as in FROM 'lake:sales'."),
        ("CALL DO", "Put the statements into a .sql file or a workflow."),
        ("INSTALL LOAD LISTEN UNLISTEN NOTIFY CREATE ALTER DROP COMMENT DISCARD", Supported));

    private static readonly Dictionary<string, string> s_objects = ByWord(
        ("FUNCTION MACRO PROCEDURE AGGREGATE", "Use a view, or register a C# function with the app."),
        ("SEQUENCE", $"Here, {IdentityColumn.Rule}."),
        ("ROLE USER GROUP", "An operator manages them with 'pipeline users' and 'pipeline groups'."),
        ("POLICY", "Filter the rows in a view with current_user or is_member, and grant SELECT on that."),
        ("PRIVILEGES", "A GRANT ON SCHEMA covers its later tables too."),
        ("TRIGGER RULE", "Use a materialized view, or a subscription that runs a job when a dataset changes."),
        ("TYPE DOMAIN", "Only the PostgreSQL port creates and drops domains and enums. Change a column's CHECK constraint instead."),
        ("DATABASE", "An app is one database. Use CREATE SCHEMA."),
        ("SCHEMA", "Create another schema, and move tables there with ALTER TABLE … SET SCHEMA."));

    /// <summary>Checks the statement that comes next, which no parser has taken.</summary>
    /// <exception cref="SqlException">It is one of them.</exception>
    public static void Check(SqlTokens tokens)
    {
        if (!s_verbs.TryGetValue(tokens.Peek(), out var remedy)) return;
        if (Array.Find(s_takeObject, tokens.At) is not { } name) throw tokens.Unsupported(tokens.Peek(), remedy);
        var next = tokens.At("CREATE OR REPLACE") ? 3 : name.Split(' ').Length;
        for (var i = 0; i < MaxModifiers && s_modifiers.Contains(tokens.Peek(next)); i++) name += $" {tokens.Peek(next++)}";
        throw tokens.Unsupported($"{name} {tokens.Peek(next)}", s_objects.GetValueOrDefault(tokens.Peek(next), remedy));
    }

    private static Dictionary<string, string> ByWord(params (string Words, string Remedy)[] groups) =>
        groups.SelectMany(group => group.Words.Split(' ').Select(word => (word, group.Remedy))).ToDictionary();
}
