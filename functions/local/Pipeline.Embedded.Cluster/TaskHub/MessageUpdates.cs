using System.Globalization;
using System.Text.RegularExpressions;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.Cluster;

/// <summary>Makes the requests safe with which the engine renews a message, or returns it to its queue.</summary>
/// <remarks>
/// If a return fails, the engine keeps the task or orchestration locked in memory, and this member never runs it again. Only a 404 releases
/// it. A failure is therefore reported as one: the message reappears after its visibility timeout anyway.
/// The engine also hides a returned message for twice as long with each delivery, up to ten minutes, and an outage causes many deliveries.
/// </remarks>
/// <param name="maxDelay">The longest time for which a message is hidden.</param>
/// <param name="logger">For failures.</param>
internal sealed partial class MessageUpdates(TimeSpan maxDelay, ILogger logger) : HttpPipelinePolicy
{
    private const int NotFound = 404;

    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => ProcessNext(message, pipeline);

    public override ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) =>
        message.Request.Method == RequestMethod.Put && message.Request.Uri.Path.Contains("/messages/", StringComparison.Ordinal)
            ? UpdateAsync(message, pipeline)
            : ProcessNextAsync(message, pipeline);

    [GeneratedRegex(@"(?<=[?&]visibilitytimeout=)\d+")]
    private static partial Regex VisibilityTimeout();

    private async ValueTask UpdateAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var uri = message.Request.Uri;
        uri.Query = VisibilityTimeout().Replace(uri.Query, seconds => Math.Min(
            int.Parse(seconds.ValueSpan, CultureInfo.InvariantCulture), (int)maxDelay.TotalSeconds).ToString(CultureInfo.InvariantCulture));
        try
        {
            await ProcessNextAsync(message, pipeline);
            if (message.Response is { IsError: true, Status: not NotFound })
                throw new RequestFailedException(message.Response);
        }
        catch (Exception e)
        {
            logger.LogWarning(
                "Message {Path} could not be updated, and will be delivered again: {Error}", uri.Path, e.Message.Split('\n')[0]);
            throw new RequestFailedException(NotFound, e.Message, e);
        }
    }
}
