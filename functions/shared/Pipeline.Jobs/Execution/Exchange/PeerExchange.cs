using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Jobs.Exchange;

/// <summary>Chooses the transport of a job's messages, and opens channels that residency policies cover.</summary>
internal sealed class PeerExchange(
    IObjectStore store, TimeProvider time, IEnumerable<IExchangeTransport> transports, IConfiguration? configuration = null)
{
    public const string Setting = "PipelineExchange";

    private static readonly string[] s_preference = ["redis", "direct", BlobTransport.TransportName];

    private readonly List<IExchangeTransport> _transports = [.. transports, new BlobTransport(store, time), new LocalTransport(time)];

    /// <summary>The transport that the settings name, or else the best that the app has.</summary>
    /// <exception cref="SpecException">The app has no such transport.</exception>
    public string Preferred
    {
        get
        {
            var available = s_preference.Intersect(_transports.Select(transport => transport.Name)).ToList();
            if (configuration?[Setting] is not { Length: > 0 } name) return available[0];
            return available.Contains(name) ? name : throw new SpecException("",
                $"The app's setting {Setting} is '{name}', but it has only {string.Join(" and ", available)}. Change or remove it.");
        }
    }

    /// <summary>The first choice for a run.</summary>
    public async Task<TransportChoice> ChooseAsync(JobRun run, CancellationToken ct) =>
        await FindFaultAsync(Find(Preferred), run.Folder, ct) is { } fault
            ? new TransportChoice(BlobTransport.TransportName) { Fault = fault }
            : new TransportChoice(Preferred);

    /// <inheritdoc cref="IExchangeTransport.OpenAsync"/>
    public async Task<IPeerChannel> OpenAsync(string name, PeerGroup group, CancellationToken ct)
    {
        var transport = Find(name);
        if (transport is BlobTransport) return await transport.OpenAsync(group, ct);
        await EnsureAllowedAsync();
        return new GovernedChannel(await transport.OpenAsync(group, ct), EnsureAllowedAsync, time);

        async Task EnsureAllowedAsync()
        {
            if (await FindFaultAsync(transport, group.Folder, ct) is { } fault) throw new ExchangeException(fault);
        }
    }

    private IExchangeTransport Find(string name) => _transports.Find(transport => transport.Name == name)
        ?? throw new ExchangeException($"An instance lacks the transport '{name}'. Give all instances the same settings.");

    // The store refuses an instance in another region, and marks the task as confidential under any policy.
    private async Task<string?> FindFaultAsync(IExchangeTransport transport, string folder, CancellationToken ct)
    {
        if (IGuardedStore.Of(store) is { } guarded) await guarded.EnsureReadableAsync(JobFiles.Container, folder, ct);
        return DataFlow.Current is { IsConfidential: true } ? transport.ResidencyFault : null;
    }

    /// <summary>Asks again while it is in use, because a policy may be set at any time.</summary>
    private sealed class GovernedChannel(IPeerChannel inner, Func<Task> ensureAllowed, TimeProvider time) : IPeerChannel
    {
        private long _checkedAt = time.GetTimestamp();

        public async Task SendAsync(int to, string name, byte[] message, WaitCheck check, CancellationToken ct)
        {
            if (time.GetElapsedTime(_checkedAt) > PeerPolling.StopCheckInterval)
            {
                await ensureAllowed();
                _checkedAt = time.GetTimestamp();
            }

            await inner.SendAsync(to, name, message, check, ct);
        }

        public Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct) =>
            inner.ReceiveAsync(from, name, check, ct);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
