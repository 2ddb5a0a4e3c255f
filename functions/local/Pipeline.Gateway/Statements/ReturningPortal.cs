namespace Pipeline.Gateway;

/// <summary>A statement with RETURNING. Describing it changes nothing: it runs when its first rows are asked for.</summary>
/// <param name="sql">The statement.</param>
/// <param name="formats">The formats of its columns.</param>
/// <param name="described">The columns that the client expects; null if it has not asked.</param>
internal sealed class ReturningPortal(SqlTokenList sql, IReadOnlyList<short> formats, IReadOnlyList<PgColumn>? described)
    : Portal(formats), IDisposable
{
    private IReadOnlyList<PgColumn>? _columns;
    private ResultRows? _rows;
    private bool _hasStarted;

    public override IReadOnlyList<PgColumn>? Columns => _columns;

    public override async Task OpenAsync(Session session, CancellationToken ct)
    {
        session.EnsureWritable(sql.Word(0));
        if (_columns is not null) return;
        var columns = await session.DescribeAsync(sql, ct);
        if (described is not null && !ResultRows.Fit(columns, described))
            throw PgException.Unsupported("cached plan must not change result type");
        CheckFormats(columns);
        _columns = described ?? columns;
    }

    public override async Task<string?> ExecuteAsync(Session session, ClientChannel client, long maxRows, CancellationToken ct)
    {
        _rows ??= await RunAsync(session, ct);
        var sent = await _rows.SendAsync(client, new DataRowEncoder(IsBinary, session.Settings.Style), maxRows, ct);
        return sent == maxRows ? null : StatementKinds.TagOf(sql, new Dictionary<string, long> { ["rows"] = sent }, isPostgres: true);
    }

    public void Dispose() => _rows?.Dispose();

    private async Task<ResultRows> RunAsync(Session session, CancellationToken ct)
    {
        if (_hasStarted) throw new PgException(SqlState.UnknownPortal, "This portal has run already. Bind the statement again.");
        _hasStarted = true;
        await session.WriteAsync(sql, ct);
        var rows = await ResultRows.OpenAsync(await session.Api.ReadReturnedAsync(ct), ct);
        if (rows.TryReadAs(_columns!)) return rows;
        rows.Dispose();
        throw new PgException(SqlState.CompletionUnknown, "The statement has run, but its table got other columns just before.");
    }
}
