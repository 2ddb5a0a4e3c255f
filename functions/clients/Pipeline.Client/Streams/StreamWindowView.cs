using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>The rows of a window, or of a commit if the query has no windows.</summary>
/// <param name="Start">The window's start; null for a query without windows.</param>
/// <param name="End">The window's end; null for a query without windows.</param>
/// <param name="Revision">Starts at 0 and increases with each correction by late events.</param>
/// <param name="Partition">The partition that emitted the window.</param>
/// <param name="Rows">The values of each row, in column order.</param>
/// <param name="ClosedAt">When the window was closed or corrected and its rows were sent to the sinks; null for results from earlier
/// versions of the app.</param>
public sealed record StreamWindowView(DateTimeOffset? Start, DateTimeOffset? End, int Revision, int Partition, IReadOnlyList<JsonElement> Rows, DateTimeOffset? ClosedAt = null);
