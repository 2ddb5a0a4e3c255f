using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>Recognises the queries that the endpoint answers itself.</summary>
internal static class CatalogQueries
{
    /// <summary>Whether a query reads a catalog or a setting, or reads no table and calls functions that describe the server.</summary>
    public static bool Concerns(SqlTokenList sql)
    {
        if (sql.Word(0) == "SHOW")
            return sql.Word(1) is not ("CREATE" or "GRANTS") && sql.Word(sql.Count - 1) is not ("TABLES" or "DATASETS");
        var names = Enumerable.Range(0, sql.Count).Where(i => sql[i] is [var first, ..] && (char.IsLetter(first) || first == '"')).ToList();
        var sources = SourcesOf(sql).ToList();
        if (sources.Exists(i => IsCatalogTable(sql, i))) return true;
        if (sources.Count == 0 && names.Exists(i => IsOfDriver(sql, i))) return true;
        return sources.TrueForAll(i => IsFunction(sql, i)) && names.Exists(i => IsCatalogFunction(sql, i));
    }

    /// <summary>Whether a function such as <c>has_table_privilege</c> may get another user than the session's.</summary>
    public static bool AsksAboutOthers(string query, string user)
    {
        string[] own = ["current_user", SqlText.Literal(user), $"CAST({SqlText.Literal(user)} AS VARCHAR)"];
        var tokens = new SqlTokens(query);
        while (!tokens.AtEnd)
        {
            var name = tokens.NextText.Trim('"').ToLowerInvariant();
            tokens.Skip();
            if (!name.EndsWith("_privilege", StringComparison.Ordinal) || !tokens.At("(")) continue;
            var arguments = tokens.List(() => tokens.Until("an argument", ",").Text);
            if (arguments.Count > (name == "has_column_privilege" ? 3 : 2) && !own.Contains(arguments[0])) return true;
        }

        return false;
    }

    // The first token of each table or function in a FROM clause.
    private static IEnumerable<int> SourcesOf(SqlTokenList sql)
    {
        var outer = new Stack<bool>();
        var isInFrom = false;
        var expectsSource = false;
        for (var i = 0; i < sql.Count; i++)
        {
            var word = sql.Word(i);
            if (word is "(" or "[") outer.Push(isInFrom);
            isInFrom = word switch
            {
                "FROM" or "TABLE" => sql.Word(i - 1) is not ("DISTINCT" or "AS") || isInFrom,
                "SELECT" or "VALUES" or "WHERE" or "GROUP" or "ORDER" or "[" => false,
                "(" => expectsSource,
                ")" or "]" => outer.TryPop(out var was) && was,
                _ => isInFrom,
            };
            var precedesSource = word is "FROM" or "TABLE" or "JOIN" or "LATERAL" or "ONLY" or "," or "(";
            if (isInFrom && expectsSource && !precedesSource) yield return i;
            expectsSource = isInFrom && precedesSource;
        }
    }

    private static bool IsFunction(SqlTokenList sql, int i) => sql[sql[i + 1] == "." ? i + 3 : i + 1] == "(";

    private static bool IsCatalogTable(SqlTokenList sql, int i)
    {
        while (sql[i + 1] == ".") i += 2;
        var isKnown = sql.Name(i).StartsWith("pg_", StringComparison.Ordinal) && CatalogDefinitions.HasTable(sql.Name(i));
        if (sql[i - 1] != ".") return isKnown;
        return sql.Name(i - 2) is "pg_catalog" or "information_schema" && (isKnown || sql[i + 1] != "(");
    }

    private static bool IsCatalogFunction(SqlTokenList sql, int i) => CatalogDefinitions.HasFunction(sql.Name(i))
        && (sql[i + 1] == "(" || CatalogRewriter.IsObjectType(sql, i));

    // Drivers send these on either port, and DuckDB lacks them.
    private static bool IsOfDriver(SqlTokenList sql, int i) => sql[i + 1] == "(" && sql.Name(i) is "quote_ident" or "array_upper";
}
