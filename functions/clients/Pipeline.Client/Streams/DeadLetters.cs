namespace Pipeline.Streams;

/// <summary>The latest dead letters of a stream (<c>GET /api/streams/{name}/quarantine</c>).</summary>
/// <param name="Name">The stream's name.</param>
/// <param name="Events">The events, starting with the most recently written file.</param>
public sealed record DeadLetters(string Name, IReadOnlyList<DeadLetter> Events);
