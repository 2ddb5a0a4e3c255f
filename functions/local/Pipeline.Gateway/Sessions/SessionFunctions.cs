using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>Replaces calls such as <c>current_schema()</c> by their values, because the app does not know the session.</summary>
internal static class SessionFunctions
{
    public const string Version = "PostgreSQL 15.0 (Pipeline)";

    /// <summary>The statement with those values.</summary>
    public static async Task<SqlTokenList> InlineAsync(SqlTokenList statement, Session session, CancellationToken ct)
    {
        var calls = Enumerable.Range(0, statement.Count).Select(i => CallAt(statement, i)).OfType<Call>().ToList();
        // DuckDB has its own functions of these names, and a column may be called user.
        if (!session.Settings.IsPostgres) calls.RemoveAll(call => call.Name is "version" or "current_setting" or "user");
        if (calls.Count == 0) return statement;
        var settings = session.Settings;
        var sql = statement.Compact();
        var selectList = new SelectLists(statement);
        var isStored = StatementKinds.StoresExpressions(statement);
        if (isStored && !settings.IsPostgres) return statement;
        foreach (var call in calls)
        {
            // The app evaluates these for each reader of a view.
            if (call.Name is "current_user" or "session_user" && StatementKinds.DefinesPlainView(statement)) continue;
            if (isStored) throw PgException.Unsupported($"{call.Name} is not supported in a view, a default or a check. Write its value.");
            var value = call.Name switch
            {
                "current_schema" => await session.Catalog.CurrentSchemaAsync(ct),
                "current_database" or "current_catalog" => settings.Database,
                "current_setting" => settings.Values.GetValueOrDefault(statement.Name(call.End - 2))
                    ?? throw new PgException(SqlState.UnknownObject, $"There is no setting \"{statement.Name(call.End - 2)}\"."),
                "version" => Version,
                _ => settings.User,
            };
            var alias = selectList.IsItem(call.Start, call.End) ? $" AS {SqlText.Name(call.Name)}" : "";
            sql.Remove(call.Start, call.End - call.Start);
            sql[call.Start] = $" CAST({SqlText.LiteralOrNull(value)} AS VARCHAR){alias} ";
        }

        return sql;
    }

    /// <summary>The changes of a query's calls of <c>set_config</c>.</summary>
    public static List<(string Name, string Value, bool IsLocal)> SettingsChangedBy(SqlTokenList sql)
    {
        var calls = Enumerable.Range(0, sql.Count).Where(i => sql[i + 1] == "(" && sql.Name(i) == "set_config").ToList();
        if (calls.Count > 0 && (sql.Has("FROM") || sql.Has("WHERE") || sql.Has("CASE") || !calls.TrueForAll(HasConstants)))
            throw PgException.Unsupported("set_config is only supported with constants, in a SELECT without conditions. Use SET.");
        return calls.ConvertAll(i => (sql.Name(i + 2), sql.Name(i + 4), sql.Name(i + 6) == "true"));

        bool HasConstants(int i) => sql.IsString(i + 2) && sql.IsString(i + 4) && sql.Name(i + 6) is "true" or "false" && sql[i + 7] == ")";
    }

    private static Call? CallAt(SqlTokenList sql, int i)
    {
        if (sql[i] is not [var first, ..] || !char.IsAsciiLetter(first)) return null;
        var name = sql.Name(i);
        var hasNoArguments = sql[i + 1] == "(" && sql[i + 2] == ")";
        var length = name switch
        {
            "current_user" or "session_user" or "current_role" or "current_schema" or "current_catalog" => hasNoArguments ? 3 : 1,
            "user" when sql[i + 1] != "." && sql.Word(0) is not ("CREATE" or "ALTER" or "DROP" or "GRANT" or "REVOKE" or "SHOW") => 1,
            "current_database" or "version" when hasNoArguments => 3,
            "current_setting" when sql[i + 1] == "(" && sql.IsString(i + 2) && sql[i + 3] == ")" => 4,
            _ => 0,
        };
        if (length == 0 || sql.Word(i - 1) is "AS" or "AUTHORIZATION" or "TO") return null;
        if (sql[i - 1] != ".") return new Call(name, i, i + length);
        return sql.Name(i - 2) == "pg_catalog" ? new Call(name, i - 2, i + length) : null;
    }

    private sealed record Call(string Name, int Start, int End);
}
