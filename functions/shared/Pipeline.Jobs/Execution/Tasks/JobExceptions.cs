namespace Pipeline.Jobs;

/// <summary>The errors of requests that name a job.</summary>
internal static class JobExceptions
{
    public static NotFoundException Unknown(string id) => new("job", id, "/api/jobs");

    public static ConflictException Ended(JobView job) =>
        new($"Job '{job.Id}' has already ended: {job.Status}. Only running jobs can be cancelled.");

    public static ConflictException Exists(string id) =>
        new($"A job with the id '{id}' already exists. Choose another id, or omit it to generate one.");
}
