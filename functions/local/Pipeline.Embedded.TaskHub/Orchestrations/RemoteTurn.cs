namespace Pipeline.Embedded.Durable;

/// <summary>What an orchestrator in another process did in a turn.</summary>
/// <param name="Actions">What it asked for.</param>
/// <param name="CustomStatus">JSON; null if never set.</param>
/// <param name="Completion">How it ended; null if it goes on.</param>
/// <param name="Unclaimed">With its end, the events that a next round is to have.</param>
internal sealed record RemoteTurn(
    IReadOnlyList<ScheduledAction> Actions, string? CustomStatus, OrchestrationCompletion? Completion, IReadOnlyList<EventRaised> Unclaimed);
