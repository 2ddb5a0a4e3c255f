using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>The state of a client, and where each of its statements goes.</summary>
internal sealed class Session(QueryApi api, SessionSettings settings) : IDisposable
{
    private readonly CatalogEngine _catalog = new(api, settings);

    public SessionSettings Settings => settings;

    public Queue<string> Warnings => api.Warnings;

    public Transaction Transaction { get; } = new();

    public NamedObjects<Statement> Statements { get; } =
        new("prepared statement", 10_000, SqlState.UnknownStatement, SqlState.DuplicateStatement);

    public NamedObjects<Portal> Portals { get; } = new("portal", 64, SqlState.UnknownPortal, SqlState.DuplicatePortal);

    /// <summary>Starts a statement that returns rows.</summary>
    public async Task<ResultRows> QueryAsync(SqlTokenList sql, CancellationToken ct)
    {
        Transaction.EnsureUsable();
        return await ResultRows.OpenAsync(
            CatalogRewriter.Concerns(sql) ? await _catalog.RunAsync(sql, ct) : await api.QueryAsync(Dialect.ForApp(sql), ct), ct);
    }

    /// <summary>The columns of such a statement. The app does not run it for that.</summary>
    public async Task<IReadOnlyList<PgColumn>> DescribeAsync(SqlTokenList sql, CancellationToken ct)
    {
        Transaction.EnsureUsable();
        if (!CatalogRewriter.Concerns(sql))
            return [.. (await api.DescribeAsync(Dialect.ForApp(sql), ct)).Select(c => PgColumn.Of(c.Name, ArrowColumns.TypeOf(c.Type)))];
        using var rows = await QueryAsync(sql, ct);
        return rows.Columns;
    }

    /// <summary>Runs a statement that changes data, and returns its command tag.</summary>
    public async Task<string> WriteAsync(SqlTokenList sql, CancellationToken ct)
    {
        Transaction.EnsureUsable();
        if (Transaction.IsReadOnly ?? settings.IsReadOnly)
            throw new PgException(SqlState.ReadOnly, $"Cannot run {sql.Word(0)} in a read-only transaction.");
        _catalog.Invalidate();
        var counts = await api.WriteAsync(Dialect.ForApp(sql), ct);
        Transaction.CountWrite();
        return Dialect.TagOf(sql, counts);
    }

    /// <summary>Notes an error, and returns what the client should know beside it.</summary>
    public string? Fail(PgException error) => Transaction.Fail(mayHaveCommitted: error.State == SqlState.CompletionUnknown);

    /// <summary>Ends a round of messages, and returns the transaction status.</summary>
    public char Sync()
    {
        if (Transaction.Status != 'I') return Transaction.Status;
        Transaction.Commit();
        Portals.Clear();
        return 'I';
    }

    public void Dispose() => Portals.Clear();
}
