using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>A live query over a hub's events as they arrive (<c>POST /api/streams/query</c>).</summary>
/// <param name="Query">One SELECT that processes each event independently, from <c>stream('NAME')</c>: a hub, or a stream that reads
/// one.</param>
/// <param name="Parameters">Values for the query's parameters: the key <c>symbol</c> binds <c>$symbol</c>.</param>
/// <param name="ContinuationToken">The token from the previous page; null for the events of the last minute.</param>
internal sealed record StreamQueryRequest(string Query, IReadOnlyDictionary<string, JsonElement>? Parameters = null, string? ContinuationToken = null);
