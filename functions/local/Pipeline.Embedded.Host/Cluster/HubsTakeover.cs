using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Follows a move of the event hubs on a member that may host them. If they are moved here, it starts empty ones, which this member too
/// reaches through its relay. If they are moved away, it reports that this member must stop: its clients would go on using the old ones.
/// </summary>
internal sealed class HubsTakeover(
    Membership membership, string root, Func<CancellationToken, Task<EventHubsEndpoint?>> start, ILogger logger) : IAsyncDisposable
{
    private readonly TaskCompletionSource<string> _superseded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private EventHubsEndpoint? _endpoint;
    private volatile EventHubsLocation? _hosted = membership.HostedHubs;

    /// <summary>Whether this member hosts the cluster's hubs.</summary>
    public bool IsHost => _hosted is not null && !_superseded.Task.IsCompleted;

    /// <summary>Ends with the new host's name if the hubs were moved away from this member.</summary>
    public Task<string> Superseded => _superseded.Task;

    /// <summary>Watches the hubs' location until the member stops.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && !Superseded.IsCompleted)
        {
            await Task.Delay(ClusterSettings.RenewInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                var location = await membership.Store.ReadAsync<EventHubsLocation>(EventHubsLocation.Path, stopping);
                if (_hosted is { } own && location is not null && location.Id != own.Id)
                    _superseded.SetResult(location.Member);
                else if (_hosted is null && location is { Id: "" } && location.Member == membership.Name)
                    await TakeOverAsync(stopping);
            }
            catch (Exception e)
            {
                // The heartbeat reports an outage of storage.
                var isStorage = e is Storage.StorageException or OperationCanceledException;
                logger.Log(isStorage ? LogLevel.Debug : LogLevel.Error, e, "Cannot follow a move of the event hubs; retrying");
            }
        }
    }

    public ValueTask DisposeAsync() => _endpoint?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task TakeOverAsync(CancellationToken cancellationToken)
    {
        var folder = new DirectoryInfo(Path.Combine(root, "eventhubs"));
        if (_endpoint is null && folder.Exists && folder.EnumerateDirectories().Any())
        {
            // Streams would read the events of an earlier time as host again.
            folder.MoveTo($"{folder.FullName}.former-{DateTime.UtcNow.Ticks}");
            logger.LogWarning("This member's former event hubs were moved to {Folder}; delete it if you do not need them", folder.FullName);
        }

        _endpoint ??= await start(cancellationToken) ?? throw new ClusterException("This member declares no event hubs.");
        var own = new EventHubsLocation(
            EventHubsEndpoint.IdOf(root), membership.Name, Environment.MachineName, membership.Address, _endpoint.Port);
        await membership.Store.WriteAsync(EventHubsLocation.Path, own, cancellationToken);
        _hosted = own;
    }
}
