using System.Globalization;

namespace Pipeline.Gateway;

/// <summary>DECLARE, FETCH and MOVE. A cursor is a named portal, and only moves forward.</summary>
internal static class Cursors
{
    private static readonly string[] s_options =
        ["BINARY", "ASENSITIVE", "INSENSITIVE", "NO", "SCROLL", "CURSOR", "WITH", "WITHOUT", "HOLD"];

    /// <summary>The query of a DECLARE.</summary>
    public static SqlTokenList QueryOf(SqlTokenList declare)
    {
        var at = 2;
        while (s_options.Contains(declare.Word(at))) at++;
        return declare.Word(at) == "FOR" && declare.Slice(at + 1, declare.Count) is var query && StatementKinds.IsQuery(query) ? query
            : throw new PgException(SqlState.Syntax, "Write DECLARE name CURSOR [WITH HOLD] FOR SELECT ….");
    }

    /// <summary>Starts the query, so that the cursor has the rows of this moment.</summary>
    public static async Task DeclareAsync(SqlTokenList sql, Session session, CancellationToken ct)
    {
        var query = QueryOf(sql);
        var options = sql.Slice(2, sql.Count - query.Count);
        var isHeld = options.Has("WITH", "HOLD");
        if (!isHeld && session.Transaction.Status == 'I')
            throw new PgException(SqlState.NoTransaction, "A cursor needs a transaction. Start one with BEGIN, or declare it WITH HOLD.");
        var cursor = new QueryPortal(query, options.Has("BINARY") ? [1] : [], described: null) { IsHeld = isHeld };
        session.Portals.Add(sql.Name(1), cursor, query.Size);
        try
        {
            await cursor.StartAsync(session, ct);
        }
        catch
        {
            session.Portals.Remove(sql.Name(1));
            throw;
        }
    }

    /// <summary>The open cursor that a FETCH or MOVE names.</summary>
    public static async Task<QueryPortal> FindAsync(SqlTokenList sql, Session session, CancellationToken ct)
    {
        var name = sql.Name(sql.Count - 1);
        var cursor = session.Portals.Get(name) as QueryPortal
            ?? throw new PgException(SqlState.WrongState, $"The portal \"{name}\" is no cursor.");
        await cursor.StartAsync(session, ct);
        return cursor;
    }

    /// <summary>Runs a MOVE, and returns the number of rows that a FETCH would have sent.</summary>
    public static async Task<long> MoveAsync(SqlTokenList sql, Session session, CancellationToken ct)
    {
        var rows = (await FindAsync(sql, session, ct)).Rows!;
        return await rows.SkipAsync(await SeekAsync(sql, rows, ct), ct);
    }

    /// <summary>Skips to the first row of a FETCH or MOVE, and returns the max number of its rows.</summary>
    public static async Task<long> SeekAsync(SqlTokenList sql, ResultRows rows, CancellationToken ct)
    {
        var words = Enumerable.Range(1, Math.Max(0, sql.Count - 2)).Select(sql.Word).Where(word => word is not ("FROM" or "IN" or "+"));
        var (skipped, count) = words.ToArray() switch
        {
            [] or ["NEXT"] or ["FORWARD"] => (0L, 1L),
            ["ALL"] or ["FORWARD", "ALL"] => (0, long.MaxValue),
            ["FIRST"] => (-rows.Position, 1),
            ["ABSOLUTE", "0"] => (-rows.Position, 0),
            ["ABSOLUTE", var row] => (Positive(row) - 1 - rows.Position, 1),
            ["RELATIVE", var row] => (Positive(row) - 1, 1),
            ["0"] or ["FORWARD", "0"] when rows.Position == 0 => (0, 0),
            ["FORWARD", var number] => (0, Positive(number)),
            [var number] => (0, Positive(number)),
            _ => throw OnlyForward(),
        };
        await rows.SkipAsync(skipped >= 0 ? skipped : throw OnlyForward(), ct);
        return count;
    }

    private static long Positive(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0 ? number : throw OnlyForward();

    private static PgException OnlyForward() =>
        new(SqlState.WrongState, "A cursor can only move forward: use NEXT, a positive count or ALL. To go back, declare a new one.");
}
