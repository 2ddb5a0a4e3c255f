namespace Pipeline.Gateway;

/// <summary>For the port with DuckDB's dialect, translates only what drivers write by themselves.</summary>
internal static class Dialect
{
    /// <summary>The text for the query API.</summary>
    public static string ForApp(SqlTokenList statement)
    {
        var sql = WithPostgresLiterals(statement.Compact());
        for (var i = 0; i < sql.Count; i++)
        {
            if (sql[i + 1] != "." || sql[i - 1] == "." || sql.IsString(i)) continue;
            if (sql.Name(i) == "pg_catalog") sql.Remove(i, 2);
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

    // In a list, strings stay strings. After IN, they take the type of the other side, as the elements of an array without a type do.
    private static void ToInList(SqlTokenList sql, int i, string list)
    {
        var comparison = (sql[i - 4] is "<" or ">" or "!" ? sql[i - 4] : "") + sql[i - 3];
        sql[i] = $" {list}";
        if (list == "[]" || (comparison, sql.Word(i - 2)) is not (("=", "ANY") or ("<>" or "!=", "ALL"))) return;
        sql.Remove(i - 2 - comparison.Length, comparison.Length);
        (sql[i - 2], sql[i]) = (comparison == "=" ? " IN" : " NOT IN", $" {list[1..^1]}");
    }
}
