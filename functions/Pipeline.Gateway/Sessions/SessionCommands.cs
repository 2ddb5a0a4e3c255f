namespace Pipeline.Gateway;

/// <summary>The statements that concern only the session: transactions, settings, and what connection pools send to reset it.</summary>
internal static class SessionCommands
{
    /// <summary>Whether a statement is one of them.</summary>
    public static bool Concerns(SqlTokenList sql) => sql.Word(0) is "BEGIN" or "START" or "COMMIT" or "END" or "ROLLBACK" or "ABORT"
        or "SAVEPOINT" or "RELEASE" or "SET" or "RESET" or "DISCARD" or "DEALLOCATE" or "CLOSE" or "UNLISTEN"
        or "DECLARE" or "MOVE" or "PREPARE" or "EXECUTE" or "LISTEN" or "NOTIFY";

    /// <summary>Runs it, and returns its command tag.</summary>
    public static async Task<string> RunAsync(SqlTokenList sql, Session session, CancellationToken ct)
    {
        var (verb, transaction) = (sql.Word(0), session.Transaction);
        if (verb is "COMMIT" or "END" or "ROLLBACK" or "ABORT") return await EndAsync(sql, session);
        transaction.EnsureUsable();
        var name = sql.Name(sql.Count - 1);
        switch (verb)
        {
            case "BEGIN" or "START":
                transaction.IsReadOnly = ReadModes(sql) ?? transaction.IsReadOnly;
                transaction.Begin();
                return verb == "START" ? "START TRANSACTION" : verb;
            case "SAVEPOINT":
                await transaction.SaveAsync(name);
                break;
            case "RELEASE":
                transaction.Release(name);
                break;
            case "SET":
                Set(sql, session);
                break;
            case "RESET" when name == "all":
                session.Settings.ResetAll();
                break;
            case "RESET":
                session.Settings.Set(sql.Has("TIME", "ZONE") ? "TimeZone" : name, null);
                break;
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

    private static async Task<string> EndAsync(SqlTokenList sql, Session session)
    {
        var transaction = session.Transaction;
        if (sql.Word(1) == "PREPARED" || sql.Has("AND", "CHAIN"))
            throw PgException.Unsupported("Prepared and chained transactions are not supported. Write COMMIT or ROLLBACK, and then BEGIN.");
        if (sql.Word(0) is "COMMIT" or "END" && transaction.Status != 'E')
        {
            session.BeforeTransactionEnds();
            await transaction.CommitAsync();
            return "COMMIT";
        }

        if (sql.Has("TO"))
        {
            if (transaction.Staged > 0) session.Catalog.Invalidate();
            await transaction.RollbackToAsync(sql.Name(sql.Count - 1));
            return "ROLLBACK";
        }

        session.BeforeTransactionEnds();
        await transaction.RollbackAsync();
        return "ROLLBACK";
    }

    private static void Set(SqlTokenList sql, Session session)
    {
        var at = sql.Word(1) is "SESSION" or "LOCAL" ? 2 : 1;
        if (sql.Word(at) == "TRANSACTION")
        {
            session.Transaction.IsReadOnly = ReadModes(sql) ?? session.Transaction.IsReadOnly;
            return;
        }

        if (sql.Word(at) == "CHARACTERISTICS")
        {
            if (ReadModes(sql) is { } isReadOnly) session.Settings.Set("default_transaction_read_only", isReadOnly ? "on" : "off");
            return;
        }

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

    // Returns whether it is read-only; null if that is not said.
    private static bool? ReadModes(SqlTokenList sql) => sql.Has("SERIALIZABLE") || sql.Has("REPEATABLE") || sql.Has("SNAPSHOT")
        ? throw PgException.Unsupported("Each statement reads the latest data. Use the isolation level READ COMMITTED.")
        : sql.Has("READ", "ONLY") ? true : sql.Has("READ", "WRITE") ? false : null;
}
