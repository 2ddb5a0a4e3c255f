using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>A query over the events of a hub as they come (<c>POST /api/streams/query</c>).</summary>
/// <param name="Query">One SELECT that treats each event by itself, from <c>stream('NAME')</c>: a hub, or a stream that reads one.</param>
/// <param name="Parameters">Values for the query's parameters: <c>symbol</c> here is <c>$symbol</c> there.</param>
/// <param name="ContinuationToken">That of the page before; null for the events of the last minute.</param>
public sealed record StreamQueryRequest(string Query, IReadOnlyDictionary<string, JsonElement>? Parameters = null, string? ContinuationToken = null);
