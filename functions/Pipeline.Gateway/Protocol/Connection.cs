using System.Threading.Channels;

namespace Pipeline.Gateway;

/// <summary>
/// The messages of a client that has signed in. In the extended protocol, Parse makes a <see cref="Statement"/>, Bind makes a
/// <see cref="Portal"/> of it, and Execute sends that one's rows; after an error, messages are skipped up to the next Sync. A simple query
/// takes the same steps for each of its statements.
/// </summary>
internal sealed class Connection(Stream stream, Session session, Action<string> log) : IDisposable
{
    private const int MaxMessageBytes = 1 << 20;
    private const int FlushBytes = 64 << 10;

    private readonly MessageWriter _out = new();
    private readonly Lock _gate = new();
    private CancellationTokenSource? _running;
    private bool _isSkipping;

    /// <summary>Cancels the message that is being handled, if there is one.</summary>
    public void Cancel()
    {
        lock (_gate) _ = _running?.CancelAsync();
    }

    /// <summary>Serves the client until it leaves.</summary>
    /// <exception cref="PgException">It has broken the protocol.</exception>
    public async Task RunAsync(long cancelKey, CancellationToken stop)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var messages = Channel.CreateBounded<Message>(8);
        var reading = ReadAsync(messages.Writer, closed);
        try
        {
            _out.Begin('R').Int32(0).End().Begin('K').Int64(cancelKey).End();
            await ReadyAsync(closed.Token);
            await foreach (var message in messages.Reader.ReadAllAsync(closed.Token))
                await HandleAsync(message, closed.Token);
        }
        finally
        {
            await closed.CancelAsync();
            await reading;
        }
    }

    public void Dispose() => session.Dispose();

    // It reads ahead, so that a query ends when its client goes away.
    private async Task ReadAsync(ChannelWriter<Message> messages, CancellationTokenSource closed)
    {
        try
        {
            while (await Message.ReadAsync(stream, MaxMessageBytes, closed.Token) is { Type: not 'X' } message)
                await messages.WriteAsync(message, closed.Token);
            messages.Complete();
        }
        catch (PgException e)
        {
            messages.Complete(e);
        }
        catch (Exception)
        {
            await closed.CancelAsync();
        }
    }

    private async Task HandleAsync(Message message, CancellationToken closed)
    {
        if (!"QPBDECHS".Contains(message.Type, StringComparison.Ordinal))
            throw PgException.Protocol($"Messages of type {(int)message.Type} are not supported.");
        if (message.Type == 'S') await ReadyAsync(closed);
        if (message.Type == 'S' || _isSkipping) return;
        using var running = CancellationTokenSource.CreateLinkedTokenSource(closed);
        lock (_gate) _running = running;
        try
        {
            await DispatchAsync(message, running, closed);
            while (session.Warnings.TryDequeue(out var warning)) _out.Warning(warning);
        }
        catch (Exception e) when (!closed.IsCancellationRequested)
        {
            var error = e as PgException ?? (running.IsCancellationRequested
                ? new PgException(SqlState.Canceled, "The statement was cancelled, by a request or by statement_timeout.")
                : new PgException(SqlState.Internal, $"The endpoint failed: {e.Message}"));
            if (error.State == SqlState.Internal && e is not PgException) log($"A SQL statement failed: {e}");
            _out.Error(error, detail: session.Fail(error));
            _isSkipping = true;
        }
        finally
        {
            lock (_gate) _running = null;
        }

        if (message.Type == 'Q') await ReadyAsync(closed);
        else if (message.Type == 'H' || _isSkipping || _out.Length >= FlushBytes) await _out.FlushAsync(stream, closed);
    }

    private async Task DispatchAsync(Message message, CancellationTokenSource running, CancellationToken closed)
    {
        running.CancelAfter(session.Settings.StatementTimeout);
        switch (message.Type)
        {
            case 'Q':
                await QueryAsync(message, running, closed);
                break;
            case 'P':
                Parse(message);
                break;
            case 'B':
                Bind(message);
                break;
            case 'D':
                await DescribeAsync(message, running.Token);
                break;
            case 'E':
                var (portal, maxRows) = (session.Portals.Get(message.String()), message.Int32());
                message.End();
                await ExecuteAsync(portal, maxRows, running.Token, closed);
                break;
            case 'C':
                if (IsOfStatement(message, out var name)) session.Statements.Remove(name);
                else session.Portals.Remove(name);
                _out.Begin('3').End();
                break;
        }
    }

    private async Task QueryAsync(Message message, CancellationTokenSource running, CancellationToken closed)
    {
        var statements = SqlTokenList.Split(message.String());
        message.End();
        if (statements.Count == 0) _out.Begin('I').End();
        foreach (var sql in statements)
        {
            running.CancelAfter(session.Settings.StatementTimeout);
            using var portal = new Statement(sql, []).Bind([], [], []);
            await portal.OpenAsync(session, running.Token);
            if (portal.Columns is { } columns) Describe(columns, portal.IsBinary);
            await ExecuteAsync(portal, maxRows: 0, running.Token, closed);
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

    private void Bind(Message message)
    {
        var (name, statement) = (message.String(), session.Statements.Get(message.String()));
        var portal = statement.Bind(message.List(message.Int16), message.List(message.Value), message.List(message.Int16));
        message.End();
        session.Portals.Add(name, portal, portal.Size);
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

    // A cancellation must not interrupt a write to the client, which would get half a message.
    private async Task ExecuteAsync(Portal portal, int maxRows, CancellationToken ct, CancellationToken closed)
    {
        await portal.OpenAsync(session, ct);
        if (portal.Rows is not { } rows)
        {
            if (await portal.RunAsync(session, ct) is { } tag) _out.Begin('C').String(tag).End();
            else _out.Begin('I').End();
            return;
        }

        var (sent, max) = (0L, maxRows > 0 ? maxRows : long.MaxValue);
        while (sent < max && await rows.HasMoreAsync(ct))
        {
            sent += rows.Write(_out, portal.IsBinary, max - sent, FlushBytes);
            if (_out.Length >= FlushBytes) await _out.FlushAsync(stream, closed);
        }

        if (sent == max) _out.Begin('s').End();
        else _out.Begin('C').String($"SELECT {sent}").End();
    }

    private Task ReadyAsync(CancellationToken closed)
    {
        _isSkipping = false;
        var status = session.Sync();
        foreach (var (name, value) in session.Settings.TakeChanges()) _out.Begin('S').String(name).String(value).End();
        return _out.Begin('Z').Byte(status).End().FlushAsync(stream, closed);
    }

    private static bool IsOfStatement(Message message, out string name)
    {
        (var kind, name) = ((char)message.Byte(), message.String());
        message.End();
        return kind is 'S' or 'P' ? kind == 'S' : throw PgException.Protocol("Expected a statement or a portal.");
    }
}
