using System.Diagnostics;
using System.Threading.Channels;

namespace Pipeline.Gateway;

/// <summary>
/// The messages of a client that has signed in. In the extended protocol, Parse makes a <see cref="Statement"/>, Bind makes a
/// <see cref="Portal"/> of it, and Execute sends that one's rows; after an error, messages are skipped up to the next Sync. A simple query
/// takes the same steps for each of its statements.
/// </summary>
internal sealed class Connection(Stream stream, Session session, Action<string> log)
{
    public const int MaxMessageBytes = 16 << 20;

    // Each of these is sent once.
    private const string DialectWarning = "PostgreSQL may answer otherwise";

    private readonly HashSet<string> _dialectWarnings = [];
    private readonly MessageWriter _out = new();
    private readonly Channel<Message> _messages = Channel.CreateBounded<Message>(8);
    private readonly Lock _gate = new();
    private CancellationTokenSource? _running;
    private long? _idleSince;
    private bool _isEvicted;
    private bool _isSkipping;

    public bool IsInTransaction => session.Transaction.Status != 'I';

    /// <summary>How long it has been waiting for a message; null while it handles one.</summary>
    public TimeSpan? IdleTime
    {
        get
        {
            lock (_gate) return _idleSince is { } since ? Stopwatch.GetElapsedTime(since) : null;
        }
    }

    /// <summary>Closes the connection if it is idle.</summary>
    public bool TryEvict()
    {
        lock (_gate)
        {
            if (_idleSince is null) return false;
            _isEvicted = true;
            _messages.Writer.TryComplete(Evicted());
            return true;
        }
    }

    /// <summary>Cancels the message that is being handled, if there is one.</summary>
    public void Cancel()
    {
        lock (_gate) _ = _running?.CancelAsync();
    }

