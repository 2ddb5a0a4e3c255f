using System.Collections.Concurrent;
using System.Xml.Linq;
using Azure.Core;
using Azure.Core.Pipeline;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Notes how often each task's message was delivered. The engine does not pass that on, so it is read from the queue's responses.
/// </summary>
internal sealed class DequeueCounts : HttpPipelineSynchronousPolicy
{
    private readonly ConcurrentDictionary<string, int> _redelivered = new(StringComparer.Ordinal);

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
}
