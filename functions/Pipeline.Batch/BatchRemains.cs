using Pipeline.Jobs;
using Pipeline.Sql;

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
        {
            await publisher.RemoveAsync(
                output, jobId, keepsCommit: read.IsIncremental || read.Statement is not null, cancellationToken, mayStillRun: true);
            if (read.Statement is CatalogStatement { Action: CatalogAction.Optimize })
                await publisher.Optimizer.AbandonAsync(output.Dataset, jobId, mayStillRun: true, cancellationToken);
        }
    }
}
