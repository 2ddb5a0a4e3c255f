namespace Pipeline.Embedded.Durable;

/// <summary>Orchestrators whose code runs in another process, which keeps nothing of them between turns.</summary>
internal interface IRemoteOrchestrators
{
    /// <summary>Runs a turn.</summary>
    /// <param name="info">What is fixed about the execution.</param>
    /// <param name="input">JSON.</param>
    /// <param name="past">What earlier turns have worked through, with all that they asked for; first the event that started it.</param>
    /// <param name="news">The events of this turn.</param>
    Task<RemoteTurn> RunTurnAsync(InstanceInfo info, string? input, IReadOnlyList<HistoryEvent> past, IReadOnlyList<HistoryEvent> news);
}
