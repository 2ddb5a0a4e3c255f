using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Starts a job for every spec that is uploaded to <c>jobs/inbox/</c>, or makes its schedule.</summary>
public sealed class InboxFunctions(JobService jobs, ScheduleService schedules, JobReceipts receipts, IObjectStore store, ILogger<InboxFunctions> logger)
{
    /// <summary>The inbox in the container of jobs.</summary>
    internal const string Folder = "inbox/";

    private const string IdPrefix = "inbox-";

    /// <summary>Starts the job and leaves a receipt; what is refused is told there, and the spec stays where it is.</summary>
    [Function("JobInbox")]
    public async Task RunAsync(
        [BlobTrigger("jobs/inbox/{name}", Connection = ObjectStoreFactory.DataAccount, Source = BlobTriggerSource.EventGrid)] Stream content,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        // The content may be of an earlier version than the ETag that names the job, so it is read again.
        if (await store.FindAsync(JobFiles.Container, Folder + name, cancellationToken) is { } blob)
            await TakeAsync(client, blob, isOutdated: false, cancellationToken);
    }

    /// <summary>
    /// The same upload gives the same id, so a trigger that fires twice starts one job. A changed spec is another upload.
    /// </summary>
    internal static string JobIdOf(ObjectInfo spec) => IdPrefix + Fingerprint.Of(spec.Path, spec.ETag);

    /// <summary>Whether an id is that of such a job, and not of a schedule's, which ends with a time.</summary>
    internal static bool IsJobId(string id) =>
        id.StartsWith(IdPrefix, StringComparison.Ordinal) && id[IdPrefix.Length..] is { Length: 24 } hash && hash.All(char.IsAsciiHexDigit);

    /// <summary>Handles a version of a spec, unless it has its receipt: its job may have been deleted since.</summary>
    /// <param name="client">The task hub.</param>
    /// <param name="blob">The spec.</param>
    /// <param name="isOutdated">Whether an earlier version of the app has missed it, so that it is rejected.</param>
    /// <param name="ct">Cancels the work.</param>
    internal async Task TakeAsync(DurableTaskClient client, ObjectInfo blob, bool isOutdated, CancellationToken ct)
    {
        if (blob.Path.EndsWith('/') || await receipts.HasAsync(blob, ct) || await TryReadAsync(blob, ct) is not { } json) return;
        var receipt = new JobReceipt(blob.Path, Accepted: true, JobIdOf(blob), [], receipts.Now) { SourceVersion = blob.ETag };
        try
        {
            if (isOutdated) throw new SpecException("", "An earlier version of Pipeline missed this spec, which may be outdated by now.");
            if (await schedules.PutAsync(client, json, null, ct) is var (schedule, _))
                receipt = receipt with { JobId = null, Schedule = schedule.Name };
            else
                await jobs.SubmitAsync(client, json, receipt.JobId, ct);
        }
        catch (ConflictException)
        {
            // An earlier firing for this very upload has started it, or has rejected it and died before the receipt.
            if (await jobs.FindAsync(client, JobIdOf(blob), ct) is { Error: { Task: RejectedJobOrchestrator.TaskName } error })
                receipt = receipt with { Accepted = false, JobId = null, Errors = [new SpecFault("", error.Message)] };
        }
        catch (Exception e) when (e is SpecException or StorageException { IsTransient: false, IsUnavailable: false })
        {
            logger.LogWarning("Spec {Spec} was rejected: {Reason}", blob.Path, e.Message);
            await ListAsFailedAsync(client, blob, json, e, ct);
            receipt = receipt with { Accepted = false, JobId = null, Errors = (e as SpecException)?.Faults ?? [new("", e.Message)] };
        }

        await receipts.WriteAsync(receipt, ct);
    }

    private async Task ListAsFailedAsync(
        DurableTaskClient client, ObjectInfo blob, ReadOnlyMemory<byte> json, Exception reason, CancellationToken ct)
    {
        var id = JobIdOf(blob);
        if (await client.GetInstanceAsync(id, ct) is not null) return;
        var rejected = new RejectedJobs(jobs, client, receipts.Now);
        if (await rejected.TryAddAsync(id, json, null, reason, "Fix the cause and restart this job, or copy a corrected spec.", ct)) return;
        // Grants cannot protect these errors, so they stay in the receipt. A spec may not even have a kind.
        var error = new JobError(
            $"The spec '{blob.Path}' was rejected. The blob '{JobFiles.Container}/{JobReceipts.Folder}{blob.Path}' has the reasons.",
            RejectedJobOrchestrator.TaskName, Advice: "Check it with 'pipeline plan', and copy a corrected spec.");
        await rejected.AddAsync(id, SpecValue.Shorten(blob.Path), "batch", error, ct);
    }

    // One byte more than is allowed is enough for the parser to refuse it by its size.
    private async Task<byte[]?> TryReadAsync(ObjectInfo blob, CancellationToken ct)
    {
        var json = new byte[Math.Min(blob.Length, SpecJson.MaxBytes + 1)];
        try
        {
            await store.ReadRangeAsync(blob.Container, blob.Path, 0, json, blob.ETag, ct);
            return json;
        }
        catch (StorageException e) when (e is ObjectNotFoundException or ConditionFailedException)
        {
            return null; // It was taken back or replaced.
        }
    }
}
