using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>Removes what a cancelled job has written to its output dataset.</summary>
internal sealed class BatchRemains(JobSpecs specs, BatchPublisher publisher) : IJobRemains
{
    /// <inheritdoc/>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        if (await specs.FindAsync(jobId, cancellationToken) is { } json
            && JobSpec.Parse(json, null) is { Kind: "batch" or ScoringJobKind.Name } spec)
        {
            foreach (var target in JobTarget.OfCancelled(BatchSpec.Read(spec)))
                await target.AbandonAsync(publisher, jobId, mayStillRun: true, cancellationToken);
        }
    }
}
