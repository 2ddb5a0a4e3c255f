using Google.Protobuf.WellKnownTypes;
using Pipeline.Embedded.Durable;
using P = Microsoft.DurableTask.Protobuf;

namespace Pipeline.Embedded.Worker;

/// <summary>An orchestration's history in the messages of the official Durable protocol.</summary>
internal static class HistoryMessages
{
    /// <summary>Events in their order, with the time at which each came.</summary>
    /// <param name="info">What is fixed about the execution.</param>
    /// <param name="input">JSON.</param>
    /// <param name="history">The whole history.</param>
    /// <param name="from">The first event that is wanted.</param>
    /// <param name="to">The event after the last that is wanted.</param>
    public static IEnumerable<P.HistoryEvent> Of(InstanceInfo info, string? input, IReadOnlyList<HistoryEvent> history, int from, int to)
    {
        var steps = history.OfType<ScheduledAction>().ToDictionary(step => step.TaskId);
        var clock = DateTime.MinValue;
        for (var index = 0; index < to; index++)
        {
            var @event = history[index];
            var isAction = @event is ScheduledAction;
            if (!isAction && @event.At > clock) clock = @event.At;
            if (index < from) continue;
            // The orchestrator's clock is the time of the newest event.
            if (!isAction) yield return new P.HistoryEvent { EventId = -1, Timestamp = Time(clock), OrchestratorStarted = new() };
            var message = Message(info, input, @event, @event is TaskOutcome outcome ? steps.GetValueOrDefault(outcome.TaskId) : null);
            message.Timestamp = Time(@event.At);
            message.EventId = @event is ScheduledAction step ? step.TaskId : @event is EventRaised ? index : -1;
            yield return message;
        }
    }

    /// <summary>A time as the protocol has it.</summary>
    public static Timestamp Time(DateTime time) => Timestamp.FromDateTime(DateTime.SpecifyKind(time, DateTimeKind.Utc));

    private static P.HistoryEvent Message(InstanceInfo info, string? input, HistoryEvent @event, ScheduledAction? step) => @event switch
    {
        ExecutionStarted => new() { ExecutionStarted = Started(info, input) },
        TaskCompleted e when step is SubOrchestrationScheduled =>
            new() { SubOrchestrationInstanceCompleted = new() { TaskScheduledId = e.TaskId, Result = e.Result } },
        TaskCompleted e => new() { TaskCompleted = new() { TaskScheduledId = e.TaskId, Result = e.Result } },
        TaskFailed e when step is SubOrchestrationScheduled =>
            new() { SubOrchestrationInstanceFailed = new() { TaskScheduledId = e.TaskId, FailureDetails = ProtocolFailures.Write(e.Failure) } },
        TaskFailed e => new() { TaskFailed = new() { TaskScheduledId = e.TaskId, FailureDetails = ProtocolFailures.Write(e.Failure) } },
        TimerFired e => new() { TimerFired = new() { TimerId = e.TaskId, FireAt = Time(((TimerScheduled?)step)?.DueAt ?? e.At) } },
        EventRaised e => new() { EventRaised = new() { Name = e.Name, Input = e.Payload } },
        ExecutionSuspended e => new() { ExecutionSuspended = new() { Input = e.Reason } },
        ExecutionResumed e => new() { ExecutionResumed = new() { Input = e.Reason } },
        ActivityScheduled e => new() { TaskScheduled = new() { Name = e.Name, Input = e.Input } },
        TimerScheduled e => new() { TimerCreated = new() { FireAt = Time(e.DueAt) } },
        SubOrchestrationScheduled e => new() { SubOrchestrationInstanceCreated = new() { InstanceId = e.InstanceId, Name = e.Name, Input = e.Input, Version = e.Version } },
        EventSent e => new() { EventSent = new() { InstanceId = e.InstanceId, Name = e.Name, Input = e.Payload } },
        _ => throw new NotSupportedException(
            $"Orchestration '{info.Id}' uses {(@event as ScheduledAction)?.Kind ?? @event.GetType().Name}, "
            + "which 'serve --worker' does not support yet."),
    };

    private static P.ExecutionStartedEvent Started(InstanceInfo info, string? input)
    {
        var started = new P.ExecutionStartedEvent
        {
            Name = info.Name,
            Version = info.Version,
            Input = input,
            OrchestrationInstance = new() { InstanceId = info.Id, ExecutionId = OrchestratorMessages.ExecutionId(info) },
            ParentInstance = info.Parent is { } parent
                ? new() { Name = parent.Name, TaskScheduledId = parent.TaskId, OrchestrationInstance = new() { InstanceId = parent.InstanceId } }
                : null,
        };
        foreach (var (name, value) in info.Tags ?? new Dictionary<string, string>()) started.Tags.Add(name, value);
        return started;
    }
}
