namespace Pipeline.Governance;

/// <summary>A query or statement that a caller has sent.</summary>
/// <param name="Id">Identifies it. Later queries have lower ids.</param>
/// <param name="At">When it arrived.</param>
/// <param name="User">Who sent it, such as <c>user:anna</c>.</param>
/// <param name="Outcome"><c>completed</c>, <c>cached</c>, <c>failed</c>, <c>denied</c>, <c>cancelled</c> or <c>job</c>.</param>
/// <param name="DurationMs">How long the request took, without the time of its job.</param>
/// <param name="Subjects">The data that it names, such as <c>datasets/flights</c>.</param>
internal sealed record QueryRecord(
    string Id, DateTimeOffset At, string User, string Outcome, long DurationMs, IReadOnlyList<string> Subjects)
{
    /// <summary>Its text; null if it was sent in another region, or if its data may not be read in this one.</summary>
    public string? Sql { get; init; }

    /// <summary>The number of rows of its result, if it ran without a job.</summary>
    public long? Rows { get; init; }

    /// <summary>The job that it became.</summary>
    public string? JobId { get; init; }

    /// <summary>The region of the app that received it, if that is set.</summary>
    public string? Region { get; init; }
}

/// <summary>A page of the query history.</summary>
/// <param name="Queries">The queries, newest first.</param>
/// <param name="ContinuationToken">Requests the next page; null on the last one.</param>
internal sealed record QueryPage(IReadOnlyList<QueryRecord> Queries, string? ContinuationToken = null);
