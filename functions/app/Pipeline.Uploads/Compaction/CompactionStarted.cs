namespace Pipeline.Uploads;

/// <summary>The response to a compaction request.</summary>
/// <param name="Dataset">The dataset.</param>
/// <param name="Id">The orchestration id.</param>
/// <param name="StatusQueryGetUri">The URL to poll for its status.</param>
internal sealed record CompactionStarted(string Dataset, string Id, string? StatusQueryGetUri);
