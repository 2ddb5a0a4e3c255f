namespace Pipeline.Grid.Wire;

/// <summary>The response to a heartbeat.</summary>
/// <param name="Abort">Results that are no longer needed.</param>
/// <param name="Resend">Tasks assigned to the host that it did not list.</param>
/// <param name="ServerTime">The server's time, which deadlines refer to.</param>
/// <param name="RetryAfterSeconds">When to send the next heartbeat; null if the client decides.</param>
internal sealed record HeartbeatAnswer(
    IReadOnlyList<string> Abort, IReadOnlyList<SignedAssignment> Resend, DateTimeOffset ServerTime, double? RetryAfterSeconds = null);
