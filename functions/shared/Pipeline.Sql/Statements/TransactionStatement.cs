namespace Pipeline.Sql;

/// <summary>How a transaction runs. What a statement does not mention is null.</summary>
/// <param name="Isolation">The isolation level, in lower case.</param>
/// <param name="IsReadOnly">Whether it rejects writes.</param>
internal sealed record TransactionModes(string? Isolation = null, bool? IsReadOnly = null)
{
    public const string ReadCommitted = "read committed";
    public const string RepeatableRead = "repeatable read";
    public const string Serializable = "serializable";

    /// <summary>Parses the rest of a statement.</summary>
    public static TransactionModes Parse(SqlTokens tokens)
    {
        var modes = new TransactionModes();
        while (!tokens.AtEnd)
        {
            if (tokens.Accept("ISOLATION LEVEL")) modes = modes with { Isolation = Level(tokens) };
            else if (tokens.Accept("READ ONLY")) modes = modes with { IsReadOnly = true };
            else if (tokens.Accept("READ WRITE")) modes = modes with { IsReadOnly = false };
            else if (tokens.At("SNAPSHOT")) throw tokens.Unsupported("SNAPSHOT", "Read the same rows with AT (VERSION => …).");
            else if (!tokens.Accept("DEFERRABLE") && !tokens.Accept("NOT DEFERRABLE")) break;
            tokens.Accept(",");
        }

        return modes;
    }

    private static string Level(SqlTokens tokens)
    {
        if (tokens.Accept("SERIALIZABLE")) return Serializable;
        if (tokens.Accept("REPEATABLE READ")) return RepeatableRead;
        if (!tokens.Accept("READ UNCOMMITTED")) tokens.Expect("READ COMMITTED");
        return ReadCommitted;
    }
}

/// <summary>A statement that controls a transaction. Scripts, the query API and the PostgreSQL port all parse it here.</summary>
internal abstract record TransactionStatement
{
    private static readonly string[] s_verbs =
        ["BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE", "SET", "LOCK"];

    /// <summary>Null for other SQL.</summary>
    /// <exception cref="SqlException">It is one, but invalid or not supported.</exception>
    public static TransactionStatement? Parse(string sql)
    {
        if (!SqlTokens.StartsWith(sql, s_verbs)) return null;
        var tokens = new SqlTokens(sql);
        var verb = tokens.Peek();
        tokens.Skip();
        var statement = verb switch
        {
            "LOCK" => ParseLock(tokens),
            "SET" => ParseSet(tokens),
            "SAVEPOINT" => new Savepoint(SavepointName(tokens)),
            "RELEASE" => new Release(SavepointName(tokens)),
            _ => ParseBeginOrEnd(verb, tokens),
        };
        return statement is null || tokens.AtEnd ? statement : throw tokens.Unexpected("the end of the statement");
    }

    private static LockTables ParseLock(SqlTokens tokens)
    {
        tokens.Accept("TABLE");
        var tables = tokens.Until("a table", "IN", "NOWAIT");
        if (tokens.Accept("IN"))
        {
            tokens.Until("a lock mode", "MODE");
            tokens.Expect("MODE");
        }

        if (tokens.At("NOWAIT")) throw tokens.Unsupported("NOWAIT", "Nobody waits for a lock here: the later COMMIT fails. Remove it.");
        return new LockTables($"SELECT 1 FROM {tables} LIMIT 0");
    }

    private static SetModes? ParseSet(SqlTokens tokens)
    {
        if (!tokens.Accept("SESSION")) tokens.Accept("LOCAL");
        var isDefault = tokens.Accept("CHARACTERISTICS AS");
        return tokens.Accept("TRANSACTION") ? new SetModes(TransactionModes.Parse(tokens), isDefault) : null;
    }

    private static TransactionStatement ParseBeginOrEnd(string verb, SqlTokens tokens)
    {
        if (!tokens.Accept("TRANSACTION")) tokens.Accept("WORK");
        if (verb is "BEGIN" or "START") return new Begin(TransactionModes.Parse(tokens));
        if (verb == "ROLLBACK" && tokens.Accept("TO")) return new RollbackTo(SavepointName(tokens));
        if (tokens.At("PREPARED") || tokens.At("AND CHAIN"))
            throw tokens.Unsupported("A prepared or chained transaction", "Write COMMIT or ROLLBACK, and then BEGIN.");
        tokens.Accept("AND NO CHAIN");
        return verb is "COMMIT" or "END" ? new Commit() : new Rollback();
    }

    private static string SavepointName(SqlTokens tokens)
    {
        if (tokens.Peek(1) != "") tokens.Accept("SAVEPOINT");
        var isQuoted = tokens.NextText.StartsWith('"');
        var name = tokens.Name("a savepoint");
        return isQuoted ? name : name.ToLowerInvariant();
    }

    public sealed record Begin(TransactionModes Modes) : TransactionStatement;

    /// <summary>Sets the modes of the open transaction, or the session's default.</summary>
    public sealed record SetModes(TransactionModes Modes, bool IsDefault) : TransactionStatement;

    /// <summary>In every mode, it makes the COMMIT check the tables of a query.</summary>
    public sealed record LockTables(string Query) : TransactionStatement;

    public sealed record Commit : TransactionStatement;

    public sealed record Rollback : TransactionStatement;

    public sealed record Savepoint(string Name) : TransactionStatement;

    public sealed record Release(string Name) : TransactionStatement;

    public sealed record RollbackTo(string Name) : TransactionStatement;
}
