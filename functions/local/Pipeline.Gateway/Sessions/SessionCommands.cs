namespace Pipeline.Gateway;

/// <summary>The statements that concern only the session: transactions, settings, and what connection pools send to reset it.</summary>
internal static class SessionCommands
{
    /// <summary>Whether a statement is one of them.</summary>
    public static bool Concerns(SqlTokenList sql) => sql.Word(0) is "BEGIN" or "START" or "COMMIT" or "END" or "ROLLBACK" or "ABORT"
        or "SAVEPOINT" or "RELEASE" or "LOCK" or "SET" or "RESET" or "DISCARD" or "DEALLOCATE" or "CLOSE" or "UNLISTEN"
        or "DECLARE" or "MOVE" or "PREPARE" or "EXECUTE" or "LISTEN" or "NOTIFY";

    /// <summary>Runs it, and returns its command tag.</summary>
    public static async Task<string> RunAsync(SqlTokenList sql, Session session, CancellationToken ct)
    {
        if (await new TransactionCommands(session).TryRunAsync(sql, ct) is { } tag) return tag;
        session.Transaction.EnsureUsable();
        var (verb, name) = (sql.Word(0), sql.Name(sql.Count - 1));
        switch (verb)
        {
            case "SET":
                Set(sql, session);
                break;
            case "RESET" when name == "all":
                session.Settings.ResetAll();
                break;
            case "RESET":
                session.Settings.Set(sql.Has("TIME", "ZONE") ? "TimeZone" : name, null);
                break;
            case "DISCARD" when name is "all" or "temp" or "temporary" && session.Transaction is { Status: not 'I' } or { Staged: > 0 }:
                throw new PgException(
                    SqlState.ActiveTransaction, "A rollback could not undo DISCARD. Run it after the COMMIT, or use DROP TABLE.");
            case "DISCARD" when name == "all":
                session.Statements.Clear();
                session.ClosePortals(keepsHeld: false);
                session.Settings.ResetAll();
                await session.DropTemporaryTablesAsync(ct);
                return "DISCARD ALL";
            case "DISCARD" when name is "temp" or "temporary":
                await session.DropTemporaryTablesAsync(ct);
                return "DISCARD TEMP";
            case "DECLARE":
                await Cursors.DeclareAsync(sql, session, ct);
                return "DECLARE CURSOR";
            case "MOVE":
                return $"MOVE {await Cursors.MoveAsync(sql, session, ct)}";
            case "CLOSE" when sql.Word(1) == "ALL":
                session.ClosePortals(keepsHeld: false);
                return "CLOSE CURSOR ALL";
            case "CLOSE":
                session.Portals.Get(name);
                session.Portals.Remove(name);
                return "CLOSE CURSOR";
            case "DEALLOCATE" when name == "all":
                session.Statements.Clear();
                return "DEALLOCATE ALL";
            case "DEALLOCATE":
                session.Statements.Remove(name);
                break;
            case "LISTEN" or "NOTIFY":
                throw PgException.Unsupported($"{verb} is not supported.");
            case "PREPARE" or "EXECUTE":
                throw PgException.Unsupported($"{verb} is not supported. Use the driver's prepared statements instead.");
        }

        return verb;
    }

    private static void Set(SqlTokenList sql, Session session)
    {
        var at = sql.Word(1) is "SESSION" or "LOCAL" ? 2 : 1;
        var (name, first) = sql.Word(at) switch
        {
            "TIME" => ("TimeZone", at + 2),
            "NAMES" => ("client_encoding", at + 1),
            "SCHEMA" => ("search_path", at + 1),
            "AUTHORIZATION" or "ROLE" when sql.Word(at + 1) is not ("=" or "TO") => ("role", at + 1),
            _ when sql.Word(at + 1) == "." => ($"{sql.Name(at)}.{sql.Name(at + 2)}", at + 4),
            _ => (sql.Name(at), at + 2),
        };
        if (first >= sql.Count) throw new PgException(SqlState.Syntax, "Write SET name = value.");
        var isDefault = sql.Word(first) == "DEFAULT" || (name == "TimeZone" && sql.Word(first) == "LOCAL");
        var value = string.Concat(Enumerable.Range(first, sql.Count - first).Select(Part));
        session.Settings.Set(name, isDefault ? null : value, isLocal: sql.Word(1) == "LOCAL");

        string Part(int i)
        {
            if (sql[i] == ",") return ", ";
            return name == "search_path" ? SqlTokenList.QuoteIfNeeded(sql.Name(i)) : sql.Name(i);
        }
    }
}
