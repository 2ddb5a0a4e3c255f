using System.Collections.Concurrent;
using System.Xml.Linq;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Queues;
using DurableTask.AzureStorage;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Notes how often each task's message was delivered. The engine does not pass that on, so it is read from the queue's responses.
/// </summary>
internal sealed class DequeueCounts : HttpPipelineSynchronousPolicy
{
    private readonly ConcurrentDictionary<string, int> _redelivered = new(StringComparer.Ordinal);

    /// <summary>The same clients, with their queues observed.</summary>
    public StorageAccountClientProvider Observe(StorageAccountClientProvider clients) =>
        new(clients.Blob, new ObservedQueues(clients.Queue, this), clients.Table);

    /// <summary>The count of a message that was just received.</summary>
    public int Take(string message) => _redelivered.TryRemove(message, out var count) ? count : 1;

    public override void OnReceivedResponse(HttpMessage message)
    {
        if (message.Request.Method != RequestMethod.Get || message.Response.Status != 200
            || !message.Request.Uri.Path.EndsWith("-workitems/messages", StringComparison.Ordinal)
            || message.Response.Content.ToMemory().Span.IndexOf("<DequeueCount>"u8) < 0)
            return;
        foreach (var received in XDocument.Load(message.Response.Content.ToStream()).Descendants("QueueMessage"))
        {
            if ((int?)received.Element("DequeueCount") is > 1 and var count && (string?)received.Element("MessageId") is { } id)
                _redelivered[id] = count;
        }
    }

    private sealed class ObservedQueues(IStorageServiceClientProvider<QueueServiceClient, QueueClientOptions> inner, DequeueCounts counts)
        : IStorageServiceClientProvider<QueueServiceClient, QueueClientOptions>
    {
        public QueueClientOptions CreateOptions() => inner.CreateOptions();

        public QueueServiceClient CreateClient(QueueClientOptions options)
        {
            options.AddPolicy(counts, HttpPipelinePosition.PerCall);
            return inner.CreateClient(options);
        }
    }
}
