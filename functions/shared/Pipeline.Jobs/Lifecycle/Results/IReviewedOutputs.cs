namespace Pipeline.Jobs;

/// <summary>A kind of job whose output can get a warning after the job has completed.</summary>
internal interface IReviewedOutputs
{
    Task<JobOutput> WithWarningsAsync(string jobId, JobOutput output, CancellationToken ct);

    /// <summary>A job of any kind with such warnings.</summary>
    static async Task<JobView> ShowAsync(IJobKind? kind, JobView job, CancellationToken ct) =>
        kind is IReviewedOutputs reviewed && job.Output is { } output
            ? job with { Output = await reviewed.WithWarningsAsync(job.Id, output, ct) } : job;
}
