using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using StackExchange.Redis;

namespace Pipeline.Redis;

/// <summary>A task's end of the <see cref="RedisTransport"/>. Its peers push frames to its list, from which a thread pops them.</summary>
internal sealed class RedisChannel : IPeerChannel
{
    /// <summary>How long a command may take before the connection counts as lost.</summary>
    public static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    private const int PopSeconds = 1;
    private const int FramesPerPop = 16;
    private const int MaxUnacknowledged = 32;

    // Longer than peers wait for one that has not started.
    private static readonly TimeSpan s_messageLifetime = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan s_markerLifetime = TimeSpan.FromHours(2);

    private readonly ConnectionMultiplexer _sending;
    private readonly ConnectionMultiplexer _receiving;
    private readonly PeerGroup _group;
    private readonly TimeProvider _time;
    private readonly PeerInbox _inbox;
    private readonly ConcurrentQueue<Task> _unacknowledged = new();

    // Is cancelled by a failure, or at the end. It has no timer, and late replies still use it, so it is not disposed.
    private readonly CancellationTokenSource _ended = new();
    private readonly Task _popping;
    private volatile ExchangeException? _failure;
    private volatile bool _isDisposed;

    private RedisChannel(
        ConnectionMultiplexer sending, ConnectionMultiplexer receiving, RedisSignIn? signIn, PeerGroup group, TimeProvider time)
    {
        (_sending, _receiving) = (sending, receiving);
        (_group, _time) = (group, time);
        _inbox = new PeerInbox(time);
        // On a thread of its own, the next pop is under way while the only core computes.
        _popping = Task.Factory.StartNew(Pop, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _ = signIn?.RenewAsync([sending, receiving], _ended.Token);
    }

    public static bool IsFailure(Exception e) => e is RedisException or TimeoutException or ObjectDisposedException;

    public static async Task<RedisChannel> OpenAsync(ConfigurationOptions options, RedisSignIn? signIn, PeerGroup group, TimeProvider time)
    {
        var sending = await ConnectionMultiplexer.ConnectAsync(options);
        try
        {
            if (!await sending.GetDatabase().StringSetAsync($"{ListOf(group, group.Self)}:started", 1, s_markerLifetime, When.NotExists))
                throw new ExchangeException($"Task {group.Self} was started again, and its messages are gone.");
            return new RedisChannel(sending, await ConnectionMultiplexer.ConnectAsync(options), signIn, group, time);
        }
        catch
        {
            await CloseAsync(sending);
            throw;
        }
    }

    // It does not wait for the server's reply, which would add a round trip to each superstep. A failure ends the next call.
    public async Task SendAsync(int to, string name, byte[] message, WaitCheck check, CancellationToken ct)
    {
        var list = ListOf(_group, to);
        foreach (var frame in PeerInbox.Frames(_group.Self, name, message))
        {
            if (_failure is { } failure) throw new ExchangeException(failure.Message, failure);
            _unacknowledged.Enqueue(PushAsync(list, frame));
            if (_unacknowledged.Count > MaxUnacknowledged && _unacknowledged.TryDequeue(out var oldest))
                await PeerPolling.WaitAsync(oldest, check, _time, ct);
        }
    }

    public Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct) =>
        _inbox.ReceiveAsync(from, name, check, ct);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true)) return;
        // An empty frame ends the pop that is waiting.
        await Task.WhenAll([.. _unacknowledged, PushAsync(ListOf(_group, _group.Self), []), WaitAsync(_popping)]);
        await _ended.CancelAsync();
        await CloseAsync(_receiving);
        await CloseAsync(_sending);
    }

    // Disposing alone would send QUIT, and wait for the reply of a server that may be gone.
    private static async Task CloseAsync(ConnectionMultiplexer connection)
    {
        await connection.CloseAsync(allowCommandsToComplete: false);
        await connection.DisposeAsync();
    }

    private static string ListOf(PeerGroup group, int peer) => $"pipeline:exchange:{group.IdOf(peer)}";

    // The client may never complete a batch that meets a closing connection, so these are two pipelined commands.
    private async Task PushAsync(string list, byte[] frame)
    {
        try
        {
            var database = _sending.GetDatabase();
            await WaitAsync(Task.WhenAll(database.ListRightPushAsync(list, frame), database.KeyExpireAsync(list, s_messageLifetime)));
        }
        catch (Exception e) when (IsFailure(e))
        {
            Fail(e);
        }
    }

    // Waits for the server, but not after a failure, and without relying on the client's own timeouts.
    private async Task WaitAsync(Task replies)
    {
        try
        {
            await replies.WaitAsync(ReplyTimeout, _time, _ended.Token);
        }
        catch (Exception e) when (IsFailure(e) || e is OperationCanceledException)
        {
            Fail(e);
        }
    }

    private void Pop()
    {
        try
        {
            object[] arguments = [PopSeconds, 1, (RedisKey)ListOf(_group, _group.Self), "LEFT", "COUNT", FramesPerPop];
            while (!_isDisposed)
            {
                if (_receiving.GetDatabase().Execute("BLMPOP", arguments) is not { IsNull: false } popped) continue;
                foreach (var frame in ((byte[][])popped[1]!).Where(frame => frame.Length > 0)) _inbox.Add(frame);
            }
        }
        catch (Exception e) when (IsFailure(e) || e is ExchangeException)
        {
            Fail(e);
        }
    }

    private void Fail(Exception cause)
    {
        var message = cause is RedisServerException
            ? $"Redis has refused a command: {cause.Message.Split(',')[0].TrimEnd('.')}. It must have version 7 or later, and free memory."
            : "The connection to Redis was lost.";
        _inbox.Close(_failure ??= new ExchangeException(message, cause));
        _ended.Cancel();
    }
}
