using System.Globalization;
using System.Text.Json;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Converters;
using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>
/// What the hubs set off. Retries have no end: while a sink is down or a state is full, events stay in their hub and nothing is lost.
/// </summary>
public sealed class HubFunctions
{
    private const string Group = "%PipelineConsumerGroup%";
    private const double First = 0.2;
    private const double Longest = 30;

    private readonly StreamRuntime _runtime;

    /// <summary>Made for each call.</summary>
    public HubFunctions(StreamRuntime runtime) => _runtime = runtime;

    /// <summary>Takes events of the first hub.</summary>
    [Function("StreamHub1")]
    [HubRetry(-1, First, Longest)]
    public Task Hub1Async(
        [EventHubTrigger("%PipelineHub1%", ConsumerGroup = Group, Connection = EventHubServices.ConnectionName), InputConverter(typeof(StreamEventConverter))] StreamEvent[] events,
        FunctionContext context,
        CancellationToken cancellationToken) => ProcessAsync(events, context, cancellationToken);

    /// <summary>Takes events of the second hub.</summary>
    [Function("StreamHub2")]
    [HubRetry(-1, First, Longest)]
    public Task Hub2Async(
        [EventHubTrigger("%PipelineHub2%", ConsumerGroup = Group, Connection = EventHubServices.ConnectionName), InputConverter(typeof(StreamEventConverter))] StreamEvent[] events,
        FunctionContext context,
        CancellationToken cancellationToken) => ProcessAsync(events, context, cancellationToken);

    /// <summary>Takes events of the third hub.</summary>
    [Function("StreamHub3")]
    [HubRetry(-1, First, Longest)]
    public Task Hub3Async(
        [EventHubTrigger("%PipelineHub3%", ConsumerGroup = Group, Connection = EventHubServices.ConnectionName), InputConverter(typeof(StreamEventConverter))] StreamEvent[] events,
        FunctionContext context,
        CancellationToken cancellationToken) => ProcessAsync(events, context, cancellationToken);

    /// <summary>Takes events of the fourth hub.</summary>
    [Function("StreamHub4")]
    [HubRetry(-1, First, Longest)]
    public Task Hub4Async(
        [EventHubTrigger("%PipelineHub4%", ConsumerGroup = Group, Connection = EventHubServices.ConnectionName), InputConverter(typeof(StreamEventConverter))] StreamEvent[] events,
        FunctionContext context,
        CancellationToken cancellationToken) => ProcessAsync(events, context, cancellationToken);

    /// <summary>Takes messages between the stages of streams.</summary>
    [Function("StreamShuffle")]
    [HubRetry(-1, First, Longest)]
    public Task ShuffleAsync(
        [EventHubTrigger("%PipelineShuffleHub%", ConsumerGroup = Group, Connection = EventHubServices.ConnectionName), InputConverter(typeof(StreamEventConverter))] StreamEvent[] events,
        FunctionContext context,
        CancellationToken cancellationToken) => _runtime.ShuffleAsync(PartitionOf(context).Partition, events, cancellationToken);

    /// <summary>Runs the streams that no trigger feeds. It also fires on the instance that takes the timer over.</summary>
    [Function("StreamTick")]
    public Task TickAsync(
        [TimerTrigger("0 * * * * *", UseMonitor = false, RunOnStartup = true)] TimerInfo timer, CancellationToken cancellationToken) =>
        _runtime.Timer.FireAsync(cancellationToken);

    /// <summary>Reads the hubs of an app on Azure that does not scale its streams out. Elsewhere it does nothing.</summary>
    [Function("StreamRound")]
    public Task RoundAsync([TimerTrigger("*/10 * * * * *", UseMonitor = false)] TimerInfo timer, CancellationToken cancellationToken) =>
        _runtime.Timer.RunRoundAsync(cancellationToken);

    private Task ProcessAsync(StreamEvent[] events, FunctionContext context, CancellationToken cancellationToken)
    {
        var (hub, partition) = PartitionOf(context);
        return _runtime.ProcessAsync(hub, partition, events, cancellationToken);
    }

    private static (string Hub, int Partition) PartitionOf(FunctionContext context)
    {
        var json = context.BindingContext.BindingData.TryGetValue("PartitionContext", out var value) && value is string text
            ? text
            : throw new InvalidOperationException("The host did not provide the events' partition (PartitionContext).");
        using var document = JsonDocument.Parse(json);
        return (
            document.RootElement.GetProperty("EventHubName").GetString()!,
            int.Parse(document.RootElement.GetProperty("PartitionId").GetString()!, CultureInfo.InvariantCulture));
    }
}
