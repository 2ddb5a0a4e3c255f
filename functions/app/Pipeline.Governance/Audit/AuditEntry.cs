namespace Pipeline.Governance;

/// <summary>A decision recorded in the audit log.</summary>
/// <param name="Who">Who made the request: a key, a user or the app itself.</param>
/// <param name="For">The job or stream it was made for.</param>
/// <param name="What">The action: <c>admit</c> (a job, query or stream starts), <c>read</c>, <c>export</c>, <c>write</c>, <c>change</c>,
/// <c>post</c>, <c>inherit</c>, <c>policy</c>, <c>release</c>, <c>sign-in</c>, or <c>request</c> for any other denied request.</param>
/// <param name="Allowed">Whether it was allowed.</param>
/// <param name="Rule">The rule that denied it; null if it was not denied by a rule.</param>
/// <param name="Subjects">The affected data, such as <c>datasets/flights</c>.</param>
/// <param name="Detail">A human-readable reason.</param>
public sealed record AuditEntry(string Who, string For, string What, bool Allowed, string? Rule, IReadOnlyList<string> Subjects, string Detail)
{
    /// <summary>For <c>admit</c>: the SQL command, such as <c>SELECT</c>, <c>COPY</c> or <c>DROP TABLE</c>, or the kind of job.</summary>
    public string? Action { get; init; }

    /// <summary>For <c>admit</c>: the subjects that are read; null for none.</summary>
    public IReadOnlyList<string>? Reads { get; init; }

    /// <summary>For <c>admit</c>: the subjects that are written; null for none.</summary>
    public IReadOnlyList<string>? Writes { get; init; }

    /// <summary>For <c>admit</c>: where rows leave the app, such as a file, a database or a webhook; null if they do not.</summary>
    public IReadOnlyList<string>? Destinations { get; init; }
}
