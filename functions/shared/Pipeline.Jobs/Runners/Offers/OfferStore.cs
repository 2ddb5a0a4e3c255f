using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// The life of an offer: open, taken, and open again or deleted. Each step writes the offer's blob if that is unchanged, and returns null
/// or false if it is not. The queues follow.
/// </summary>
internal sealed class OfferStore(IObjectStore store, OfferQueues queues, TimeProvider time) : IJobRemains
{
    private const int MaxReadsOfAClaim = 200;

    // An orchestration checks its offers far more often, so nobody waits for one whose lease has expired this long ago.
    private static readonly TimeSpan s_abandonedAfter = TimeSpan.FromMinutes(15);

    public OfferQueues Queues => queues;

    public async Task<Offer?> FindAsync(string jobId, string id, CancellationToken ct) =>
        await store.FindJsonAsync<Offer>(RunnerFiles.Container, PathOf(jobId, id), JsonSerializerOptions.Web, ct) is var (offer, etag)
            ? offer with { ETag = etag }
            : null;

    /// <summary>Stores an offer unless it exists, and returns the stored one; null if that has just ended.</summary>
    public async Task<Offer?> AddAsync(Offer offer, CancellationToken ct)
    {
        var stored = await WriteAsync(offer, WriteCondition.IfAbsent, ct) ?? await FindAsync(offer.Task.JobId, offer.Task.Id, ct);
        if (stored is { Lease: null })
            await EnqueueAsync(stored, ct);
        return stored;
    }

    public Task<Offer?> TryUpdateAsync(Offer offer, CancellationToken ct) => WriteAsync(offer, WriteCondition.IfMatch(offer.ETag), ct);

    /// <summary>Leases the first offer of a queue that a runner can take; null if there is none.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="runnerLabel">The label that the runner alone has.</param>
    /// <param name="accepts">Whether the runner can take an offer. If not, the other offers of that job are skipped.</param>
    /// <param name="lease">Creates the lease.</param>
    /// <param name="ct">Cancels the search.</param>
    public async Task<Offer?> ClaimAsync(
        string queue, string runnerLabel, Func<Offer, Task<bool>> accepts, Func<OfferLease> lease, CancellationToken ct)
    {
        var entries = await queues.ListAsync(queue, ct);
        var (own, skipped) = (QueueEntry.HashOf(runnerLabel), new HashSet<string>());
        var candidates = OfferQueues.InTurn(entries).Where(entry => entry.Runner.Length == 0 || entry.Runner == own);
        foreach (var entry in candidates.Where(entry => !skipped.Contains(entry.JobId)).Take(MaxReadsOfAClaim))
        {
            if (await FindAsync(entry.JobId, entry.Id, ct) is not { Lease: null } offer || offer.Round != entry.Round)
                await queues.DeleteAsync(queue, entry, ct);
            else if (await JobCancellation.IsMarkedAsync(store, entry.JobId, ct))
                await TryDeleteAsync(offer, ct);
            else if (!await accepts(offer))
                skipped.Add(entry.JobId);
            else if (await TryLeaseAsync(offer, lease(), ct) is { } taken)
                return taken;
        }
        if (entries.FindAll(entry => entry.IsTaken) is { Count: > 0 } running)
            await DeleteIfAbandonedAsync(queue, running[Random.Shared.Next(running.Count)], ct);
        return null;
    }

    /// <summary>Ends an offer's lease, and offers the task again unless it was withdrawn or has failed too often.</summary>
    /// <param name="offer">The offer.</param>
    /// <param name="failure">Why the lease has ended; null if the runner has returned the task in good order.</param>
    /// <param name="maxFailures">How often the task may fail.</param>
    /// <param name="ct">Cancels the change.</param>
    public async Task<OfferUpdate?> TryReopenAsync(Offer offer, JobError? failure, int maxFailures, CancellationToken ct)
    {
        var (id, failures) = (offer.Task.Id, offer.Failures + (failure is null ? 0 : 1));
        if (offer.IsWithdrawn)
            return await TryDeleteAsync(offer, ct) ? new OfferUpdate(id, OfferState.Withdrawn) : null;
        if (failure is not null && failures >= maxFailures)
        {
            var error = failure with
            {
                Advice = $"The task has failed {failures} times. See the log and the memory of those machines, and restart the job.",
                Code = ErrorCodes.TaskFailed,
            };
            return await TryDeleteAsync(offer, ct) ? new OfferUpdate(id, OfferState.Ended, Error: error) : null;
        }
        if (await TryUpdateAsync(offer with { Lease = null, Round = offer.Round + 1, Failures = failures }, ct) is not { } reopened)
            return null;
        await DequeueAsync(offer, ct);
        await EnqueueAsync(reopened, ct);
        return new OfferUpdate(id, OfferState.Open);
    }

