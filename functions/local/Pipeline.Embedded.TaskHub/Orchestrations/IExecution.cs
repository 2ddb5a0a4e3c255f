namespace Pipeline.Embedded.Durable;

/// <summary>
/// One execution of an orchestrator: it is fed the events of its history, in order, and says what the function asked for.
/// </summary>
internal interface IExecution
{
    /// <summary>Up to where history has been worked through.</summary>
    long Processed { get; }

    /// <summary>Whether the function has begun, or will never begin.</summary>
    bool HasStarted { get; }

    bool IsSuspended { get; }

    string? SuspendReason { get; }

    /// <summary>JSON; null if never set.</summary>
    string? CustomStatus { get; }

    /// <summary>Set once the execution has ended.</summary>
    OrchestrationCompletion? Completion { get; }

    /// <summary>The events that nobody has waited for.</summary>
    IEnumerable<long> BufferedEvents { get; }

    /// <summary>Whether steps that can be awaited have no outcome yet.</summary>
    bool HasOutstanding { get; }

    /// <summary>The locks that the function has asked for and not released.</summary>
    CriticalSection? Locks { get; }

    /// <summary>Runs a turn: works through events, in order.</summary>
    /// <param name="batch">The events.</param>
    /// <param name="replayed">Up to which sequence number the events have been worked through before.</param>
    ValueTask RunAsync(IReadOnlyList<HistoryEvent> batch, long replayed);

    /// <summary>What the function has asked for since the last call.</summary>
    List<ScheduledAction> TakeActions();

    /// <summary>The timers that the function has cancelled since the last call.</summary>
    int[] TakeCancelledTimers();
}
