using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>Removes what a cancelled job has written to its output dataset.</summary>
internal sealed class BatchRemains(JobSpecs specs, BatchPublisher publisher) : IJobRemains
{
    /// <inheritdoc/>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        if (await specs.FindAsync(jobId, cancellationToken) is { } json
            && JobSpec.Parse(json, null) is { Kind: "batch" or ScoringJobKind.Name } spec
            && BatchSpec.Read(spec) is { Output: { } output } read)
            await publisher.RemoveAsync(output, jobId, keepsCommit: read.IsIncremental || read.Statement is not null, cancellationToken);
    }
}
