using Microsoft.DurableTask.Client;

namespace Pipeline.Embedded.Durable;

/// <summary>An execution whose function runs in another process. Only its history is kept here, which every turn sends along.</summary>
/// <param name="environment">What the function runs in.</param>
/// <param name="orchestrators">The other process.</param>
/// <param name="info">What is fixed about the execution.</param>
/// <param name="input">The JSON text that the function receives.</param>
/// <param name="recorded">What earlier turns asked for, if the execution is rebuilt from history.</param>
internal sealed class RemoteExecution(
    ExecutionEnvironment environment, IRemoteOrchestrators orchestrators, InstanceInfo info, string? input, IEnumerable<ScheduledAction> recorded)
    : IExecution
{
    private readonly List<HistoryEvent> past = [.. recorded];
    private readonly List<HistoryEvent> news = [];
    private readonly HashSet<int> open = [.. recorded.Where(IsAwaitable).Select(action => action.TaskId)];
    private List<ScheduledAction> actions = [];

    public long Processed { get; private set; }

    public bool HasStarted { get; private set; }

    public bool IsSuspended { get; private set; }

    public string? SuspendReason { get; private set; }

    public string? CustomStatus { get; private set; }

    public OrchestrationCompletion? Completion { get; private set; }

    public IEnumerable<long> BufferedEvents { get; private set; } = [];

    public bool HasOutstanding => open.Count > 0;

    public CriticalSection? Locks => null;

    public async ValueTask RunAsync(IReadOnlyList<HistoryEvent> batch, long replayed)
    {
        foreach (var @event in batch)
        {
            if (Completion is not null)
                return;
            Receive(@event, @event.Sequence <= replayed);
        }

        // What was asked for is there already; each event has its place between, and nothing comes before the beginning.
        if (batch.Any(e => e.Sequence <= replayed))
            past.Sort((one, other) => Place(one).CompareTo(Place(other)));
        if (!HasStarted || news.Count == 0 || Completion is not null)
            return;
        var turn = await orchestrators.RunTurnAsync(info, input, past, news);
        past.AddRange(news);
        past.AddRange(turn.Actions);
        news.Clear();
        open.UnionWith(turn.Actions.Where(IsAwaitable).Select(action => action.TaskId));
        actions.AddRange(turn.Actions);
        CustomStatus = turn.CustomStatus;
        BufferedEvents = [.. turn.Unclaimed.Select(@event => @event.Sequence)];
        Completion = turn.Completion;
        CheckPayloads();
    }

    public List<ScheduledAction> TakeActions()
    {
        var taken = actions;
        actions = [];
        return taken;
    }

    /// <summary>The other process forgets a timer that it has cancelled, and so lets it fire.</summary>
    public int[] TakeCancelledTimers() => [];

    private static bool IsAwaitable(ScheduledAction action) => action is not (EventSent or EntitySignaled or EntitiesUnlocked);

    private static long Place(HistoryEvent @event) => @event is ExecutionStarted ? 0 : @event.Sequence;

    private void Receive(HistoryEvent @event, bool isReplayed)
    {
        Processed = @event.Sequence;
        switch (@event)
        {
            case ExecutionStarted:
                HasStarted = true;
                if (!environment.Functions.HasOrchestrator(info.Name))
                {
                    Completion = OrchestrationExecution.Unknown(environment, info.Name);
                }
                else if (!isReplayed)
                {
                    // What came before the beginning is news, too.
                    news.InsertRange(0, [@event, .. past]);
                    past.Clear();
                    return;
                }

                break;
            case ExecutionTerminated e:
                Completion = new(OrchestrationRuntimeStatus.Terminated, e.Output) { Recursive = e.Recursive };
                break;
            case ExecutionSuspended e:
                (IsSuspended, SuspendReason) = (true, e.Reason);
                break;
            case ExecutionResumed:
                IsSuspended = false;
                break;
            case TaskOutcome e:
                open.Remove(e.TaskId);
                break;
        }

        (isReplayed ? past : news).Add(@event);
    }

    /// <summary>What is too large to travel on Azure does not travel here.</summary>
    private void CheckPayloads()
    {
        try
        {
            foreach (var action in actions)
                environment.Payloads.Checked(Input(action), $"input of {action.Describe()}");
            environment.Payloads.Checked(Completion?.NextInput ?? Completion?.Output, $"output of orchestrator '{info.Name}'");
        }
        catch (PayloadTooLargeException e)
        {
            actions = [];
            Completion = OrchestrationCompletion.Failed(e);
        }
    }

    private static string? Input(ScheduledAction action) => action switch
    {
        ActivityScheduled activity => activity.Input,
        SubOrchestrationScheduled child => child.Input,
        _ => null,
    };
}
