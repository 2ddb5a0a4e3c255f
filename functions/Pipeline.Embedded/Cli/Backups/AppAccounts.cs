using Azure;
using Azure.Identity;
using Azure.Storage.Blobs;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Hosting;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>The storage accounts of an app: one, or one for data and one for the host.</summary>
internal sealed class AppAccounts
{
    /// <summary>How many requests a backup or a restore has in flight.</summary>
    public const int Parallelism = 16;

    // Where the templates put the deployment package, in the host's account.
    private const string Package = "app-package";

    private readonly BlobServiceClient _data;
    private readonly BlobServiceClient _working;
    private readonly BlobObjectStore _dataStore;
    private readonly BlobObjectStore _workingStore;

    /// <summary>Reads the settings, which must name an account. It sends no request.</summary>
    public AppAccounts(IConfiguration settings)
    {
        var data = StorageAccountSettings.Read(settings, ObjectStoreFactory.DataAccount);
        var host = StorageAccountSettings.Read(settings, ObjectStoreFactory.HostAccount);
        (_data, _working) = ((data ?? host)!.CreateClient(), (host ?? data)!.CreateClient());
        (_dataStore, _workingStore) = (new BlobObjectStore(_data), new BlobObjectStore(_working));
        HubName = new HostSettings(settings).HubName;
        Cluster = new ClusterStore(_working, HubName);
        Instances = host is not null && ClusterAccount.HasAllServices(settings)
            ? new InstanceTable(ClusterAccount.Read(settings), HubName)
            : null;
    }

    /// <summary>The data account, as messages name it.</summary>
    public string Name => _data.Uri.GetLeftPart(UriPartial.Path).TrimEnd('/');

    public string HubName { get; }

    /// <summary>What the members of a cluster share.</summary>
    public ClusterStore Cluster { get; }

    /// <summary>The task hub of a cluster or of Azure; null if the settings name no Table service.</summary>
    public InstanceTable? Instances { get; }

    /// <summary>Whether the settings name an account.</summary>
    public static bool AreIn(IConfiguration settings) =>
        (StorageAccountSettings.Read(settings, ObjectStoreFactory.DataAccount)
            ?? StorageAccountSettings.Read(settings, ObjectStoreFactory.HostAccount)) is not null;

    /// <summary>The error for a request that has failed; null for any other exception.</summary>
    public static CliException? Explain(Exception exception, string attempt) => exception switch
    {
        AggregateException { InnerException: { } first } => Explain(first, attempt),
        RequestFailedException or AuthenticationFailedException => new(CliFault.Unreachable(
            $"Cannot {attempt}: {exception.Message.Split('\n')[0].TrimEnd()}",
            "Check the account's address and key, or the identity's Blob and Table Data Contributor roles. Then run it again."), exception),
        StorageException { IsUnavailable: true } => new(CliFault.Unreachable($"Cannot {attempt}: {exception.Message}"), exception),
        StorageException or EmbeddedHostException => new(CliFault.InvalidInput($"Cannot {attempt}: {exception.Message}"), exception),
        _ => null,
    };

    /// <summary>The account of a container.</summary>
    public BlobObjectStore Of(string container) => IsWorking(container) ? _workingStore : _dataStore;

    /// <summary>The app's containers: all but those of the Functions host and the task hub.</summary>
    public async Task<List<string>> ListContainersAsync(CancellationToken ct)
    {
        var names = await NamesAsync(_data).Where(name => !IsWorking(name)).Concat(NamesAsync(_working).Where(IsWorking)).ToListAsync(ct);
        return names.FindAll(name => name is not (Package or "scm-releases" or ['$', ..])
            && !name.StartsWith("azure-webjobs-", StringComparison.Ordinal)
            && !name.StartsWith($"{HubName}-", StringComparison.OrdinalIgnoreCase));

        IAsyncEnumerable<string> NamesAsync(BlobServiceClient account) =>
            account.GetBlobContainersAsync(cancellationToken: ct).Select(container => container.Name);
    }

    /// <summary>Checks that the settings do not name only one of an app's two accounts.</summary>
    /// <exception cref="CliException">They do.</exception>
    public async Task EnsureAreWholeAsync(CancellationToken ct)
    {
        if (_data.Uri != _working.Uri) return;
        var own = await ListContainersAsync(ct);
        // The templates create all containers in advance. An app with one account has 'grid' before it has the grid's secrets.
        var isDataOnly = !own.Exists(IsWorking) && own.Contains("grid-secrets") && own.Contains("subject-secrets");
        var isHostOnly = (own.Count > 0 && own.TrueForAll(IsWorking)) || await _data.GetBlobContainerClient(Package).ExistsAsync(ct);
        if (!isDataOnly && !isHostOnly) return;
        throw new CliException(CliFault.Usage(
            isDataOnly ? $"{Name} has only the app's data. Its jobs, stream state and pseudonym keys are in a second account."
                : $"{Name} has only the app's working state. Its datasets, if it has any, are in a second account.",
            $"Set {ObjectStoreFactory.HostAccount} to the host's account, and {ObjectStoreFactory.DataAccount} to the data account."));
    }

    /// <summary>The blobs of a container, without the placeholders of folders.</summary>
    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, CancellationToken ct) => Of(container).ListAsync(container, "", ct)
        .Where(blob => blob is not ({ Length: 0, Path: [.., '/'] } or { Container: WritePause.Container, Path: WritePause.Path }));

    private static bool IsWorking(string container) => TwoAccountObjectStore.WorkingContainers.Contains(container);
}
