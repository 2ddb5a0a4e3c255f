using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>Recognises queries of PostgreSQL's system catalogs, and translates them to DuckDB's dialect over <c>catalog.sql</c>.</summary>
internal static class CatalogRewriter
{
    private const string Prefix = CatalogDefinitions.FunctionPrefix;

    /// <summary>Whether a query reads a catalog or a setting, or only calls functions that describe the server.</summary>
    public static bool Concerns(SqlTokenList sql)
    {
        if (sql.Word(0) == "SHOW") return sql.Word(1) != "CREATE" && sql.Word(sql.Count - 1) is not ("TABLES" or "DATASETS");
        var all = Enumerable.Range(0, sql.Count);
        return all.Any(i => IsSchema(sql, i) ? sql.Word(i - 1) is "FROM" or "JOIN" || CatalogDefinitions.HasTable(sql.Name(i + 2))
                : sql.Word(i - 1) is "FROM" or "JOIN" && sql.Name(i) is ['p', 'g', '_', ..] name && CatalogDefinitions.HasTable(name))
            || (!sql.Has("FROM") && all.Any(i => IsFunction(sql, i) || IsKeywordFunction(sql, i)));
    }

    public static string Rewrite(SqlTokenList query, SessionSettings settings)
    {
        if (query.Word(0) == "SHOW") return Show(query, settings);
        var sql = query.Compact();
        for (var i = 0; i < sql.Count; i++)
        {
            if (!IsSchema(sql, i)) continue;
            // COLUMNS is a keyword in DuckDB.
            if (sql.Name(i + 2) == "columns") sql[i + 2] = "\"columns\"";
            sql.Remove(i, 2);
        }

        sql = sql.Compact();
        AliasColumns(sql);
        for (var i = 0; i < sql.Count; i++) Translate(sql, i);
        return sql.ToString();
    }

    private static string Show(SqlTokenList sql, SessionSettings settings)
    {
        var name = string.Concat(Enumerable.Range(1, sql.Count - 1).Select(sql.Name)) switch
        {
            "transactionisolationlevel" => "transaction_isolation",
            var other => other,
        };
        return name == "all" ? "SELECT name, setting, short_desc AS description FROM pg_settings ORDER BY name"
            : settings.Values.TryGetValue(name, out var value) ? $"SELECT {SqlText.Literal(value)} AS {SqlText.Name(name)}"
            : throw new PgException(SqlState.UnknownObject, $"There is no setting \"{name}\". To see a table's columns, use DESCRIBE.");
    }

    private static bool IsSchema(SqlTokenList sql, int i) =>
        sql[i + 1] == "." && sql.Name(i) is "pg_catalog" or "information_schema" && !sql.IsString(i);

    private static bool IsFunction(SqlTokenList sql, int i) => sql[i + 1] == "(" && CatalogDefinitions.HasFunction(sql.Name(i));

    private static bool IsKeywordFunction(SqlTokenList sql, int i) => sql[i + 1] != "(" && sql.Word(i - 1) != "AS"
        && sql.Word(i) is "CURRENT_USER" or "SESSION_USER" or "CURRENT_SCHEMA" or "CURRENT_CATALOG";

    // In PostgreSQL, the alias of a function in FROM also names its only column.
    private static void AliasColumns(SqlTokenList sql)
    {
        const int MaxFunctions = 100;
        foreach (var i in Enumerable.Range(0, sql.Count).Where(i => sql.Word(i - 1) is "FROM" or "JOIN"
            && sql.Name(i) is "unnest" or "generate_series" && sql[i + 1] == "(").Take(MaxFunctions))
        {
            var alias = sql.Closing(i + 1) + 1;
            if (sql.Word(alias) == "AS") alias++;
            if (sql[alias] is [var first, ..] && char.IsLetter(first) && sql[alias + 1] != "("
                && sql.Word(alias)
                    is not ("WHERE" or "WITH" or "ON" or "JOIN" or "LEFT" or "CROSS" or "ORDER" or "GROUP" or "LIMIT" or "UNION"))
                sql[alias] += $"({sql[alias]})";
        }
    }

    private static void Translate(SqlTokenList sql, int i)
    {
        var name = sql.Name(i);
        var isType = sql.IsCast(i - 2)
            || (sql.Word(i - 1) == "AS" && sql[i + 1] == ")" && name.StartsWith("reg", StringComparison.Ordinal));
        if (sql.IsString(i))
        {
            if (name is ['{', .., '}'] && sql[i - 1] == "=") sql[i] = Literals.OfArray(name);
        }
        else if (isType && name.StartsWith("reg", StringComparison.Ordinal) && CatalogDefinitions.HasFunction(name))
        {
            ToObjectLookup(sql, i, name);
        }
        else if (isType && name is "name" or "char") sql[i] = "VARCHAR";
        else if (sql.Word(i) == "COLLATE") sql.Remove(i, 2);
        else if (sql.Word(i) == "OPERATOR" && sql[i + 1] == "(" && sql[i + 3] == ")") ToOperator(sql, i, 3);
        else if (sql.Word(i) == "OPERATOR" && sql[i + 1] == "(" && sql[i + 4] == ")") ToOperator(sql, i, 4);
        else if (name == "pg_get_keywords") sql.Remove(i + 1, 2);
        else if (name == "json_build_object") sql[i] = "json_object";
        else if (IsFunction(sql, i)) sql[i] = Prefix + name;
        else if (IsKeywordFunction(sql, i)) sql[i] = $"{Prefix}{name}()";
        // PostgreSQL folds names, and clients look columns up by them.
        else if (sql[i] is [var first, ..] && char.IsLetter(first) && !sql[i].Contains('\'', StringComparison.Ordinal)) sql[i] = name;
    }

    private static void ToOperator(SqlTokenList sql, int i, int closing)
    {
        sql.Remove(i, 2);
        sql.Remove(i + closing, 1);
    }

    // A cast such as x::regclass becomes the chained call (x).pgf_regclass(), and CAST(x AS regclass) a plain one.
    private static void ToObjectLookup(SqlTokenList sql, int i, string type)
    {
        if (sql.IsCast(i - 2))
        {
            var start = i - 3;
            if (start < 0) return;
            while (start > 1 && sql[start - 1] == ".") start -= 2;
            if (sql[i - 3] is not (")" or "]")) (sql[start], sql[i - 2]) = ($"({sql[start]}", ")");
            else sql[i - 2] = "";
            (sql[i - 1], sql[i]) = ("", $".{Prefix}{type}()");
            return;
        }

        var open = i - 1;
        for (var depth = 1; open > 0 && depth > 0;) depth += sql[--open] switch { "(" => -1, ")" => 1, _ => 0 };
        if (sql.Word(open - 1) != "CAST") return;
        sql[open - 1] = Prefix + type;
        sql.Remove(i - 1, 2);
    }
}
