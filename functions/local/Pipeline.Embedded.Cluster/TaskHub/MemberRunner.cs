using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// A member as a runner in its own process. It leases the offers that need its labels or its name, and runs their activities in its own
/// slots. It has the storage account, so it needs neither a token nor HTTP.
/// </summary>
internal sealed class MemberRunner(
    ClusterTaskHubOptions options, OfferStore offers, IDurableFunctions functions, DurableTaskClient client, TaskJournal journal,
    MemberSlots slots, ILogger logger)
{
    // As many as an activity in the task hub gets.
    private const int MaxAttempts = 5;

    // Without labels, a member only gets the hosts of gangs.
    private static readonly TimeSpan s_unlabelledInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_listInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeProvider s_time = TimeProvider.System;

    private readonly string _label = TaskPlacement.LabelOf(options.Member);

    // The doorbell when the queue last had nothing for this member.
    private (string Content, long At)? _emptyAt;

    /// <param name="stopping">Ends the leasing of further tasks.</param>
    /// <param name="abort">Interrupts the running tasks, which are then returned.</param>
    public async Task RunAsync(CancellationToken stopping, CancellationToken abort)
    {
        var interval = options.Labels.Count > 0 ? options.Settings.PollingInterval : s_unlabelledInterval;
        while (!stopping.IsCancellationRequested)
        {
            await slots.WaitAsync(stopping);
            if (stopping.IsCancellationRequested)
                return;
            if (journal.Running.Count < slots.MaxTasks && await TryClaimAsync(abort) is { } offer)
            {
                journal.Start(offer.Lease!.SecretHash, offer.Task.JobId, offer.Task.Activity, offer.Task.Number);
                _ = Task.Run(() => RunAsync(offer, abort), CancellationToken.None);
                continue;
            }
            await Task.Delay(interval, s_time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<Offer?> TryClaimAsync(CancellationToken ct)
    {
        try
        {
            var doorbell = await offers.Queues.ReadDoorbellAsync(OfferQueues.Members, ct);
            if (_emptyAt is var (content, at) && content == doorbell && s_time.GetElapsedTime(at) < s_listInterval)
                return null;
            var offer = await offers.ClaimAsync(OfferQueues.Members, _label, open => Task.FromResult(Accepts(open.Task)), CreateLease, ct);
            _emptyAt = offer is null ? (doorbell, s_time.GetTimestamp()) : null;
            return offer;
        }
        catch (Exception e)
        {
            logger.LogDebug("Cannot read the offers for members: {Error}", e.Message);
            return null;
        }
    }

    private bool Accepts(OfferedTask task) =>
        TaskPlacement.Satisfies([.. options.Labels, _label], task.Labels) && options.Local.TakesUp(task.Version);

    private OfferLease CreateLease() => new(OfferQueues.Members, "", options.Member, RunnerSecret.Create(), Expiry())
    {
        MaxFailures = options.Settings.MaxTaskCrashes,
    };

    private DateTimeOffset Expiry() => s_time.GetUtcNow() + options.Settings.FailoverTimeout;

    private async Task RunAsync(Offer offer, CancellationToken abort)
    {
        var (task, status) = (offer.Task, MemberTaskStatus.Interrupted);
        logger.LogTrace("Activity '{Name}' of '{Id}' started (task {TaskId}).", task.Activity, task.InstanceId, task.Number);
        using var running = CancellationTokenSource.CreateLinkedTokenSource(abort);
        var renewing = RenewAsync(offer, running);
        try
        {
            await client.NotifyAsync(task, new OfferUpdate(task.Id, OfferState.Taken), abort);
            status = await ExecuteAsync(offer, running.Token);
        }
        catch (Exception e)
        {
            logger.LogWarning("Activity '{Name}' of '{Id}' will be offered again: {Error}", task.Activity, task.InstanceId, e.Message);
        }
        finally
        {
            await running.CancelAsync();
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            journal.Finish(offer.Lease!.SecretHash, status);
        }
    }

    private async Task<MemberTaskStatus> ExecuteAsync(Offer offer, CancellationToken ct)
    {
        var task = offer.Task;
        string? result;
        try
        {
            result = await functions.RunActivityAsync(task.Activity, task.InstanceId, task.Input, ct);
        }
        catch (Exception) when (ct.IsCancellationRequested)
        {
            await ReturnAsync(offer, failure: null);
            return MemberTaskStatus.Interrupted;
        }
        catch (Exception e)
        {
            var backoff = TimeSpan.FromSeconds(1 << Math.Min(offer.Failures, MaxAttempts));
            await Task.Delay(backoff, s_time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ReturnAsync(offer, JobOrchestration.Truncate(new JobError(e.Message, task.Activity)));
            return MemberTaskStatus.Failed;
        }
        await client.SendAsync(task, new OfferUpdate(task.Id, OfferState.Ended, result), CancellationToken.None);
        await offers.DeleteAsync(offer, CancellationToken.None);
        return MemberTaskStatus.Completed;
    }

    private async Task ReturnAsync(Offer offer, JobError? failure)
    {
        while (await FindOwnAsync(offer, CancellationToken.None) is { } own)
        {
            if (await offers.TryReopenAsync(own, failure, MaxAttempts, CancellationToken.None) is { } update)
                await client.NotifyAsync(offer.Task, update, CancellationToken.None);
        }
    }

    // Cancels the task once another member has it. While storage is away, no other member can get it either.
    private async Task RenewAsync(Offer offer, CancellationTokenSource running)
    {
        using var timer = new PeriodicTimer(ClusterSettings.RenewInterval, s_time);
        while (await timer.WaitForNextTickAsync(running.Token))
        {
            try
            {
                if (await FindOwnAsync(offer, running.Token) is { } own)
                    await offers.TryUpdateAsync(own with { Lease = own.Lease! with { ExpiresAt = Expiry() } }, running.Token);
                else
                    await running.CancelAsync();
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                logger.LogDebug("Cannot renew the lease of an offer: {Error}", e.Message);
            }
        }
    }

    private async Task<Offer?> FindOwnAsync(Offer offer, CancellationToken ct) =>
        await offers.FindAsync(offer.Task.JobId, offer.Task.Id, ct) is { } stored && stored.Lease?.SecretHash == offer.Lease!.SecretHash
            ? stored
            : null;
}
