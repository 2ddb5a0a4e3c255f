using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.Hosting;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>Keeps a standalone app off a cluster's account, where its timers and blob triggers would start jobs twice.</summary>
internal static class ClusterGuard
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <exception cref="EmbeddedHostException">Members are running on the account that the options name.</exception>
    public static Task EnsureNoClusterAsync(EmbeddedHostOptions options, CancellationToken cancellationToken)
    {
        using var configuration = new ConfigurationManager();
        HostConfiguration.Fill(configuration, options);
        return StorageAccountSettings.Read(configuration, ObjectStoreFactory.HostAccount) is { } account
            ? EnsureNoMemberAsync(account, new HostSettings(configuration).HubName, cancellationToken)
            : Task.CompletedTask;
    }

    // A method of its own: the Azure libraries load only where they are used.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task EnsureNoMemberAsync(StorageAccountSettings account, string hubName, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(s_timeout);
        var store = new ClusterStore(account.CreateClient(retries: 0), hubName);
        ClusterView cluster;
        RestoreMarker? restore;
        try
        {
            cluster = await new ClusterDirectory(store, TimeSpan.FromSeconds(30), false, TimeProvider.System).GetAsync(timeout.Token);
            restore = await store.ReadAsync<RestoreMarker>(RestoreMarker.Path, timeout.Token);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // A standalone app starts during an outage of its storage.
            return;
        }

        if (restore is not null)
            throw new EmbeddedHostException(RestoreMarker.Message);
        if (cluster.Members.FirstOrDefault(member => member.Status != MemberStatus.Down) is { } live)
        {
            throw new EmbeddedHostException(
                $"{account.Name} belongs to a running cluster. Use a member, by its folder (--root DIR) or with --url {live.Url} "
                + "--key KEY; or join with 'serve --cluster'.");
        }
    }
}
