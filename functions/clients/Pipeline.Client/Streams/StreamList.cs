namespace Pipeline.Streams;

/// <summary>All streams, sorted by name (<c>GET /api/streams</c>).</summary>
/// <param name="Streams">The streams.</param>
/// <param name="Unreadable">Streams that cannot be read; null if there are none.</param>
public sealed record StreamList(IReadOnlyList<StreamView> Streams, IReadOnlyList<Unreadable>? Unreadable = null);
