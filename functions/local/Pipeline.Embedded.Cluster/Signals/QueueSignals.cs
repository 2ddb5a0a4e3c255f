using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Web;
using Azure.Core;
using Azure.Core.Pipeline;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Turns the engine's polls of its queues into long polls. Each message that is sent is signalled. After an empty response, the next poll
/// of that queue is held until such a signal, or for a few polling intervals. Without the signals of all members, none is held.
/// </summary>
internal sealed class QueueSignals(MemberSignals signals, TimeSpan pollingInterval) : HttpPipelinePolicy
{
    private const int IntervalsHeld = 5;

    // Each delayed message takes a timer. For a later one, a few seconds hardly matter.
    private static readonly TimeSpan s_maxSignalledDelay = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, (Task Signal, long Since)> _empty = new(StringComparer.Ordinal);

    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => ProcessNext(message, pipeline);

    public override ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var (method, uri) = (message.Request.Method, message.Request.Uri);
        return uri.Path.Split('/') switch
        {
            [.., var queue, "messages"] when method == RequestMethod.Get && !uri.Query.Contains("peekonly", StringComparison.Ordinal) =>
                PollAsync(queue, message, pipeline),
            [.., var queue, "messages"] when method == RequestMethod.Post => SendAsync(queue, message, pipeline),

            // An update returns a message to its queue.
            [.., var queue, "messages", _] when method == RequestMethod.Put => SendAsync(queue, message, pipeline),
            _ => ProcessNextAsync(message, pipeline),
        };
    }

    private async ValueTask PollAsync(string queue, HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        if (_empty.TryRemove(queue, out var last) && signals.HearsAllMembers
            && (IntervalsHeld * pollingInterval) - Stopwatch.GetElapsedTime(last.Since) is { Ticks: > 0 } rest)
        {
            await last.Signal.WaitAsync(rest, message.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            message.CancellationToken.ThrowIfCancellationRequested();
        }

        var signal = signals.NextAsync(queue);
        await ProcessNextAsync(message, pipeline);
        if (!message.Response.IsError && message.Response.Content.ToMemory().Span.IndexOf("<MessageId>"u8) < 0)
            _empty[queue] = (signal, Stopwatch.GetTimestamp());
    }

    private async ValueTask SendAsync(string queue, HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        await ProcessNextAsync(message, pipeline);
        var seconds = HttpUtility.ParseQueryString(message.Request.Uri.Query)["visibilitytimeout"] ?? "0";
        var delay = TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));
        if (delay <= s_maxSignalledDelay) _ = PublishAsync(queue, delay);
    }

    private async Task PublishAsync(string queue, TimeSpan delay)
    {
        await Task.Delay(delay);
        signals.Publish(queue);
    }
}
