using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Queues;
using DurableTask.AzureStorage;

namespace Pipeline.Embedded.Cluster;

/// <summary>The engine's queue clients, with policies of ours that see each call once, outside its retries.</summary>
internal sealed class QueueClients(
    IStorageServiceClientProvider<QueueServiceClient, QueueClientOptions> inner, QueueSignals signals, HttpPipelinePolicy[] policies)
    : IStorageServiceClientProvider<QueueServiceClient, QueueClientOptions>
{
    public static StorageAccountClientProvider With(
        StorageAccountClientProvider clients, QueueSignals signals, params HttpPipelinePolicy[] policies) =>
        new(clients.Blob, new QueueClients(clients.Queue, signals, policies), clients.Table);

    // The engine adds its limit of concurrent requests after this, so a poll that is held does not count there.
    public QueueClientOptions CreateOptions()
    {
        var options = inner.CreateOptions();
        options.AddPolicy(signals, HttpPipelinePosition.PerCall);
        return options;
    }

    public QueueServiceClient CreateClient(QueueClientOptions options)
    {
        foreach (var policy in policies)
            options.AddPolicy(policy, HttpPipelinePosition.PerCall);
        return inner.CreateClient(options);
    }
}
