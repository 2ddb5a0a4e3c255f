namespace Pipeline.Gateway;

/// <summary>A statement with its values, which runs once.</summary>
/// <param name="formats">The formats of the result's columns: none for text, one for all, or one each. 1 is binary.</param>
internal abstract class Portal(IReadOnlyList<short> formats)
{
    /// <summary>The columns, once it is open; null for a statement without rows.</summary>
    public virtual IReadOnlyList<PgColumn>? Columns => null;

    public IReadOnlyList<short> Formats { get; protected set; } = formats;

    public static bool IsBinaryAt(IReadOnlyList<short> formats, int index) =>
        formats.Count > 0 && formats[formats.Count == 1 ? 0 : index] == 1;

    public bool IsBinary(int column) => IsBinaryAt(Formats, column);

    /// <summary>Does what is needed to know the columns, unless that is done.</summary>
    public virtual Task OpenAsync(Session session, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Runs the open portal, and returns its command tag; null if it is suspended after the max number of rows.</summary>
    public abstract Task<string?> ExecuteAsync(Session session, ClientChannel client, long maxRows, CancellationToken ct);

    protected void CheckFormats(IReadOnlyList<PgColumn> columns)
    {
        if (Formats.Count > 1 && Formats.Count != columns.Count)
            throw PgException.Protocol($"The result has {columns.Count} columns, but got {Formats.Count} formats.");
    }
}

/// <summary>A query, whose rows may be fetched in several steps.</summary>
/// <param name="sql">The query.</param>
/// <param name="formats">The formats of its columns.</param>
/// <param name="described">The columns that the client expects; null if it has not asked.</param>
internal sealed class QueryPortal(SqlTokenList sql, IReadOnlyList<short> formats, IReadOnlyList<PgColumn>? described)
    : Portal(formats), IDisposable
{
    /// <summary>Whether it is a cursor that outlives its transaction.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The rows, once it is open.</summary>
    public ResultRows? Rows { get; private set; }

    public override IReadOnlyList<PgColumn>? Columns => Rows?.Columns;

    public override Task OpenAsync(Session session, CancellationToken ct) => StartAsync(session, ct);

    /// <summary>Starts the query, unless it has started.</summary>
    public async Task StartAsync(Session session, CancellationToken ct)
    {
        session.Transaction.EnsureUsable();
        if (Rows is not null) return;
        var rows = await session.QueryAsync(sql, ct);
        try
        {
            // JDBC and Npgsql prepare a statement again when they see this code.
            if (described is not null && !rows.TryReadAs(described))
                throw PgException.Unsupported("cached plan must not change result type");
            CheckFormats(rows.Columns);
            Rows = rows;
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }

    public override async Task<string?> ExecuteAsync(Session session, ClientChannel client, long maxRows, CancellationToken ct)
    {
        var sent = await Rows!.SendAsync(client, new DataRowEncoder(IsBinary, session.Settings.Style), maxRows, ct);
        return sent == maxRows ? null : $"SELECT {sent}";
    }

    public void Dispose() => Rows?.Dispose();
}

/// <summary>A FETCH, which sends rows of a cursor.</summary>
internal sealed class FetchPortal(SqlTokenList sql, IReadOnlyList<short> formats) : Portal(formats)
{
    private ResultRows? _rows;
    private long? _remaining;

    public override IReadOnlyList<PgColumn>? Columns => _rows?.Columns;

    public override async Task OpenAsync(Session session, CancellationToken ct)
    {
        session.Transaction.EnsureUsable();
        var cursor = await Cursors.FindAsync(sql, session, ct);
        if (Formats.Count == 0) Formats = cursor.Formats;
        CheckFormats(cursor.Rows!.Columns);
        _rows = cursor.Rows;
    }

    public override async Task<string?> ExecuteAsync(Session session, ClientChannel client, long maxRows, CancellationToken ct)
    {
        _remaining ??= await Cursors.SeekAsync(sql, _rows!, ct);
        var encoder = new DataRowEncoder(IsBinary, session.Settings.Style);
        var sent = await _rows!.SendAsync(client, encoder, Math.Min(maxRows, _remaining.Value), ct);
        _remaining -= sent;
        return sent == maxRows ? null : $"FETCH {sent}";
    }
}

/// <summary>A statement without rows. The tag of an empty one is empty.</summary>
internal sealed class CommandPortal(SqlTokenList sql) : Portal([])
{
    private bool _hasStarted;

    public override async Task<string?> ExecuteAsync(Session session, ClientChannel client, long maxRows, CancellationToken ct)
    {
        if (sql.Count == 0) return "";
        if (_hasStarted) throw new PgException(SqlState.UnknownPortal, "This portal has run already. Bind the statement again.");
        _hasStarted = true;
        if (SessionCommands.Concerns(sql)) return await SessionCommands.RunAsync(sql, session, ct);
        return CopyCommand.Parse(sql, session.Settings) switch
        {
            CopyToClient copy => $"COPY {await CopyOut.RunAsync(copy, session, client, ct)}",
            CopyFromClient copy => $"COPY {await CopyIn.RunAsync(copy, session, client, ct)}",
            _ => await session.WriteAsync(sql, ct),
        };
    }
}
