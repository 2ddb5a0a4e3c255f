namespace Pipeline.Streams;

/// <summary>The result of resending dead letters (<c>POST /api/streams/{name}/quarantine/resend</c>).</summary>
/// <param name="Name">The stream's name.</param>
/// <param name="Hub">The hub the events were sent to.</param>
/// <param name="Events">The number of events resent.</param>
public sealed record ResentEvents(string Name, string Hub, int Events);
