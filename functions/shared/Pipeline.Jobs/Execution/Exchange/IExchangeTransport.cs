namespace Pipeline.Jobs.Exchange;

/// <summary>Tasks that run at the same time and exchange messages: the hosts of a simulation, or the workers of a training.</summary>
/// <param name="Folder">Their folder in the container of jobs. Its residency policy covers the messages.</param>
/// <param name="Session">Identifies these tasks within the folder. Tasks that repeat their work after a rollback have another.</param>
/// <param name="Self">This task's number among them.</param>
internal sealed record PeerGroup(string Folder, string Session, int Self)
{
    /// <summary>Whether all are in one process, whose store answers at once.</summary>
    public bool IsLocal { get; init; }

    /// <summary>A name for one of the tasks that reveals nothing of the job.</summary>
    public string IdOf(int peer) => Fingerprint.Of($"{Folder}{Session}/{peer}");
}

/// <summary>Is called at least once a second while a task waits for a peer. It throws to end the wait.</summary>
internal delegate Task WaitCheck(TimeSpan waited);

/// <summary>A way for peers to reach each other.</summary>
internal interface IExchangeTransport
{
    /// <summary>Its name in settings, plans and tasks.</summary>
    string Name { get; }

    /// <summary>Why it must not carry data that has a residency policy; null if it may.</summary>
    string? ResidencyFault => null;

    /// <summary>Joins a group. The others may join later.</summary>
    /// <exception cref="ExchangeException">It cannot be reached, or has not kept the messages that this task received before.</exception>
    Task<IPeerChannel> OpenAsync(PeerGroup group, CancellationToken ct);
}

/// <summary>
/// One task's end of an exchange. A message has a name that is unique for its sender and receiver, and is received once, in any order.
/// Calls for different peers may overlap. Messages that were sent are still delivered after the channel is disposed.
/// </summary>
internal interface IPeerChannel : IAsyncDisposable
{
    /// <exception cref="ExchangeException">The connection is lost.</exception>
    Task SendAsync(int to, string name, byte[] message, WaitCheck check, CancellationToken ct);

    /// <exception cref="ExchangeException">The connection is lost.</exception>
    Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct);
}

/// <summary>Messages may have been lost, so all peers must roll back to their last checkpoint.</summary>
internal sealed class ExchangeException(string message, Exception? cause = null) : Exception(message, cause);