    /// <summary>Deletes an open offer, or marks one that a runner has.</summary>
    public async Task<OfferUpdate?> TryWithdrawAsync(Offer offer, CancellationToken ct)
    {
        if (offer.Lease is null || HasExpired(offer.Lease))
            return await TryDeleteAsync(offer, ct) ? new OfferUpdate(offer.Task.Id, OfferState.Withdrawn) : null;
        var marked = await TryUpdateAsync(offer with { IsWithdrawn = true }, ct);
        return marked is null ? null : new OfferUpdate(offer.Task.Id, OfferState.Taken);
    }

    public async Task<bool> TryDeleteAsync(Offer offer, CancellationToken ct)
    {
        if (!await store.DeleteIfMatchAsync(RunnerFiles.Container, PathOf(offer.Task.JobId, offer.Task.Id), offer.ETag, ct))
            return false;
        await DequeueAsync(offer, ct);
        return true;
    }

    /// <summary>Deletes an offer whose result has been sent, whoever has it by now.</summary>
    public async Task DeleteAsync(Offer offer, CancellationToken ct)
    {
        await store.DeleteAsync(RunnerFiles.Container, PathOf(offer.Task.JobId, offer.Task.Id), ct);
        await DequeueAsync(offer, ct);
    }

    public bool HasExpired(OfferLease lease) => time.GetUtcNow() >= lease.ExpiresAt;

    /// <summary>Withdraws the offers of a cancelled job. A runner keeps its lease, to store what its program has written.</summary>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        var blobs = await store.ListAsync(RunnerFiles.Container, FolderOf(jobId), cancellationToken).ToListAsync(cancellationToken);
        foreach (var blob in blobs)
        {
            if (await FindAsync(jobId, Path.GetFileNameWithoutExtension(blob.Path), cancellationToken) is { } offer)
                await TryWithdrawAsync(offer, cancellationToken);
        }
    }

    private static string FolderOf(string jobId) => $"offers/{jobId}/";

    private static string PathOf(string jobId, string id) => $"{FolderOf(jobId)}{id}.json";

    private async Task<Offer?> WriteAsync(Offer offer, WriteCondition condition, CancellationToken ct) =>
        await store.TryWriteJsonAsync(RunnerFiles.Container, PathOf(offer.Task.JobId, offer.Task.Id), offer, condition, ct) is { } written
            ? offer with { ETag = written.ETag }
            : null;

    private async Task<Offer?> TryLeaseAsync(Offer offer, OfferLease lease, CancellationToken ct)
    {
        if (await TryUpdateAsync(offer with { Lease = lease }, ct) is not { } taken)
            return null;
        // In this order, because a scaler that counted both entries would start a machine too many.
        await DequeueAsync(offer, ct);
        await queues.AddAsync(lease.Pool, QueueEntry.Of(taken, isTaken: true), ct);
        return taken;
    }

    private async Task DeleteIfAbandonedAsync(string queue, QueueEntry entry, CancellationToken ct)
    {
        if (await FindAsync(entry.JobId, entry.Id, ct) is not { Lease: { } lease } offer || offer.Round != entry.Round)
            await queues.DeleteAsync(queue, entry, ct);
        else if (HasExpired(lease) && (offer.IsWithdrawn || time.GetUtcNow() - lease.ExpiresAt > s_abandonedAfter))
            await TryDeleteAsync(offer, ct);
    }

    private Task EnqueueAsync(Offer offer, CancellationToken ct) =>
        Task.WhenAll(offer.Queues.Select(queue => queues.AddAsync(queue, QueueEntry.Of(offer, isTaken: false), ct)));

    private Task DequeueAsync(Offer offer, CancellationToken ct) => offer.Lease is { } lease
        ? queues.DeleteAsync(lease.Pool, QueueEntry.Of(offer, isTaken: true), ct)
        : Task.WhenAll(offer.Queues.Select(queue => queues.DeleteAsync(queue, QueueEntry.Of(offer, isTaken: false), ct)));
}
