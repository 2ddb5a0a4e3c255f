using System.Data.Common;
using Azure;
using Azure.Core;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Queues;
using DurableTask.AzureStorage;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>The storage account <c>AzureWebJobsStorage</c>, whose blobs, queues and tables the members share.</summary>
internal sealed class ClusterAccount : IQueueProbe
{
    private const string Setting = ObjectStoreFactory.HostAccount;

    private static readonly TimeSpan s_checkTimeout = TimeSpan.FromSeconds(20);

    private readonly Func<StorageAccountClientProvider> _clients;
    private QueueServiceClient? _queues;

    private ClusterAccount(BlobServiceClient blobs, Func<StorageAccountClientProvider> clients) => (Blobs, _clients) = (blobs, clients);

    public BlobServiceClient Blobs { get; }

    /// <summary>Reads the settings; it sends no request.</summary>
    /// <exception cref="ClusterException">They are missing or incomplete.</exception>
    /// <exception cref="StorageException">They are malformed.</exception>
    public static ClusterAccount Read(IConfiguration configuration)
    {
        var account = StorageAccountSettings.Read(configuration, Setting) ?? throw new ClusterException(
            $"A cluster needs a storage account that all members share. Set {Setting} to its connection string, or "
            + $"{Setting}__accountName to use this machine's identity. To try it on one machine, run 'npx azurite --skipApiVersionCheck' "
            + $"and set {Setting}=UseDevelopmentStorage=true.");
        var blobs = account.CreateClient();
        if (account.ConnectionString is { } connectionString)
        {
            EnsureAllEndpoints(connectionString);
            return new ClusterAccount(blobs, () => new StorageAccountClientProvider(connectionString));
        }

        var (queues, tables) = (ServiceUri("queue"), ServiceUri("table"));
        var credential = new DefaultAzureCredential(new DefaultAzureCredentialOptions { ManagedIdentityClientId = account.ClientId });
        return new ClusterAccount(blobs, () => new StorageAccountClientProvider(blobs.Uri, queues, tables, credential));

        Uri ServiceUri(string service)
        {
            var address = configuration[$"{Setting}:{service}ServiceUri"]
                ?? (account.AccountName is { } name ? $"https://{name}.{service}.core.windows.net" : null);
            return Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "https" or "http"
                ? uri
                : throw new ClusterException(
                    $"A cluster also uses the account's {service}s. Set {Setting}__{service}ServiceUri, or {Setting}__accountName.");
        }
    }

    /// <summary>Whether the settings name queues and tables too, which a single app does not need.</summary>
    public static bool HasAllServices(IConfiguration configuration)
    {
        try
        {
            return Read(configuration) is not null;
        }
        catch (ClusterException)
        {
            return false;
        }
    }

    /// <summary>The clients for the engine.</summary>
    public StorageAccountClientProvider CreateClients() => _clients();

    /// <summary>Sends one request to each service, so that a member fails at startup instead of retrying in the background.</summary>
    /// <exception cref="ClusterException">A service is unreachable or denies access.</exception>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        var clients = CreateClients();
        var blobs = clients.Blob.CreateClient(WithOneRetry(clients.Blob.CreateOptions()));
        var queues = clients.Queue.CreateClient(WithOneRetry(clients.Queue.CreateOptions()));
        var tables = clients.Table.CreateClient(WithOneRetry(clients.Table.CreateOptions()));
        await CheckAsync("Blob", blobs.Uri, token => blobs.GetBlobContainersAsync(cancellationToken: token), cancellationToken);
        await CheckAsync("Queue", queues.Uri, token => queues.GetQueuesAsync(cancellationToken: token), cancellationToken);
        await CheckAsync("Table", tables.Uri, token => tables.QueryAsync(filter: (string?)null, 1, token), cancellationToken);
    }

    public Task CheckQueuesAsync(CancellationToken cancellationToken)
    {
        if (_queues is null && CreateClients().Queue is var provider)
            _queues = provider.CreateClient(WithOneRetry(provider.CreateOptions()));
        return CheckAsync("Queue", _queues.Uri, token => _queues.GetQueuesAsync(cancellationToken: token), cancellationToken);
    }

    private static T WithOneRetry<T>(T options)
        where T : ClientOptions
    {
        options.Retry.MaxRetries = 1;
        return options;
    }

    private static async Task CheckAsync<T>(
        string service, Uri uri, Func<CancellationToken, AsyncPageable<T>> list, CancellationToken cancellationToken)
        where T : notnull
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(s_checkTimeout);
        try
        {
            await using var pages = list(timeout.Token).AsPages(pageSizeHint: 1).GetAsyncEnumerator(timeout.Token);
            await pages.MoveNextAsync();
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // The query may hold a shared access signature.
            throw new ClusterException(
                $"Cannot use the {service} service of {Setting} at {uri.GetLeftPart(UriPartial.Path)}: {Explain(e, service)}", e);
        }
    }

    private static string Explain(Exception exception, string service)
    {
        var cause = (exception as AggregateException)?.InnerException ?? exception;
        var message = cause.Message.Split('\n')[0].TrimEnd('\r', '.', ' ');
        var check = "Check the address and the firewall. Azurite must run all three services: start 'azurite', not 'azurite-blob'.";
        return cause switch
        {
            AuthenticationFailedException => $"{message}. Sign in (az login), or give this machine a managed identity.",
            RequestFailedException { Status: 401 or 403 } denied => $"access was denied ({denied.ErrorCode}). "
                + $"Check the account key, or give the identity the role Storage {service} Data Contributor.",
            RequestFailedException { Status: 400, ErrorCode: "InvalidHeaderValue" } =>
                "it does not support this client's API version. Start Azurite with --skipApiVersionCheck.",
            OperationCanceledException => $"no response within {Duration.Format(s_checkTimeout)}. {check}",
            _ => $"{message}. {check}",
        };
    }

    // Otherwise the client would look for the missing services in the public cloud.
    private static void EnsureAllEndpoints(string connectionString)
    {
        var parts = new DbConnectionStringBuilder { ConnectionString = connectionString };
        var missing = ((string[])["QueueEndpoint", "TableEndpoint"]).Where(endpoint => !parts.ContainsKey(endpoint)).ToList();
        if (parts.ContainsKey("BlobEndpoint") && !parts.ContainsKey("EndpointSuffix") && missing.Count > 0)
        {
            throw new ClusterException(
                $"{Setting} has a BlobEndpoint but no {string.Join(" or ", missing)}. A cluster uses blobs, queues and tables: "
                + "add the missing endpoints to the connection string.");
        }
    }
}
