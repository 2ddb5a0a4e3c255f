using System.Net.Sockets;

namespace Pipeline.Gateway;

/// <summary>The connections of a port. When it is full, a new client takes the place of an idle one, so nobody is locked out.</summary>
internal sealed class ConnectionSlots(int max)
{
    // A key's only connection is closed for another client only after this time.
    private static readonly TimeSpan s_minIdleTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<Socket> _starting = [];
    private readonly Dictionary<long, (Connection Connection, string Key)> _open = [];

    /// <summary>Adds a client that has not signed in. If there are too many of those, the oldest is closed.</summary>
    public void Accept(Socket socket)
    {
        lock (_gate)
        {
            _starting.Add(socket);
            if (_starting.Count <= max + 1) return;
            _starting[0].Dispose();
            _starting.RemoveAt(0);
        }
    }

    /// <exception cref="PgException">A client would find no place, whatever its key.</exception>
    public void EnsureRoom()
    {
        lock (_gate)
        {
            if (_open.Count >= max && !Evictable().Any()) throw Full();
        }
    }

    /// <summary>Gives a place to a client that has signed in with a key.</summary>
    /// <exception cref="PgException">There is none.</exception>
    public void Admit(Socket socket, long cancelKey, Connection connection, string key)
    {
        lock (_gate)
        {
            if (_open.Count >= max) Evict();
            _starting.Remove(socket);
            _open[cancelKey] = (connection, key);
        }
    }

    public void Cancel(long cancelKey)
    {
        lock (_gate)
        {
            if (_open.TryGetValue(cancelKey, out var slot)) slot.Connection.Cancel();
        }
    }

    public void Release(Socket socket, long cancelKey)
    {
        lock (_gate)
        {
            _starting.Remove(socket);
            _open.Remove(cancelKey);
        }
    }

    private void Evict()
    {
        foreach (var cancelKey in Evictable().ToList())
        {
            if (_open[cancelKey].Connection.TryEvict() && _open.Remove(cancelKey)) return;
        }

        throw Full();
    }

    // The key with the most connections loses one first.
    private IEnumerable<long> Evictable() =>
        from ofKey in _open.GroupBy(slot => slot.Value.Key)
        let count = ofKey.Count()
        from slot in ofKey
        let idleTime = slot.Value.Connection.IdleTime
        where idleTime >= (count > 1 ? TimeSpan.Zero : s_minIdleTime)
        orderby count descending, slot.Value.Connection.IsInTransaction, idleTime descending
        select slot.Key;

    private PgException Full() => new(SqlState.TooManyConnections, $"The endpoint has {max} connections in use already.");
}
