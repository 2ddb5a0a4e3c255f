namespace Pipeline.Gateway;

/// <summary>A statement with its values, which runs once. Its rows may be fetched in several steps.</summary>
/// <param name="sql">The statement.</param>
/// <param name="formats">The formats of the result's columns.</param>
/// <param name="described">The columns that the client expects; null if it has not asked.</param>
internal sealed class Portal(SqlTokenList sql, IReadOnlyList<short> formats, IReadOnlyList<PgColumn>? described) : IDisposable
{
    private bool _hasStarted;

    /// <summary>About its bytes in memory.</summary>
    public long Size { get; init; }

    /// <summary>The rows, once it is open; null for a statement without any.</summary>
    public ResultRows? Rows { get; private set; }

    public IReadOnlyList<PgColumn>? Columns => Rows?.Columns;

    public static bool IsBinaryAt(IReadOnlyList<short> formats, int index) =>
        formats.Count > 0 && formats[formats.Count == 1 ? 0 : index] == 1;

    public bool IsBinary(int column) => IsBinaryAt(formats, column);

    /// <summary>Starts a query, unless it has started. Other statements wait for <see cref="RunAsync"/>.</summary>
    public async Task OpenAsync(Session session, CancellationToken ct)
    {
        if (!Dialect.ReturnsRows(sql)) return;
        session.Transaction.EnsureUsable();
        if (Rows is not null) return;
        var rows = await session.QueryAsync(sql, ct);
        // JDBC and Npgsql prepare a statement again when they see this code.
        var error = described is not null && !rows.TryReadAs(described)
            ? PgException.Unsupported("cached plan must not change result type")
            : formats.Count > 1 && formats.Count != rows.Columns.Count
                ? PgException.Protocol($"The result has {rows.Columns.Count} columns, but got {formats.Count} formats.") : null;
        Rows = error is null ? rows : null;
        if (error is null) return;
        rows.Dispose();
        throw error;
    }

    /// <summary>Runs a statement without rows, and returns its command tag; null if it is empty.</summary>
    public async Task<string?> RunAsync(Session session, CancellationToken ct)
    {
        if (sql.Count == 0) return null;
        if (_hasStarted) throw new PgException(SqlState.UnknownPortal, "This portal has run already. Bind the statement again.");
        _hasStarted = true;
        return SessionCommands.Concerns(sql) ? SessionCommands.Run(sql, session) : await session.WriteAsync(sql, ct);
    }

    public void Dispose() => Rows?.Dispose();
}
