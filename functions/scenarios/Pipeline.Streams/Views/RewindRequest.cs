using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>A request to recompute a stream's results.</summary>
/// <param name="To">Where to restart: <c>"earliest"</c>, <c>"now"</c>, a time, or an object mapping partitions to starting sequence
/// numbers.</param>
internal sealed record RewindRequest(JsonElement To);
