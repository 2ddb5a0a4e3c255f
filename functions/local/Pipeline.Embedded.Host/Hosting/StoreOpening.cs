using Microsoft.Extensions.DependencyInjection;
using Pipeline.Migrations;
using Pipeline.Storage;

namespace Pipeline.Embedded.Hosting;

/// <summary>Checks the store's format before a host opens its task hub and its event hubs.</summary>
internal static class StoreOpening
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(5);

    /// <exception cref="EmbeddedHostException">A later version has migrated the store.</exception>
    public static async Task RunAsync(IServiceProvider services, CancellationToken ct)
    {
        try
        {
            if (services.GetService<StoreMigrator>() is { } migrator) await migrator.EnsureCurrentAsync().WaitAsync(s_maxWait, ct);
        }
        catch (NewerStoreException e)
        {
            throw new EmbeddedHostException(e.Message, e);
        }
        catch (Exception e) when (e is StorageException or TimeoutException)
        {
            // The host starts in an outage too. Its functions wait for the migration, or report why it fails.
        }
    }
}
