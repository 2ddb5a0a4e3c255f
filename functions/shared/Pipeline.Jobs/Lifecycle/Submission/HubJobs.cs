using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Jobs that another part of the app starts for itself, by ids that it makes, so that the same work is not done twice.</summary>
/// <param name="jobs">All jobs.</param>
/// <param name="client">The task hub.</param>
internal sealed class HubJobs(JobService jobs, DurableTaskClient client)
{
    /// <summary>A job; null where there is none with that id.</summary>
    public async Task<JobView?> FindAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            return await jobs.GetAsync(client, id, cancellationToken);
        }
        catch (NotFoundException)
        {
            return null;
        }
    }

    /// <summary>Starts a job, unless somebody else has.</summary>
    /// <exception cref="SpecException">The spec is not valid.</exception>
    public async Task StartAsync(string id, ReadOnlyMemory<byte> spec, CancellationToken cancellationToken)
    {
        try
        {
            await jobs.SubmitAsync(client, spec, id, cancellationToken);
        }
        catch (ConflictException)
        {
            // It is there.
        }
    }

    /// <summary>Deletes a job that has ended, with its result, unless somebody else has.</summary>
    public async Task DeleteAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            await jobs.DeleteAsync(client, id, cancellationToken);
        }
        catch (Exception e) when (e is NotFoundException or ConflictException)
        {
            // It is gone, or goes.
        }
    }
}
