using Google.Protobuf;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;
using Protocol = Microsoft.DurableTask.Protobuf;

namespace Pipeline.Embedded.Durable;

/// <summary>
/// Operations of one entity that the official worker runs one after the other in one call of its function. One that fails leaves no
/// trace: neither in the state, nor in what it would have sent.
/// </summary>
internal sealed class EntityBatch(TaskHubServices hub, EntityInstanceId id, string? state, IReadOnlyList<OperationMessage> operations)
{
    private readonly List<HistoryEvent> answers = [];

    /// <summary>The state after the operations, as JSON.</summary>
    public string? State { get; private set; } = state;

    public List<OperationMessage> Signals { get; } = [];

    public List<(InstanceInfo Info, string? Input)> Starts { get; } = [];

    /// <summary>The outcomes of the operations that somebody waits for.</summary>
    public IEnumerable<(EntityCaller Caller, HistoryEvent Outcome)> Answers =>
        operations.Zip(answers).Where(pair => pair.First.Caller is not null).Select(pair => (pair.First.Caller!, pair.Second));

    public async Task RunAsync()
    {
        TaskFailureDetails? undone;
        try
        {
            undone = hub.Functions.HasEntity(id.Name) ? await DispatchAsync() : Unknown();
        }
        catch (Exception e)
        {
            undone = TaskFailureDetails.FromException(e);
        }

        while (answers.Count < operations.Count)
            answers.Add(new TaskFailed(hub.Now, TaskId(answers.Count), undone!));
    }

    private async Task<TaskFailureDetails?> DispatchAsync()
    {
        var result = await hub.Functions.RunEntityAsync(id.Name, Convert.ToBase64String(Request().ToByteArray()));
        if (result.Length == 0)
        {
            return TaskFailureDetails.FromException(new InvalidOperationException(
                $"The entity function '{id.Name}' ended without running its operations. Await the dispatcher's DispatchAsync in it."));
        }

        Take(Protocol.EntityBatchResult.Parser.ParseFrom(Convert.FromBase64String(result)));
        return null;
    }

    private Protocol.EntityBatchRequest Request()
    {
        var request = new Protocol.EntityBatchRequest { InstanceId = id.ToString(), EntityState = State };
        request.Operations.AddRange(operations.Select(operation =>
            new Protocol.OperationRequest { Operation = operation.Operation, Input = operation.Input, RequestId = Guid.NewGuid().ToString() }));
        return request;
    }

    private void Take(Protocol.EntityBatchResult result)
    {
        // Whatever cannot be taken fails the operations as a whole, so that nothing is kept until all has been read.
        var signals = result.Actions.Where(action => action.SendSignal is not null).Select(action => Signal(action.SendSignal)).ToList();
        var starts = result.Actions.Where(action => action.StartNewOrchestration is not null).Select(action => Start(action.StartNewOrchestration)).ToList();
        Signals.AddRange(signals);
        Starts.AddRange(starts);
        answers.AddRange(result.Results.Select((outcome, index) => (HistoryEvent)(outcome.Failure is { } failure
            ? new TaskFailed(hub.Now, TaskId(index), ProtocolFailures.Read(failure.FailureDetails))
            : new TaskCompleted(hub.Now, TaskId(index), outcome.Success.Result))));
        State = result.EntityState;
    }

    private static OperationMessage Signal(Protocol.SendSignalAction signal) => new(signal.InstanceId, signal.Name, signal.Input, Caller: null)
    {
        DueAt = signal.ScheduledTime?.ToDateTime(),
    };

    private (InstanceInfo Info, string? Input) Start(Protocol.StartNewOrchestrationAction start)
    {
        var version = string.IsNullOrEmpty(start.Version) ? null : new TaskVersion(start.Version);
        var options = new StartOrchestrationOptions(start.InstanceId, start.ScheduledTime?.ToDateTimeOffset()) { Version = version };
        return (StartRequest.Describe(hub, start.Name, options), hub.Payloads.Checked(start.Input, $"input of orchestrator '{start.Name}'"));
    }

    private int TaskId(int index) => operations[index].Caller?.TaskId ?? 0;

    private TaskFailureDetails Unknown() => new(
        "EntityFunctionNotFound", $"The function '{id.Name}' doesn't exist, is disabled, or is not an entity function.", null, null, null);
}
