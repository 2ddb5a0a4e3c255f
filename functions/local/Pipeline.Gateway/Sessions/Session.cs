using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>The state of a client, and where each of its statements goes.</summary>
internal sealed class Session(QueryApi api, SessionSettings settings, Action<string> warn) : IAsyncDisposable
{
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromSeconds(30);

    public QueryApi Api => api;

    public SessionSettings Settings => settings;

    public CatalogEngine Catalog => field ??= new(api, settings, Portals);

    public Transaction Transaction { get; } = new(api, settings);

    public NamedObjects<Statement> Statements { get; } =
        new("prepared statement", 10_000, SqlState.UnknownStatement, SqlState.DuplicateStatement);

    public NamedObjects<Portal> Portals { get; } = new("portal", 64, SqlState.UnknownPortal, SqlState.DuplicatePortal);

    /// <summary>Starts a statement that returns rows.</summary>
    public async Task<ResultRows> QueryAsync(SqlTokenList sql, CancellationToken ct)
    {
        Transaction.EnsureUsable();
        if (!CatalogQueries.Concerns(sql))
            return await ResultRows.OpenAsync(await Transaction.QueryAsync(await ForAppAsync(sql, ct), ct), ct);
        var changes = SessionFunctions.SettingsChangedBy(sql);
        var rows = await Catalog.RunAsync(sql, ct);
        try
        {
            foreach (var (name, value, isLocal) in changes) settings.Set(name, value, isLocal);
            return rows;
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }

    /// <summary>The columns of such a statement, without running it.</summary>
    public async Task<IReadOnlyList<PgColumn>> DescribeAsync(SqlTokenList sql, CancellationToken ct)
    {
        Transaction.EnsureUsable();
        if (!StatementKinds.ChangesRows(sql) && CatalogQueries.Concerns(sql)) return await Catalog.DescribeAsync(sql, ct);
        var columns = await api.DescribeAsync(await ForAppAsync(sql, ct), ct);
        return [.. columns.Select(column => PgColumn.Of(column.Name, ArrowColumns.TypeOf(column.Type)))];
    }

    /// <summary>The types of all parameters, by DuckDB's names. Among the known ones, an empty name stands for an unknown type.</summary>
    public async Task<IReadOnlyList<string>> InferAsync(SqlTokenList sql, IReadOnlyList<string> known, CancellationToken ct)
    {
        Transaction.EnsureUsable();
        return StatementKinds.IsQuery(sql) && CatalogQueries.Concerns(sql) ? await Catalog.InferAsync(sql, known, ct)
            : await api.InferAsync(await ForAppAsync(sql, ct), known, ct);
    }

    /// <summary>Runs a statement that changes data, and returns its command tag.</summary>
    public async Task<string> WriteAsync(SqlTokenList sql, CancellationToken ct)
    {
        EnsureWritable(sql.Word(0));
        if (!api.HasTransactions || sql.Word(0) != "ALTER" || AlterActions.Split(sql.ToString()) is not { Count: > 1 } actions)
            return await WriteOneAsync(sql, ct);
        Transaction.HasMoreStatements = true;
        foreach (var action in actions) await WriteOneAsync(SqlTokenList.Split(action)[0], ct);
        return "ALTER TABLE";
    }

    private async Task<string> WriteOneAsync(SqlTokenList sql, CancellationToken ct)
    {
        var text = await ForAppAsync(sql, ct) with { ReturnsRows = StatementKinds.HasReturning(sql) };
        Catalog.Invalidate();
        api.HasTemporaryTables |= StatementKinds.CreatesTemporary(sql) || settings.SearchPath.Contains("pg_temp");
        var lasts = !StatementKinds.HasNoEffect(sql) && !(api.HasTransactions && StatementKinds.HasTemporaryKeyword(sql));
        var counts = await Transaction.WriteAsync(text, lasts, ct);
        return StatementKinds.TagOf(sql, counts, settings.IsPostgres);
    }

    public void EnsureWritable(string verb)
    {
        Transaction.EnsureUsable();
        if (Transaction.IsReadOnly ?? settings.IsReadOnly)
            throw new PgException(SqlState.ReadOnly, $"Cannot run {verb} in a read-only transaction.");
    }

    public async Task DropTemporaryTablesAsync(CancellationToken ct)
    {
        if (!api.HasTemporaryTables) return;
        Catalog.Invalidate();
        try
        {
            await api.WriteAsync(AppSql.Housekeeping("DISCARD TEMP"), ct);
        }
        catch (PgException e) when (e.State == SqlState.OfCode(ErrorCodes.Forbidden))
        {
            // Then the key could not create any either.
        }

        api.HasTemporaryTables = false;
    }

    public void ClosePortals(bool keepsHeld) => Portals.RemoveAll(portal => !keepsHeld || portal is not QueryPortal { IsHeld: true });

    /// <summary>Ends a round of messages.</summary>
    /// <exception cref="PgException">The commit of its statements has failed.</exception>
    public Task SyncAsync()
    {
        if (Transaction.Status == 'I') BeforeTransactionEnds();
        return Transaction.SyncAsync();
    }

    public void BeforeTransactionEnds()
    {
        ClosePortals(keepsHeld: true);
        if (Transaction.Staged > 0) Catalog.Invalidate();
    }

    public async ValueTask DisposeAsync()
    {
        Portals.Clear();
        if (Transaction.Staged > 0)
            warn($"A SQL connection of '{settings.User}' has closed without COMMIT. Statements rolled back: {Transaction.Staged}.");
        await Transaction.DiscardStagedAsync();
        // If this fails, the tables expire in the app.
        using var timeout = new CancellationTokenSource(s_cleanupTimeout);
        await DropTemporaryTablesAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<AppSql> ForAppAsync(SqlTokenList sql, CancellationToken ct)
    {
        sql = await SessionFunctions.InlineAsync(sql, this, ct);
        return settings.IsPostgres ? new AppSql(sql.ToString().TrimStart(), "postgres")
            : new AppSql(Dialect.ForApp(sql), "duckdb-warn");
    }
}
