using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>What the protocol has to know of a statement before the app has read it.</summary>
internal static class StatementKinds
{
    // As many words as CREATE OR REPLACE GLOBAL TEMPORARY TABLE has after its verb.
    private const int HeadLength = 5;

    /// <summary>Whether it is a query. Whatever is no known command counts as one, and the app says what is wrong with it.</summary>
    public static bool IsQuery(SqlTokenList sql) =>
        sql.Count > 0 && sql.Word(0) != "FETCH" && !SessionCommands.Concerns(sql) && VerbOf(sql) is null;

    public static bool ChangesRows(SqlTokenList sql) => VerbOf(sql) is "INSERT" or "UPDATE" or "DELETE" or "MERGE";

    public static bool HasReturning(SqlTokenList sql) => ChangesRows(sql)
        && Enumerable.Range(1, sql.Count).Any(i => SqlNames.Same(sql[i], "RETURNING") && sql[i - 1] != "." && sql.Word(i - 1) != "AS");

    public static bool CreatesTemporary(SqlTokenList sql) => sql.Word(0) == "CREATE"
        && Enumerable.Range(1, 2 * HeadLength).Any(i => sql.Name(i) is "temp" or "temporary" or "pg_temp");

    public static bool HasTemporaryKeyword(SqlTokenList sql) => sql.Word(0) == "CREATE" && sql.Word(1) is "TEMP" or "TEMPORARY";

    /// <summary>Whether its expressions are evaluated later, in other sessions.</summary>
    public static bool StoresExpressions(SqlTokenList sql) =>
        sql.Word(0) is "CREATE" or "ALTER" && (ObjectOf(sql) != "TABLE" || !IsCreateAs(sql));

    /// <summary>Whether the app only checks it, and warns that it has no effect.</summary>
    public static bool HasNoEffect(SqlTokenList sql) =>
        sql.Word(0) is "ANALYZE" or "ANALYSE" or "FLUSH" || sql.Word(1) is "INDEX" or "SEQUENCE";

    public static bool DefinesPlainView(SqlTokenList sql) => sql.Word(0) == "CREATE" && ObjectOf(sql) == "VIEW";

    /// <summary>The command tag of a statement that the app has run as a job.</summary>
    public static string TagOf(SqlTokenList sql, IReadOnlyDictionary<string, long> counts, bool isPostgres)
    {
        var rows = counts.Where(count => count.Key is "inserted" or "updated" or "deleted" or "rows").Sum(count => count.Value);
        var verb = VerbOf(sql)!;
        return verb switch
        {
            "INSERT" => $"INSERT 0 {rows}",
            "UPDATE" or "DELETE" or "MERGE" or "COPY" => $"{verb} {rows}",
            "CREATE" when isPostgres && ObjectOf(sql) == "TABLE" && IsCreateAs(sql) => $"SELECT {rows}",
            "CREATE" or "ALTER" or "DROP" or "UNDROP" or "REFRESH" => $"{verb} {ObjectOf(sql)}".TrimEnd(),
            "TRUNCATE" => "TRUNCATE TABLE",
            "ANALYSE" => "ANALYZE",
            _ => verb,
        };
    }

    private static bool IsCreateAs(SqlTokenList sql) => new SqlTokens(sql.ToString()).FirstOf("AS") is not null;

    private static string? ObjectOf(SqlTokenList sql) => Enumerable.Range(1, HeadLength).Select(sql.Word)
        .FirstOrDefault(word => word is "TABLE" or "VIEW" or "MATERIALIZED" or "SCHEMA" or "INDEX" or "SOURCE" or "SINK" or "SEQUENCE"
            or "TYPE" or "DOMAIN")
        ?.Replace("MATERIALIZED", "MATERIALIZED VIEW", StringComparison.Ordinal);

    private static string? VerbOf(SqlTokenList sql) => sql.Word(0) switch
    {
        ("INSERT" or "UPDATE" or "DELETE" or "MERGE" or "CREATE" or "ALTER" or "DROP" or "TRUNCATE" or "REFRESH" or "OPTIMIZE" or "COPY"
            or "COMMENT" or "ANALYZE" or "ANALYSE" or "VACUUM" or "GRANT" or "REVOKE" or "UNDROP") and var verb => verb,
        "WITH" => new SqlTokens(sql.ToString()).FirstOf("SELECT", "FROM", "INSERT", "UPDATE", "DELETE", "MERGE")
            is not ("SELECT" or "FROM") and var verb ? verb : null,
        _ => null,
    };
}
