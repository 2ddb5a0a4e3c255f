using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// The log of decisions. Each process appends to a hash chain of its own, and seals tie the chains together and number their records,
/// so that none can be changed or removed unnoticed.
/// </summary>
public sealed class AuditLog : IDisposable
{
    internal const string Container = "audit";

    /// <summary>The name of the periodic seal in <c>AzureWebJobs.NAME.Disabled</c>.</summary>
    internal const string SealTask = "SealAuditLog";

    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _time;
    private readonly ChainWriter _writer;
    private readonly Sealer _sealer;
    private readonly AuditReader _reader;

    internal AuditLog(IObjectStore store, AppRegion region, TimeProvider time)
    {
        var legacy = new LegacyLog(store);
        var chains = new ChainStore(store, legacy);
        var seals = new SealStore(store, legacy);
        _time = time;
        _writer = new ChainWriter(chains, seals, region, time);
        _sealer = new Sealer(chains, seals, time);
        _reader = new AuditReader(chains, seals, legacy);
    }

    /// <summary>Whether it seals when it is disposed, as a process must that may end before any timer fires.</summary>
    internal bool SealsOnDispose { get; init; }

    /// <summary>Adds a decision. It is in the store when this returns.</summary>
    public async Task AppendAsync(AuditEntry entry, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await _writer.AppendAsync(entry).WaitAsync(cancellationToken);
    }

    /// <summary>Reads the records of all instances, newest first, and verifies them.</summary>
    /// <param name="top">The maximum number of records.</param>
    /// <param name="before">Only those before this one; null for the newest.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task<AuditPage> ReadAsync(int top, long? before, CancellationToken cancellationToken)
    {
        var log = await _sealer.SealForReadAsync(before, cancellationToken);
        return await _reader.ReadAsync(log, top, before, cancellationToken);
    }

    /// <summary>Seals what all instances have appended so far.</summary>
    internal Task SealAsync(CancellationToken cancellationToken) => _sealer.SealAsync(cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => Task.Run(CloseAsync).GetAwaiter().GetResult();

    private async Task CloseAsync()
    {
        using var timeout = new CancellationTokenSource(s_closeTimeout, _time);
        try
        {
            if (await _writer.CloseAsync(timeout.Token) && SealsOnDispose)
                await _sealer.SealAsync(timeout.Token);
        }
        catch (Exception e) when (e is StorageException or IOException or OperationCanceledException)
        {
            // A later seal does both, as after a crash.
        }
    }
}
