namespace Pipeline.Jobs.Exchange;

/// <summary>Hands messages over in memory, in an app that is one process.</summary>
internal sealed class LocalTransport(TimeProvider time) : IExchangeTransport
{
    public const string TransportName = "memory";

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Folder, string Session), Session> _sessions = [];

    public string Name => TransportName;

    public Task<IPeerChannel> OpenAsync(PeerGroup group, CancellationToken ct)
    {
        var key = (group.Folder, group.Session);
        lock (_gate)
        {
            if (!_sessions.TryGetValue(key, out var session)) _sessions[key] = session = new Session(new PeerInbox(time));
            if (!session.IsOpen.TryAdd(group.Self, true))
                throw new ExchangeException($"Task {group.Self} was started again, and its messages are gone.");
            return Task.FromResult<IPeerChannel>(new Channel(session.Inbox, group.Self, Leave));

            void Leave()
            {
                lock (_gate)
                {
                    session.IsOpen[group.Self] = false;
                    if (!session.IsOpen.ContainsValue(true)) _sessions.Remove(key);
                }
            }
        }
    }

    private sealed record Session(PeerInbox Inbox)
    {
        public Dictionary<int, bool> IsOpen { get; } = [];
    }

    private sealed class Channel(PeerInbox inbox, int self, Action leave) : IPeerChannel
    {
        public Task SendAsync(int to, string name, byte[] message, WaitCheck check, CancellationToken ct)
        {
            inbox.Add(self, $"{to}/{name}", message);
            return Task.CompletedTask;
        }

        public Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct) =>
            inbox.ReceiveAsync(from, $"{self}/{name}", check, ct);

        public ValueTask DisposeAsync()
        {
            leave();
            return ValueTask.CompletedTask;
        }
    }
}
