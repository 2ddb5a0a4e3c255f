using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Lists a job that could not start as a failed one, where no caller waits for the error: of a schedule, or of the inbox.
/// </summary>
internal sealed class RejectedJobs(JobService jobs, DurableTaskClient client, DateTimeOffset now)
{
    /// <summary>Who the job would have run as; null for nobody.</summary>
    public Owner? Owner { get; init; }

    /// <summary>Lists it with its spec and the reason, so that it can be restarted.</summary>
    /// <returns>False if it cannot be: grants cannot protect a spec whose inputs are unknown, and a policy may forbid storing it.</returns>
    public async Task<bool> TryAddAsync(
        string id, ReadOnlyMemory<byte> sent, DateTimeOffset? at, Exception reason, string advice, CancellationToken ct)
    {
        try
        {
            var (spec, json) = await jobs.ExpandAsync(jobs.Read(sent, at), ct);
            await jobs.StoreAsync(id, spec, json, jobs.KindOf(spec).Use(spec, DataFlow.OfJob(id)), now, ct);
            var error = new JobError(reason.Message, RejectedJobOrchestrator.TaskName, Advice: advice) { Code = ErrorCodes.Of(reason) };
            await AddAsync(id, spec.Name, spec.Kind, error, ct);
            return true;
        }
        catch (Exception e) when (e is SpecException or DataPolicyException or ConflictException or StorageException { IsTransient: false })
        {
            return false;
        }
    }

    /// <summary>Lists it without a spec.</summary>
    public Task AddAsync(string id, string name, string kind, JobError error, CancellationToken ct)
    {
        var input = new JobInput(id, name, now, kind) { Owner = Owner, Rejection = JobOrchestration.Truncate(error) };
        return client.ScheduleNewOrchestrationInstanceAsync(RejectedJobOrchestrator.Name, input, new StartOrchestrationOptions(id), ct);
    }
}
