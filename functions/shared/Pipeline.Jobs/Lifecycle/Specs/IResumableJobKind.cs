namespace Pipeline.Jobs;

/// <summary>A kind of job whose restart takes over the work that is done.</summary>
internal interface IResumableJobKind
{
    /// <summary>The spec of the job that continues one, JSON in UTF-8.</summary>
    byte[] SpecOfRestart(JobView job, JobSpec spec);
}
