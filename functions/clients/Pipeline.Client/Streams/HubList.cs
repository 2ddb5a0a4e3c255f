namespace Pipeline.Streams;

/// <summary>The hubs that streams can read.</summary>
/// <param name="Hubs">The hubs.</param>
public sealed record HubList(IReadOnlyList<HubView> Hubs);