    /// <summary>Serves the client until it leaves.</summary>
    /// <exception cref="PgException">It has broken the protocol, or was evicted.</exception>
    public async Task RunAsync(long cancelKey, CancellationToken stop)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var client = new ClientChannel(stream, _out, _messages.Reader, closed.Token);
        var reading = ReadAsync(_messages.Writer, closed);
        try
        {
            _out.Begin('R').Int32(0).End().Begin('K').Int64(cancelKey).End();
            await ReadyAsync(closed.Token);
            while (await WaitAsync(client, closed.Token) is { } message) await HandleAsync(message, client, closed.Token);
        }
        finally
        {
            await closed.CancelAsync();
            await reading;
        }
    }

    private static PgException Evicted() =>
        new(SqlState.IdleSessionClosed, "The endpoint is full, and has closed this idle connection for a new one. Connect again.");

    private async Task<Message?> WaitAsync(ClientChannel client, CancellationToken closed)
    {
        lock (_gate) _idleSince = Stopwatch.GetTimestamp();
        var message = await client.ReadAsync(closed);
        lock (_gate)
        {
            _idleSince = null;
            return _isEvicted ? throw Evicted() : message;
        }
    }

    // It reads ahead, so that a query ends when its client goes away.
    private async Task ReadAsync(ChannelWriter<Message> messages, CancellationTokenSource closed)
    {
        try
        {
            await foreach (var message in Message.ReadAllAsync(stream, MaxMessageBytes, closed.Token))
                await messages.WriteAsync(message, closed.Token);
            messages.TryComplete();
        }
        catch (PgException e)
        {
            messages.TryComplete(e);
        }
        catch (Exception)
        {
            await closed.CancelAsync();
        }
    }

    private async Task HandleAsync(Message message, ClientChannel client, CancellationToken closed)
    {
        // The rest of a COPY that has failed.
        if (message.Type is 'd' or 'c' or 'f') return;
        message.Encoding = _out.ClientEncoding = session.Settings.Style.Encoding;
        if (!"QPBDECHS".Contains(message.Type, StringComparison.Ordinal))
            throw PgException.Protocol($"Messages of type {(int)message.Type} are not supported.");
        if (message.Type == 'S') await ReadyAsync(closed);
        if (message.Type == 'S' || _isSkipping) return;
        using var running = CancellationTokenSource.CreateLinkedTokenSource(closed);
        lock (_gate) _running = running;
        try
        {
            await DispatchAsync(message, client, running);
            SendWarnings();
        }
        catch (Exception e) when (!closed.IsCancellationRequested)
        {
            var error = e as PgException ?? (running.IsCancellationRequested
                ? new PgException(SqlState.Canceled, "The statement was cancelled, by a request or by statement_timeout.")
                : new PgException(SqlState.Internal, $"The endpoint failed: {e.Message}"));
            if (error.State == SqlState.Internal && e is not PgException) log($"A SQL statement failed: {e}");
            _out.Error(error, detail: session.Transaction.Fail(error));
            _isSkipping = true;
        }
        finally
        {
            lock (_gate) _running = null;
        }

        if (message.Type == 'Q') await ReadyAsync(closed);
        else if (message.Type == 'H' || _isSkipping || client.IsFull) await client.FlushAsync();
    }

    private async Task DispatchAsync(Message message, ClientChannel client, CancellationTokenSource running)
    {
        running.CancelAfter(session.Settings.StatementTimeout);
        switch (message.Type)
        {
            case 'Q':
                await QueryAsync(message, client, running);
                break;
            case 'P':
                Parse(message);
                break;
            case 'B':
                await BindAsync(message, running.Token);
                break;
            case 'D':
                await DescribeAsync(message, running.Token);
                break;
            case 'E':
                var (portal, maxRows) = (session.Portals.Get(message.String()), message.Int32());
                message.End();
                // A client gets no answer before its Sync or Flush, so it sends the next message without one.
                if (portal is CommandPortal or ReturningPortal && session.Api.HasTransactions && !IsInTransaction)
                    session.Transaction.HasMoreStatements = await client.HasMoreStatementsAsync(running.Token);
                await ExecuteAsync(portal, client, maxRows, running.Token);
                break;
            case 'C':
                if (IsOfStatement(message, out var name)) session.Statements.Remove(name);
                else session.Portals.Remove(name);
                _out.Begin('3').End();
                break;
        }
    }

    private async Task QueryAsync(Message message, ClientChannel client, CancellationTokenSource running)
    {
        var statements = SqlTokenList.Split(message.String());
        message.End();
        if (statements.Count == 0) _out.Begin('I').End();
        foreach (var (index, sql) in statements.Index())
        {
            session.Transaction.HasMoreStatements = index < statements.Count - 1;
            running.CancelAfter(session.Settings.StatementTimeout);
            var statement = new Statement(sql, []);
            var portal = statement.CreatePortal(await statement.BindAsync([], [], session, running.Token), []);
            using var rows = portal as IDisposable;
            await portal.OpenAsync(session, running.Token);
            if (portal.Columns is { } columns) Describe(columns, portal.IsBinary);
            await ExecuteAsync(portal, client, maxRows: 0, running.Token);
        }
    }

    private void Parse(Message message)
    {
        var (name, statements, types) = (message.String(), SqlTokenList.Split(message.String()), message.List(message.Int32));
        message.End();
        if (statements.Count > 1) throw new PgException(SqlState.Syntax, "A prepared statement cannot have several commands.");
        var statement = new Statement(statements.FirstOrDefault() ?? new SqlTokenList([]), types);
        session.Statements.Add(name, statement, statement.Size);
        _out.Begin('1').End();
    }

    private async Task BindAsync(Message message, CancellationToken ct)
    {
        var name = message.String();
        var statement = session.Statements.Get(message.String());
        var formats = message.List(message.Int16);
        var values = message.List(message.Value);
        var resultFormats = message.List(message.Int16);
        message.End();
        if (formats.Concat(resultFormats).Any(format => format is not (0 or 1))) throw PgException.Protocol("A format must be 0 or 1.");
        var bound = await statement.BindAsync(formats, values, session, ct);
        session.Portals.Add(name, statement.CreatePortal(bound, resultFormats), bound.Size);
        _out.Begin('2').End();
    }

    private async Task DescribeAsync(Message message, CancellationToken ct)
    {
        if (IsOfStatement(message, out var name))
        {
            var statement = session.Statements.Get(name);
            var columns = await statement.DescribeAsync(session, ct);
            _out.Begin('t').Int16(statement.ParameterTypes.Count);
            foreach (var oid in statement.ParameterTypes) _out.Int32(oid == 0 ? PgType.Text.Oid : oid);
            _out.End();
            Describe(columns, _ => false);
            return;
        }

        var portal = session.Portals.Get(name);
        await portal.OpenAsync(session, ct);
        Describe(portal.Columns, portal.IsBinary);
    }

    private void Describe(IReadOnlyList<PgColumn>? columns, Func<int, bool> isBinary)
    {
        _out.Begin(columns is null ? 'n' : 'T');
        if (columns is not null) _out.Int16(columns.Count);
        foreach (var (index, (name, type, modifier)) in (columns ?? []).Index())
            _out.String(name).Int32(0).Int16(0).Int32(type.Oid).Int16(type.Length).Int32(modifier).Int16(isBinary(index) ? 1 : 0);
        _out.End();
    }

    private async Task ExecuteAsync(Portal portal, ClientChannel client, int maxRows, CancellationToken ct)
    {
        await portal.OpenAsync(session, ct);
        var tag = await portal.ExecuteAsync(session, client, maxRows > 0 ? maxRows : long.MaxValue, ct);
        SendWarnings();
        if (tag is null) _out.Begin('s').End();
        else if (tag.Length == 0) _out.Begin('I').End();
        else _out.Begin('C').String(tag).End();
    }

    private void SendWarnings()
    {
        while (session.Api.Warnings.TryDequeue(out var warning))
        {
            var isRepeated = warning.StartsWith(DialectWarning, StringComparison.Ordinal) && !_dialectWarnings.Add(warning);
            if (session.Settings.WantsWarnings && !isRepeated) _out.Warning(warning);
        }
    }

    private async Task ReadyAsync(CancellationToken closed)
    {
        _isSkipping = false;
        try
        {
            await session.SyncAsync();
        }
        catch (PgException e)
        {
            _out.Error(e);
        }

        SendWarnings();
        foreach (var (name, value) in session.Settings.TakeChanges()) _out.Begin('S').String(name).String(value).End();
        await _out.Begin('Z').Byte(session.Transaction.Status).End().FlushAsync(stream, closed);
    }

    private static bool IsOfStatement(Message message, out string name)
    {
        (var kind, name) = ((char)message.Byte(), message.String());
        message.End();
        return kind is 'S' or 'P' ? kind == 'S' : throw PgException.Protocol("Expected a statement or a portal.");
    }
}
