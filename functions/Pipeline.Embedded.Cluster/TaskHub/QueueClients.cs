using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Queues;
using DurableTask.AzureStorage;

namespace Pipeline.Embedded.Cluster;

/// <summary>The engine's queue clients, with policies of ours that see each call once, outside its retries.</summary>
internal sealed class QueueClients(
    IStorageServiceClientProvider<QueueServiceClient, QueueClientOptions> inner, HttpPipelinePolicy[] policies)
    : IStorageServiceClientProvider<QueueServiceClient, QueueClientOptions>
{
    public static StorageAccountClientProvider With(StorageAccountClientProvider clients, params HttpPipelinePolicy[] policies) =>
        new(clients.Blob, new QueueClients(clients.Queue, policies), clients.Table);

    public QueueClientOptions CreateOptions() => inner.CreateOptions();

    public QueueServiceClient CreateClient(QueueClientOptions options)
    {
        foreach (var policy in policies)
            options.AddPolicy(policy, HttpPipelinePosition.PerCall);
        return inner.CreateClient(options);
    }
}
