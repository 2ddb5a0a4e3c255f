using System.Text.Json;
using Google.Protobuf;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;
using P = Microsoft.DurableTask.Protobuf;

namespace Pipeline.Embedded.Worker;

/// <summary>A turn of an orchestrator in the official protocol: its history goes to the worker, what it asks for comes back.</summary>
internal static class OrchestratorMessages
{
    /// <summary>The request, as an orchestration trigger takes it.</summary>
    public static string Request(InstanceInfo info, string? input, IReadOnlyList<HistoryEvent> past, IReadOnlyList<HistoryEvent> news)
    {
        HistoryEvent[] history = [.. past, .. news];
        var request = new P.OrchestratorRequest { InstanceId = info.Id, ExecutionId = ExecutionId(info) };
        request.PastEvents.AddRange(HistoryMessages.Of(info, input, history, 0, past.Count));
        request.NewEvents.AddRange(HistoryMessages.Of(info, input, history, past.Count, history.Length));
        return request.ToByteString().ToBase64();
    }

    /// <summary>Reads the response.</summary>
    public static RemoteTurn Response(string text, IReadOnlyList<HistoryEvent> past, IReadOnlyList<HistoryEvent> news)
    {
        var response = P.OrchestratorResponse.Parser.ParseFrom(ByteString.FromBase64(text));
        var clock = past.Concat(news).Where(e => e is not ScheduledAction).Max(e => e.At);
        var end = response.Actions.FirstOrDefault(action => action.CompleteOrchestration is not null)?.CompleteOrchestration;
        return new RemoteTurn(
            [.. response.Actions.Where(action => action.CompleteOrchestration is null).Select(action => Action(action, clock))],
            response.CustomStatus,
            end is null ? null : Completion(end),
            end is null ? [] : [.. end.CarryoverEvents.Select(e => At(e.EventId)).OfType<EventRaised>()]);

        HistoryEvent At(int index) => index < past.Count ? past[index] : news[index - past.Count];
    }

    /// <summary>What ids that the worker makes begin with.</summary>
    public static string ExecutionId(InstanceInfo info) => DeterministicGuid.Create($"{info.Id}/{info.Key}").ToString("N");

    private static ScheduledAction Action(P.OrchestratorAction action, DateTime at) => action.OrchestratorActionTypeCase switch
    {
        P.OrchestratorAction.OrchestratorActionTypeOneofCase.ScheduleTask =>
            new ActivityScheduled(at, action.Id, action.ScheduleTask.Name, OnlyOf(action.ScheduleTask.Input)),
        P.OrchestratorAction.OrchestratorActionTypeOneofCase.CreateTimer =>
            new TimerScheduled(at, action.Id, action.CreateTimer.FireAt.ToDateTime()),
        P.OrchestratorAction.OrchestratorActionTypeOneofCase.CreateSubOrchestration =>
            new SubOrchestrationScheduled(at, action.Id, action.CreateSubOrchestration.Name, action.CreateSubOrchestration.InstanceId, action.CreateSubOrchestration.Input)
            {
                Version = action.CreateSubOrchestration.Version ?? "",
                Tags = action.CreateSubOrchestration.Tags,
            },
        P.OrchestratorAction.OrchestratorActionTypeOneofCase.SendEvent =>
            new EventSent(at, action.Id, action.SendEvent.Instance.InstanceId, action.SendEvent.Name, action.SendEvent.Data),
        var other => throw new NotSupportedException($"An orchestrator requested {other}, which 'serve --worker' does not support yet."),
    };

    // The engine in the worker gives activities a list of inputs, and this one only ever has one.
    private static string? OnlyOf(string? inputs)
    {
        if (inputs is null) return null;
        using var list = JsonDocument.Parse(inputs);
        return list.RootElement is { ValueKind: JsonValueKind.Array } array && array.GetArrayLength() == 1 ? array[0].GetRawText() : inputs;
    }

    private static OrchestrationCompletion Completion(P.CompleteOrchestrationAction end) => end.OrchestrationStatus switch
    {
        P.OrchestrationStatus.ContinuedAsNew => new(StatusExtensions.ContinuedAsNew, null)
        {
            Next = new ContinueAsNewOptions { PreserveUnprocessedEvents = true },
            NextInput = end.Result,
        },
        P.OrchestrationStatus.Failed => new(
            OrchestrationRuntimeStatus.Failed,
            end.FailureDetails is { } failure ? $"{failure.ErrorType}: {failure.ErrorMessage}" : end.Result,
            ProtocolFailures.Read(end.FailureDetails)),
        P.OrchestrationStatus.Terminated => new(OrchestrationRuntimeStatus.Terminated, end.Result),
        _ => new(OrchestrationRuntimeStatus.Completed, end.Result),
    };
}
