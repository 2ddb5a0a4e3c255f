using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Responds to the polls of runners.</summary>
internal sealed class RunnerDispatcher(
    PoolStore pools, PoolRules rules, OfferStore offers, OfferLog log, RunnerPresence presence, RunnerPacing pacing, TimeProvider time)
{
    public async Task<PollResponse> PollAsync(DurableTaskClient client, RunnerPool pool, RunnerState runner, CancellationToken ct)
    {
        var last = await presence.FindAsync(pool, runner.Name, ct);
        if (runner.Phase == RunnerPhase.Leaving)
        {
            if (last?.State.Generation == runner.Generation)
                await presence.RemoveAsync(pool.LabelOf(runner.Name), ct);
            return new PollResponse(pool.Name, null, pacing.RetryAfterSeconds, null, runner.Generation);
        }
        runner = runner with { Generation = Admit(runner, last) };
        if (runner.Phase == RunnerPhase.Starting)
            await presence.DeleteOldAsync(pool.Name, ct);
        var doorbell = await pacing.FindDoorbellAsync(pool, ct);
        var task = runner.Running < runner.Slots ? await ClaimAsync(client, pool, runner, ct) : null;
        await presence.NoteAsync(pool, runner with { Running = runner.Running + (task is null ? 0 : 1) }, pacing.PresenceTimeout, ct);
        return new PollResponse(pool.Name, task, pacing.RetryAfterSeconds, doorbell, runner.Generation);
    }

    // A new runner takes over its name, as the one before may have been killed. If that one polls again, the new one has to leave.
    private long Admit(RunnerState runner, PresentRunner? last)
    {
        var now = time.GetUtcNow();
        if (runner.Generation == 0)
            return Math.Max(now.ToUnixTimeMilliseconds(), (last?.State.Generation ?? 0) + 1);
        return last is not null && last.State.Generation < runner.Generation && now <= last.DueAt
            ? throw new ConflictException($"The pool has a running runner '{runner.Name}' already. Start this one with another --name.")
            : runner.Generation;
    }

    private async Task<LeasedTask?> ClaimAsync(DurableTaskClient client, RunnerPool pool, RunnerState runner, CancellationToken ct)
    {
        var (secret, label) = (RunnerSecret.Create(), pool.LabelOf(runner.Name));
        if (await offers.ClaimAsync(pool.Name, label, AcceptsAsync, CreateLease, ct) is not { Task: var task } offer)
            return null;
        DataFlow.EnterJob(task.JobId);
        await pools.NoteUseAsync(pool, ct);
        await rules.RecordAsync(offer, $"leased to {offer.Lease} in {pool.Region ?? "an undeclared region"}", deniedBy: null, ct);
        await log.WriteAsync(offer, $"Started on {offer.Lease}.");
        await client.NotifyAsync(task, new OfferUpdate(task.Id, OfferState.Taken), ct);
        return new LeasedTask(
            TaskLeases.TokenOf(task, secret), task.JobId, task.Activity, task.Input, task.Cpus, task.Memory, pool.LeaseSeconds);

        OfferLease CreateLease() =>
            new(pool.Name, pool.TokenHash, runner.Name, RunnerSecret.HashOf(secret), time.GetUtcNow().AddSeconds(pool.LeaseSeconds));

        // The pool may have changed since the offer was made.
        async Task<bool> AcceptsAsync(Offer open) => runner.Fits(open.Task.Needs, open.Task.NeedsLinux)
            && TaskPlacement.Satisfies([.. pool.Labels, label], open.Task.Labels)
            && await rules.FindDenialAsync(pool, open.Owner, open.Subjects, ct) is null;
    }
}
