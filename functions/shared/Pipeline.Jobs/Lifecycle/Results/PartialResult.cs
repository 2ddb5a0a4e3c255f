namespace Pipeline.Jobs;

/// <summary>A kind of job whose rows are final one by one, so that they can be read although the job has not completed.</summary>
internal interface IPartialResults
{
    string Kind { get; }

    /// <summary>The rows so far; null if there are none.</summary>
    Task<JobOutput?> FindAsync(string jobId, bool hasEnded, CancellationToken ct);
}

/// <summary>The rows of a job that has not completed, and the warnings that say so.</summary>
internal sealed record PartialResult(JobOutput Output, IReadOnlyList<string> Warnings)
{
    // New rows may come between the earlier ones, and an audit may delete some. So a position holds only for the same rows.
    private string TokenSuffix => $"-{Fingerprint.Of([.. Output.Files, $"{Output.Rows}"])[..8]}";

    public static async Task<PartialResult?> FindAsync(IEnumerable<IPartialResults> kinds, JobView job, CancellationToken ct)
    {
        if (kinds.FirstOrDefault(one => one.Kind == job.Kind) is not { } kind) return null;
        if (await kind.FindAsync(job.Id, job.Status is JobStatus.Canceled or JobStatus.Failed, ct) is not { } output) return null;
        var warning = $"Warning: job '{job.Id}' is {job.Status}, so this result is incomplete.";
        return new PartialResult(output, [warning, .. output.Warnings ?? []]);
    }

    /// <exception cref="ConflictException">The rows have changed since the previous page.</exception>
    public async Task<JobResult> ReadAsync(JobResultReader reader, int top, string? token, CancellationToken ct)
    {
        if (token?.EndsWith(TokenSuffix, StringComparison.Ordinal) == false)
            throw new ConflictException("The result has changed since the previous page. Start over, or download it as CSV or Parquet.");
        var page = await reader.ReadAsync(Output, top, ct, token?[..^TokenSuffix.Length]);
        return page with { Warnings = Warnings, ContinuationToken = page.ContinuationToken is { } next ? next + TokenSuffix : null };
    }
}
