using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A lease that is valid now.</summary>
/// <param name="Offer">The offer that has it.</param>
/// <param name="Pool">The pool of its runner.</param>
internal sealed record ValidLease(Offer Offer, RunnerPool Pool)
{
    public OfferedTask Task => Offer.Task;
}

/// <summary>Checks the tokens of tasks, and renews and ends their leases.</summary>
internal sealed class TaskLeases(
    IObjectStore store, PoolStore pools, PoolRules rules, OfferStore offers, OfferLog log, RunnerTaskKinds kinds, TimeProvider time)
{
    private const string TokenPrefix = "task";
    private const int MaxAdviceLength = 1_000;
    private const int MaxNameLength = 100;

    // The time for a cancelled task to store its files.
    private static readonly TimeSpan s_afterCancellation = TimeSpan.FromMinutes(30);

    public static string TokenOf(OfferedTask task, string secret) => $"{TokenPrefix}_{secret}_{task.Id}_{task.JobId}";

    /// <summary>The lease of a token; null if the token is unknown, or its lease or its pool has ended.</summary>
    public async Task<ValidLease?> FindAsync(string token, CancellationToken ct)
    {
        if (token.Split('_', 4) is not [TokenPrefix, var secret, var id, var jobId]
            || !RunnerFiles.IsName(id) || !ObjectName.IsSegment(jobId))
            return null;
        if (await offers.FindAsync(jobId, id, ct) is not { Lease: { } lease } offer || !RunnerSecret.Matches(secret, lease.SecretHash)
            || offers.HasExpired(lease))
            return null;
        var pool = (await pools.ListAsync(ct)).FirstOrDefault(one => one.Name == lease.Pool && one.TokenHash == lease.PoolHash);
        return pool is null ? null : new ValidLease(offer, pool);
    }

    /// <exception cref="DataPolicyException">The pool may no longer work for the job's owner, or on the job's data.</exception>
    public async Task EnsureAllowedAsync(ValidLease lease, CancellationToken ct)
    {
        if (await rules.FindDenialAsync(lease.Pool, lease.Offer.Owner, lease.Offer.Subjects, ct) is { } denial)
            throw denial;
    }

    /// <returns>Null if the offer has changed meanwhile.</returns>
    public async Task<LeaseRenewal?> TryRenewAsync(ValidLease lease, CancellationToken ct)
    {
        var (offer, now) = (lease.Offer, time.GetUtcNow());
        var cancellation = await store.FindAsync(JobFiles.Container, JobFiles.Cancelled(offer.Task.JobId), ct);
        if (now - cancellation?.LastModified > s_afterCancellation)
            return new LeaseRenewal((int)(offer.Lease!.ExpiresAt - now).TotalSeconds, IsCancelled: true);
        var renewed = offer with { Lease = offer.Lease! with { ExpiresAt = now.AddSeconds(lease.Pool.LeaseSeconds) } };
        var isRenewed = await offers.TryUpdateAsync(renewed, ct) is not null;
        return isRenewed ? new LeaseRenewal(lease.Pool.LeaseSeconds, cancellation is not null) : null;
    }

    /// <returns>False if the offer has changed meanwhile.</returns>
    /// <exception cref="SpecException">The end lacks a valid result or error.</exception>
    public async Task<bool> TryEndAsync(DurableTaskClient client, ValidLease lease, TaskEnd end, CancellationToken ct)
    {
        var (offer, task) = (lease.Offer, lease.Task);
        if (end.Outcome is TaskOutcome.Completed or TaskOutcome.Failed)
        {
            var ended = end.Outcome == TaskOutcome.Completed
                ? new OfferUpdate(task.Id, OfferState.Ended, Sanitize(task, end.Result))
                : new OfferUpdate(task.Id, OfferState.Ended, Error: await SanitizeAsync(offer, end.Error, ct));
            // In this order: if the deletion fails, the task runs again, and the orchestration ignores its second result.
            await client.SendAsync(task, ended, ct);
            await offers.DeleteAsync(offer, ct);
            return true;
        }
        var failure = end.Outcome == TaskOutcome.Crashed ? await SanitizeAsync(offer, end.Error, ct) : null;
        if (failure is null)
            await log.WriteAsync(offer, $"Returned by {offer.Lease}.");
        if (await offers.TryReopenAsync(offer, failure, Offer.MaxFailures, ct) is not { } update)
            return false;
        await client.NotifyAsync(task, update, ct);
        return true;
    }

    /// <summary>Offers the tasks again that were leased with a token that a pool no longer has. That is no failure of theirs.</summary>
    /// <param name="client">Tells their orchestrations.</param>
    /// <param name="pool">The pool.</param>
    /// <param name="tokenHash">The hash of the pool's token now; null if the pool was removed.</param>
    /// <param name="ct">Cancels the change.</param>
    public async Task RevokeAsync(DurableTaskClient client, string pool, string? tokenHash, CancellationToken ct)
    {
        var reason = tokenHash is null ? "the pool was removed" : "the pool has a new token";
        var taken = (await offers.Queues.ListAsync(pool, ct)).Where(entry => entry.IsTaken);
        await Parallel.ForEachAsync(taken, new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = ct }, RevokeOneAsync);

        async ValueTask RevokeOneAsync(QueueEntry entry, CancellationToken token)
        {
            while (await offers.FindAsync(entry.JobId, entry.Id, token) is { Lease: { } lease } offer
                && lease.Pool == pool && lease.PoolHash != tokenHash)
            {
                if (await offers.TryReopenAsync(offer, null, Offer.MaxFailures, token) is not { } update)
                    continue;
                DataFlow.EnterJob(entry.JobId);
                await log.WriteAsync(offer, $"The lease of {lease} has ended: {reason}.");
                await client.NotifyAsync(offer.Task, update, token);
            }
        }
    }

    private static SpecException Invalid() => new("", "The task's result or error is not valid.", ProblemTypes.InvalidRequest);

    private static string? Cut(string? text, int length) => text?.Length > length ? text[..length] : text;

    private string Sanitize(OfferedTask task, string? result) =>
        kinds.Of(task.Activity).Sanitize(task.Input, result ?? "") ?? throw Invalid();

    // An error may quote data, and goes to the task hub, which follows no data policy.
    private async Task<JobError> SanitizeAsync(Offer offer, JobError? reported, CancellationToken ct)
    {
        var task = offer.Task;
        if (reported?.Message is null)
            throw Invalid();
        if (reported.IsCancellation && await JobCancellation.IsMarkedAsync(store, task.JobId, ct))
            return JobError.Cancellation();
        await log.WriteAsync(offer, $"Failed on {offer.Lease}. {reported.Message}");
        if (IGuardedStore.Of(store) is { } guard)
            await guard.EnsureReadableAsync(JobFiles.Container, JobFiles.Spec(task.JobId), ct);
        var name = kinds.Of(task.Activity).NameOf(task.Input);
        var error = new JobError(reported.Message, name, Advice: Cut(reported.Advice, MaxAdviceLength))
        {
            Code = Cut(reported.Code, MaxNameLength),
        };
        var failure = new InvalidOperationException(error.Message);
        return (await ConfidentialErrors.DescribeAsync(store, task.JobId, failure, name, (_, _) => error))!;
    }
}
