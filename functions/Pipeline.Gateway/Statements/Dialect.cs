using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>Statements are in DuckDB's dialect. This translates only what drivers write by themselves.</summary>
internal static class Dialect
{
    /// <summary>Whether it is a query. Whatever is no known command counts as one, and the app says what is wrong with it.</summary>
    public static bool ReturnsRows(SqlTokenList sql) => sql.Count > 0 && !SessionCommands.Concerns(sql) && VerbOf(sql) is null;

    /// <summary>The text for the query API, whose only schema is called main.</summary>
    public static string ForApp(SqlTokenList statement)
    {
        var sql = statement.Compact();
        if (sql.Word(0) == "COPY" && (sql.Has("FROM", "STDIN") || sql.Has("TO", "STDOUT")))
            throw PgException.Unsupported("COPY to or from the client is not supported. Use SELECT, or 'pipeline upload'.");
        for (var i = 0; i < sql.Count; i++)
        {
            if (sql[i + 1] != "." || sql[i - 1] == "." || sql.IsString(i)) continue;
            if (sql.Name(i) == "pg_catalog" || (sql.Name(i) == "public" && sql[i + 3] == ".")) sql.Remove(i, 2);
            // Were it a struct and no schema, main is an error, while no prefix could mean another column.
            else if (sql.Name(i) == "public") sql[i] = "main";
        }

        return sql.ToString().TrimStart();
    }

    /// <summary>Translates strings that stand for arrays or bytes, which DuckDB would read differently.</summary>
    public static SqlTokenList WithPostgresLiterals(SqlTokenList sql)
    {
        for (var i = 0; i < sql.Count; i++)
        {
            if (!sql.IsString(i)) continue;
            var (text, type) = (sql.Name(i), sql.IsCast(i + 1) ? sql.Name(i + 3) : null);
            if (type == "bytea" && text.StartsWith("\\x", StringComparison.Ordinal))
                sql[i] = $" {Literals.OfText(PgType.Bytea, text)}";
            else if (text.StartsWith('{') && type is not null && sql[i + 4] == "[")
                sql[i] = $" {Literals.OfArray(text)}";
            else if (text.StartsWith('{') && sql[i - 1] == "(" && sql[i + 1] == ")" && sql.Word(i - 2) is "ANY" or "ALL")
                ToInList(sql, i, Literals.OfArray(text));
        }

        return sql;
    }

    /// <summary>The command tag of a statement that has changed data.</summary>
    public static string TagOf(SqlTokenList sql, IReadOnlyDictionary<string, long> counts)
    {
        var rows = counts.Where(count => count.Key is "inserted" or "updated" or "deleted" or "rows").Sum(count => count.Value);
        var what = Enumerable.Range(1, 4).Select(sql.Word).FirstOrDefault(word => word is "TABLE" or "VIEW" or "MATERIALIZED");
        return VerbOf(sql) switch
        {
            "INSERT" => $"INSERT 0 {rows}",
            ("UPDATE" or "DELETE" or "MERGE" or "COPY") and var verb => $"{verb} {rows}",
            var verb => $"{verb} {what}{(what == "MATERIALIZED" ? " VIEW" : "")}".TrimEnd(),
        };
    }

    // In a list, strings stay strings. After IN, they take the type of the other side, as the elements of an array without a type do.
    private static void ToInList(SqlTokenList sql, int i, string list)
    {
        var comparison = (sql[i - 4] is "<" or ">" or "!" ? sql[i - 4] : "") + sql[i - 3];
        sql[i] = $" {list}";
        if (list == "[]" || (comparison, sql.Word(i - 2)) is not (("=", "ANY") or ("<>" or "!=", "ALL"))) return;
        sql.Remove(i - 2 - comparison.Length, comparison.Length);
        (sql[i - 2], sql[i]) = (comparison == "=" ? " IN" : " NOT IN", $" {list[1..^1]}");
    }

    private static string? VerbOf(SqlTokenList sql) => sql.Word(0) switch
    {
        ("INSERT" or "UPDATE" or "DELETE" or "MERGE" or "CREATE" or "ALTER" or "DROP" or "TRUNCATE" or "REFRESH" or "OPTIMIZE" or "COPY")
            and var verb => verb,
        "WITH" => new SqlTokens(sql.ToString()).FirstOf("SELECT", "FROM", "INSERT", "UPDATE", "DELETE", "MERGE")
            is not ("SELECT" or "FROM") and var verb ? verb : null,
        _ => null,
    };
}
