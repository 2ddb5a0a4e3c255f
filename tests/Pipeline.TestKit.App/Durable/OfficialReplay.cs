using DurableTask.Core;
using DurableTask.Core.Command;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Shims;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Embedded.Durable;
using Official = DurableTask.Core.History;

namespace Pipeline.Tests.Durable;

/// <summary>Replays a history of the embedded task hub in the engine of the official Functions worker.</summary>
internal static class OfficialReplay
{
    /// <param name="info">The instance.</param>
    /// <param name="stored">Its input and history.</param>
    /// <param name="orchestrator">What runs it now.</param>
    /// <param name="inputType">What the orchestrator reads its input as.</param>
    /// <returns>How it fails; null if it goes on or ends otherwise.</returns>
    public static string? Fault(
        InstanceInfo info, StoredExecution stored, Func<TaskOrchestrationContext, Task<object?>> orchestrator, Type? inputType = null) =>
        Run(info, stored, orchestrator, inputType).Fault;

    /// <summary>How it fails, and the custom status that it leaves.</summary>
    public static (string? Fault, string? Status) Run(
        InstanceInfo info, StoredExecution stored, Func<TaskOrchestrationContext, Task<object?>> orchestrator, Type? inputType)
    {
        var steps = stored.History.OfType<ScheduledAction>().ToDictionary(step => step.TaskId);
        // Events that a round has taken over from the one before stand before its start, and there behind it.
        var history = stored.History.OrderBy(e => e is not ExecutionStarted).SelectMany(e => Translate(e, info, stored.Input, steps)).ToList();
        var factory = new DurableTaskShimFactory(new DurableTaskWorkerOptions { DataConverter = PayloadCodec.Converter }, NullLoggerFactory.Instance);
        var executor = new TaskOrchestrationExecutor(
            new OrchestrationRuntimeState(history),
            factory.CreateOrchestration(info.Name, new Orchestrator(orchestrator, inputType ?? typeof(object))),
            BehaviorOnContinueAsNew.Carryover,
            ErrorPropagationMode.UseFailureDetails);
        var result = executor.Execute();
        var end = result.Actions.OfType<OrchestrationCompleteOrchestratorAction>().FirstOrDefault();
        var hasFailed = end?.OrchestrationStatus == OrchestrationStatus.Failed;
        return (hasFailed ? $"{end!.FailureDetails?.ErrorType}: {end.FailureDetails?.ErrorMessage}" : null, result.CustomStatus);
    }

    private static Official.HistoryEvent[] Translate(
        HistoryEvent @event, InstanceInfo info, string? input, Dictionary<int, ScheduledAction> steps) => @event is ScheduledAction scheduled
            ? [Translate(scheduled)]
            // What reaches an orchestration begins a turn, which sets its clock.
            : [new Official.OrchestratorStartedEvent(-1) { Timestamp = @event.At }, Translate(@event, info, input, steps.GetValueOrDefault((@event as TaskOutcome)?.TaskId ?? -1))];

    private static Official.HistoryEvent Translate(HistoryEvent @event, InstanceInfo info, string? input, ScheduledAction? step) => @event switch
    {
        ExecutionStarted => new Official.ExecutionStartedEvent(-1, input)
        {
            Name = info.Name,
            Version = info.Version,
            OrchestrationInstance = new DurableTask.Core.OrchestrationInstance { InstanceId = info.Id, ExecutionId = "1" },
        },
        TaskCompleted e when step is SubOrchestrationScheduled => new Official.SubOrchestrationInstanceCompletedEvent(-1, e.TaskId, e.Result),
        TaskCompleted e => new Official.TaskCompletedEvent(-1, e.TaskId, e.Result),
        TaskFailed e => new Official.TaskFailedEvent(
            -1, e.TaskId, null, null, new FailureDetails(e.Failure.ErrorType, e.Failure.ErrorMessage, e.Failure.StackTrace, null, isNonRetriable: false)),
        TimerFired e => new Official.TimerFiredEvent(-1, ((TimerScheduled)step!).DueAt) { TimerId = e.TaskId },
        EventRaised e => new Official.EventRaisedEvent(-1, e.Payload) { Name = e.Name },
        ExecutionTerminated e => new Official.ExecutionTerminatedEvent(-1, e.Output),
        _ => throw new NotSupportedException($"{@event}"),
    };

    private static Official.HistoryEvent Translate(ScheduledAction step) => step switch
    {
        ActivityScheduled s => new Official.TaskScheduledEvent(s.TaskId, s.Name),
        SubOrchestrationScheduled s => new Official.SubOrchestrationInstanceCreatedEvent(s.TaskId) { Name = s.Name, InstanceId = s.InstanceId },
        TimerScheduled s => new Official.TimerCreatedEvent(s.TaskId, s.DueAt),
        EventSent s => new Official.EventSentEvent(s.TaskId) { Name = s.Name, InstanceId = s.InstanceId },
        _ => throw new NotSupportedException($"{step}"),
    };

    private sealed class Orchestrator(Func<TaskOrchestrationContext, Task<object?>> run, Type inputType) : ITaskOrchestrator
    {
        public Type InputType => inputType;

        public Type OutputType => typeof(object);

        public Task<object?> RunAsync(TaskOrchestrationContext context, object? input) => run(context);
    }
}
