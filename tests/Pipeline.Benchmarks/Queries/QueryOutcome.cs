namespace Pipeline.Benchmarks.Queries;

/// <summary>How a query of a suite ended.</summary>
/// <param name="Query">The query's name.</param>
/// <param name="Result">Its measurements; null unless its rows were correct.</param>
/// <param name="Peak">The app's peak usage; null if it was not monitored.</param>
/// <param name="Error">Why the query failed; null if it passed.</param>
internal sealed record QueryOutcome(string Query, QueryResult? Result = null, PeakUsage? Peak = null, string? Error = null);
