using System.Text.Json;
using DurableTask.Core;
using DurableTask.Core.History;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;

namespace Pipeline.Embedded.Cluster;

/// <summary>Converts between the engine's types and the client's.</summary>
internal static class EngineModels
{
    public static OrchestrationRuntimeStatus Status(OrchestrationStatus status) => status switch
    {
        OrchestrationStatus.Pending => OrchestrationRuntimeStatus.Pending,
        OrchestrationStatus.Running or OrchestrationStatus.ContinuedAsNew => OrchestrationRuntimeStatus.Running,
        OrchestrationStatus.Suspended => OrchestrationRuntimeStatus.Suspended,
        OrchestrationStatus.Completed => OrchestrationRuntimeStatus.Completed,
        OrchestrationStatus.Failed => OrchestrationRuntimeStatus.Failed,
        _ => OrchestrationRuntimeStatus.Terminated,
    };

    /// <summary>The engine's statuses that a client sees as one of these.</summary>
    public static OrchestrationStatus[] Statuses(IEnumerable<OrchestrationRuntimeStatus> statuses) =>
        [.. Enum.GetValues<OrchestrationStatus>().Where(status => statuses.Contains(Status(status)))];

    public static OrchestrationMetadata Metadata(OrchestrationState state, bool payloads) =>
        new(state.Name, state.OrchestrationInstance.InstanceId)
        {
            DataConverter = payloads ? PayloadCodec.Converter : null,
            RuntimeStatus = Status(state.OrchestrationStatus),
            CreatedAt = DateTime.SpecifyKind(state.CreatedTime, DateTimeKind.Utc),
            LastUpdatedAt = DateTime.SpecifyKind(state.LastUpdatedTime, DateTimeKind.Utc),
            SerializedInput = payloads ? state.Input : null,
            SerializedOutput = payloads ? state.Output : null,
            SerializedCustomStatus = payloads ? state.Status : null,
            Tags = state.Tags?.AsReadOnly() ?? (IReadOnlyDictionary<string, string>)new Dictionary<string, string>(),
            FailureDetails = state.OrchestrationStatus == OrchestrationStatus.Failed ? Failure(state.Output) : null,
        };

    /// <summary>A history as the Durable HTTP API shows it: a step and its outcome are one entry.</summary>
    /// <param name="json">The engine's events.</param>
    public static IReadOnlyList<HistoryEntry> History(string json)
    {
        var events = JsonSerializer.Deserialize<List<StoredEvent>>(json) ?? [];
        var steps = events.Where(e => e.IsStep).DistinctBy(e => e.EventId).ToDictionary(e => e.EventId);
        var finished = events.Select(e => e.StepId).ToHashSet();
        return
        [
            .. events.Where(e => e.EventType is not (EventType.OrchestratorStarted or EventType.OrchestratorCompleted))
                .Where(e => !(e.IsStep && finished.Contains(e.EventId)))
                .Select(e => Entry(e, e.StepId is { } id ? steps.GetValueOrDefault(id) : null)),
        ];
    }

    private static HistoryEntry Entry(StoredEvent e, StoredEvent? step) => new(e.EventType.ToString(), e.Timestamp)
    {
        FunctionName = e.IsMessage ? null : (step ?? e).Name,
        Name = e.IsMessage ? e.Name : null,
        ScheduledTime = step?.Timestamp,
        Input = (step ?? e).Input,
        InstanceId = (step ?? e).InstanceId,
        Result = e.Result,
        Reason = e.Reason,
        FireAt = e.FireAt,
        OrchestrationStatus = e.OrchestrationStatus?.ToString(),
    };

    /// <summary>The table of instances keeps a failure as its output: "TYPE: message".</summary>
    public static TaskFailureDetails? Failure(string? output) => output?.Split(": ", 2) switch
    {
        [var type, var message] when !type.Contains(' ') => new TaskFailureDetails(type, message, null, null, null),
        null => null,
        _ => new TaskFailureDetails("", output, null, null, null),
    };

    private sealed record StoredEvent(
        EventType EventType,
        int EventId,
        DateTime Timestamp,
        string? Name,
        string? InstanceId,
        string? Input,
        string? Result,
        string? Reason,
        DateTime? FireAt,
        int? TaskScheduledId,
        int? TimerId,
        OrchestrationStatus? OrchestrationStatus)
    {
        public bool IsStep => EventType is EventType.TaskScheduled or EventType.SubOrchestrationInstanceCreated or EventType.TimerCreated;

        public bool IsMessage => EventType is EventType.EventRaised or EventType.EventSent;

        public int? StepId => TaskScheduledId ?? TimerId;
    }
}
