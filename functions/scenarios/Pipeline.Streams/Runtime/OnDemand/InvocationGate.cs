namespace Pipeline.Streams;

/// <summary>What an invocation lets its instance do in the background. Each level includes those before it.</summary>
internal enum Background
{
    /// <summary>Renew leases, and hand partitions over.</summary>
    Leases,

    /// <summary>Tick the partitions that the instance owns.</summary>
    Ticks,

    /// <summary>Receive the sources that have no trigger.</summary>
    Receivers,
}

/// <summary>
/// Azure bills an instance while a function runs, and may stop the instance when none does. So streams run there on demand: the background
/// works only as far as an open invocation allows. Elsewhere waiting is free, and everything is always allowed.
/// </summary>
internal sealed class InvocationGate(StreamOptions options, IPartitionOwnership ownership, TimeProvider time)
{
    private readonly int[] _open = new int[Enum.GetValues<Background>().Length];
    private long _handoverAt = long.MinValue;

    /// <summary>The leases, which hold the notes of resting partitions; null unless streams run on demand.</summary>
    public PartitionLeases? Leases { get; } = options.ScalesToZero ? ownership as PartitionLeases : null;

    public bool IsOnDemand => Leases is not null;

    public bool Allows(Background work) => !IsOnDemand || _open.Skip((int)work).Any(count => count > 0);

    /// <summary>Allows some work until the result is disposed.</summary>
    public IDisposable Open(Background work)
    {
        Interlocked.Increment(ref _open[(int)work]);
        return new Opening(this, work);
    }

    /// <summary>Notes that this instance has acquired or released a partition.</summary>
    public void NoteHandover() => Volatile.Write(ref _handoverAt, time.GetTimestamp());

    /// <summary>Whether an invocation is open, and this instance has owned the same partitions since a timestamp.</summary>
    public bool IsSteadySince(long timestamp) => IsOnDemand && Allows(Background.Leases) && Volatile.Read(ref _handoverAt) < timestamp;

    private sealed class Opening(InvocationGate gate, Background work) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref gate._open[(int)work]);
    }
}
