namespace Pipeline.Streams;

/// <summary>A request to create a hub.</summary>
/// <param name="Partitions">The number of partitions, 1 to 256; 4 by default.</param>
/// <param name="RetentionHours">How long events are retained, 1 to 8,760; 168 by default.</param>
internal sealed record HubRequest(int? Partitions = null, int? RetentionHours = null);
