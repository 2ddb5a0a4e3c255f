using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The activities by which an orchestration hands tasks to runners. Neither waits for a runner, and each may run twice.</summary>
public sealed class OfferActivities(IServiceProvider services, TimeProvider time)
{
    private readonly OfferStore _offers = services.GetRequiredService<OfferStore>();
    private readonly OfferQueues _queues = services.GetRequiredService<OfferQueues>();
    private readonly PoolPlacement _placement = services.GetRequiredService<PoolPlacement>();

    /// <summary>Puts a task into the queues of the pools that may run it.</summary>
    [Function(nameof(OfferTask))]
    public async Task<OfferUpdate> OfferTask([ActivityTrigger] OfferedTask task, CancellationToken cancellationToken)
    {
        DataFlow.EnterJob(task.JobId);
        if (await JobCancellation.IsMarkedAsync(services.GetRequiredService<IObjectStore>(), task.JobId, cancellationToken))
            return new OfferUpdate(task.Id, OfferState.Ended, Error: JobError.Cancellation());
        try
        {
            var use = await services.GetRequiredService<JobService>().FindUseAsync(task.JobId, cancellationToken);
            string[] subjects = [.. use?.Subjects ?? [], $"{JobFiles.Container}/{task.JobId}"];
            var offer = new Offer(task, await AccessContext.FindUserAsync(cancellationToken), subjects, [], time.GetUtcNow());
            var stored = await _offers.AddAsync(offer with { Queues = await FindQueuesAsync(offer, cancellationToken) }, cancellationToken);
            return new OfferUpdate(task.Id, stored is { Lease: null } ? OfferState.Open : OfferState.Taken);
        }
        catch (Exception e) when (e is SpecException or DataPolicyException)
        {
            return Rejected(task, e);
        }
    }

    /// <summary>Offers again what has lost its runner, and ends what no pool may run any more.</summary>
    [Function(nameof(CheckOffers))]
    public async Task<IReadOnlyList<OfferUpdate>> CheckOffers([ActivityTrigger] OfferCheck check, CancellationToken cancellationToken)
    {
        DataFlow.EnterJob(check.JobId);
        var known = new CheckCache();
        var updates = new List<OfferUpdate>();
        foreach (var id in check.Ids)
        {
            OfferUpdate? update = null;
            while (update is null)
            {
                update = await _offers.FindAsync(check.JobId, id, cancellationToken) switch
                {
                    null => new OfferUpdate(id, OfferState.Missing),
                    var offer when check.Withdraws => await _offers.TryWithdrawAsync(offer, cancellationToken),
                    { Lease: { } lease } offer => await TryCheckLeaseAsync(offer, lease, cancellationToken),
                    var offer => await TryCheckOpenAsync(offer, known, cancellationToken),
                };
            }
            updates.Add(update);
        }
        return updates;
    }

    private static OfferUpdate Rejected(OfferedTask task, Exception reason) =>
        new(task.Id, OfferState.Ended, Error: new JobError(reason.Message, "offer") { Code = ErrorCodes.Of(reason) });

    private async Task<string[]> FindQueuesAsync(Offer offer, CancellationToken ct) => offer.Task.IsForMembers
        ? [OfferQueues.Members]
        : [.. (await _placement.FindAsync(offer.Task.Labels, offer.Owner, offer.Subjects, ct)).Select(pool => pool.Name)];

    private async Task<OfferUpdate?> TryCheckLeaseAsync(Offer offer, OfferLease lease, CancellationToken ct)
    {
        if (!_offers.HasExpired(lease))
            return new OfferUpdate(offer.Task.Id, OfferState.Taken);
        var loss = $"The lease of {lease} has expired: it was killed or cut off.";
        var update = await _offers.TryReopenAsync(offer, new JobError(loss), lease.MaxFailures, ct);
        if (update is not null)
            await services.GetRequiredService<OfferLog>().WriteAsync(offer, loss);
        return update;
    }

    private async Task<OfferUpdate?> TryCheckOpenAsync(Offer offer, CheckCache known, CancellationToken ct)
    {
        var task = offer.Task;
        if (time.GetUtcNow().UtcDateTime > task.Deadline)
        {
            // That runner may be dead, so the next placement must not choose it again.
            if (task is { IsForMembers: false, Runner: { } runner })
                await services.GetRequiredService<RunnerPresence>().RemoveAsync(runner, ct);
            return await _offers.TryWithdrawAsync(offer, ct);
        }
        try
        {
            var labels = string.Join(',', task.Labels);
            var wanted = known.Queues.GetValueOrDefault(labels) ?? (known.Queues[labels] = await FindQueuesAsync(offer, ct));
            if (wanted.Except(offer.Queues).Any()
                && await _offers.TryUpdateAsync(offer with { Queues = [.. offer.Queues.Union(wanted)] }, ct) is null)
                return null;
            await RepairQueuesAsync(QueueEntry.Of(offer, isTaken: false), wanted, known, ct);
            return new OfferUpdate(task.Id, OfferState.Open);
        }
        catch (Exception e) when (e is SpecException or DataPolicyException)
        {
            return await _offers.TryDeleteAsync(offer, ct) ? Rejected(task, e) : null;
        }
    }

    private async Task RepairQueuesAsync(QueueEntry entry, string[] queues, CheckCache known, CancellationToken ct)
    {
        foreach (var queue in queues)
        {
            var entries = known.Entries.GetValueOrDefault(queue) ?? (known.Entries[queue] = [.. await _queues.ListAsync(queue, ct)]);
            // A runner may have taken the offer since this check has read the offer.
            if (!entries.Contains(entry) && !entries.Contains(entry with { IsTaken = true }))
                await _queues.AddAsync(queue, entry, ct);
        }
    }

    // What one check has read: the pools for some labels, and the entries of each queue.
    private sealed class CheckCache
    {
        public Dictionary<string, string[]> Queues { get; } = [];

        public Dictionary<string, HashSet<QueueEntry>> Entries { get; } = [];
    }
}
