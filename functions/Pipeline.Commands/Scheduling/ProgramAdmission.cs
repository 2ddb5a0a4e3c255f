using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>
/// Decides on several instances whether an activity may start its program, as their task hub is first in, first out. One that may not
/// returns at once, and its orchestration asks again after a timer. A single process's task hub has decided already.
/// </summary>
internal sealed class ProgramAdmission(SlotLedger ledger, Topology topology, TimeProvider time, InstanceCapacity? member = null)
{
    private readonly InstanceCapacity _instance = member ?? new InstanceCapacity(Resources.OfMachine);

    /// <param name="request">Null for a job of an earlier version, whose orchestration cannot wait.</param>
    /// <param name="task">Names the task within its job, without a dot.</param>
    /// <param name="isPlaced">Whether a slot was found for it before, as for a gang of several hosts.</param>
    /// <param name="run">Runs the program.</param>
    /// <param name="refused">Makes the result of a task that must wait.</param>
    /// <param name="ct">Cancels the decision.</param>
    public async Task<T> RunAsync<T>(
        SlotRequest? request, string task, bool isPlaced, Func<Task<T>> run, Func<SlotRefusal, T> refused, CancellationToken ct)
    {
        if (request is null || topology.IsSingleProcess)
            return await run();
        if (await ReadPoolAsync(ct) is not { } pool)
            return await RunHereAsync(request, isFirst: true, run, refusal => Task.FromResult(refused(refusal)));

        var claim = request.ToClaim(task, time.GetUtcNow().UtcDateTime);
        var others = await ReadOthersAsync(claim, ct);
        if (!isPlaced && new SlotUsage(pool, others).JudgeProgram(claim) is { } early)
            return await RefuseAsync(new SlotRefusal(early));
        try
        {
            // Of two that claim the last slot at once, at least one sees the other now.
            await ledger.WriteAsync(claim, ct);
            others = await ReadOthersAsync(claim, ct);
            if (!isPlaced && new SlotUsage(pool, others).JudgeProgram(claim) is { } late)
                return await RefuseAsync(new SlotRefusal(late));
            var isFirst = isPlaced || !others.Exists(other => other.Share.Job == claim.Share.Job && !other.IsWaiting);
            return await RunHereAsync(request, isFirst, () => HoldAsync(claim, others, run), RefuseAsync);
        }
        finally
        {
            await DeleteAsync([claim]);
        }

        async Task<T> RefuseAsync(SlotRefusal refusal)
        {
            await WaitAsync(claim with { Task = SlotClaim.Waiting }, others, ct);
            return refused(refusal);
        }
    }

    /// <summary>Records that a job waits, so that jobs with a larger share leave it their next slots.</summary>
    public async Task WaitAsync(SlotRequest request, CancellationToken ct)
    {
        var claim = request.ToClaim(SlotClaim.Waiting, time.GetUtcNow().UtcDateTime);
        await WaitAsync(claim, await ReadOthersAsync(claim, ct), ct);
    }

    private async Task WaitAsync(SlotClaim claim, List<SlotClaim> others, CancellationToken ct)
    {
        await ledger.WriteAsync(claim, ct);
        await EndEarlierWaitsAsync(claim, others);
    }

    private Task EndEarlierWaitsAsync(SlotClaim claim, List<SlotClaim> others) => DeleteAsync(
        others.Where(other => other.IsWaiting && other.Share.Job == claim.Share.Job && other != claim));

    private async Task<T> RunHereAsync<T>(SlotRequest request, bool isFirst, Func<Task<T>> run, Func<SlotRefusal, Task<T>> refuse)
    {
        var needs = request.Needs;
        if (!_instance.TryReserve(needs, isFirst))
            return await refuse(new SlotRefusal(needs == default ? "waiting for a slot" : $"waiting for {needs}", IsLocal: true));
        try
        {
            return await run();
        }
        finally
        {
            _instance.Release(needs);
        }
    }

    private async Task<T> HoldAsync<T>(SlotClaim claim, List<SlotClaim> others, Func<Task<T>> run)
    {
        await EndEarlierWaitsAsync(claim, others);
        using var timer = new PeriodicTimer(SlotClaim.RenewInterval, time);
        var running = run();
        while (await Task.WhenAny(running, timer.WaitForNextTickAsync().AsTask()) != running)
            await BestEffortAsync(ledger.WriteAsync(claim, CancellationToken.None));
        return await running;
    }

    private async Task<SlotPool?> ReadPoolAsync(CancellationToken ct)
    {
        try
        {
            return await ledger.ReadPoolAsync(ct);
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }

    // The claim of an earlier delivery of the same task is left by an instance that has died.
    private async Task<List<SlotClaim>> ReadOthersAsync(SlotClaim own, CancellationToken ct)
    {
        var isOwn = (await ledger.ReadAsync(ct)).ToLookup(claim => claim.Share.Job == own.Share.Job && claim.Task == own.Task);
        await DeleteAsync(isOwn[true].Where(claim => claim != own));
        return [.. isOwn[false]];
    }

    private Task DeleteAsync(IEnumerable<SlotClaim> claims) => BestEffortAsync(ledger.DeleteAsync(claims));

    // A claim that stays expires, and one that is missing is renewed. Neither is worth a program's work.
    private static async Task BestEffortAsync(Task change) => await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
