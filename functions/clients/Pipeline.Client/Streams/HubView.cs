namespace Pipeline.Streams;

/// <summary>An event hub.</summary>
/// <param name="Name">The hub's name.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Events">The number of events that it retains.</param>
/// <param name="Streams">The streams that read it or write to it.</param>
public sealed record HubView(string Name, int Partitions, long Events, IReadOnlyList<string> Streams);
