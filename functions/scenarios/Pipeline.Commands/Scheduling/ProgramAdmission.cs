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
    /// <param name="task">Names the task within its job.</param>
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
        var verdict = await ledger.ClaimProgramAsync(pool, claim, isPlaced, ct);
        if (verdict.Refusal is { } note)
            return await RefuseAsync(new SlotRefusal(note));
        try
        {
            var isFirst = isPlaced || !verdict.Others.Exists(other => other.Share.Job == claim.Share.Job && !other.IsWaiting);
            return await RunHereAsync(request, isFirst, () => HoldAsync(claim, verdict, run), RefuseAsync);
        }
        finally
        {
            await BestEffortAsync(verdict.Table.RemoveAsync(claim.IsOfSameTask, CancellationToken.None));
        }

        async Task<T> RefuseAsync(SlotRefusal refusal)
        {
            await WaitAsync(request, ct);
            return refused(refusal);
        }
    }

    /// <summary>Records that a job waits, so that jobs with a larger share leave it their next slots.</summary>
    public Task WaitAsync(SlotRequest request, CancellationToken ct) =>
        ledger.Jobs.PutAsync(request.ToClaim(SlotClaim.Waiting, time.GetUtcNow().UtcDateTime), ct);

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

    private async Task<T> HoldAsync<T>(SlotClaim claim, ProgramVerdict verdict, Func<Task<T>> run)
    {
        if (verdict.Others.Find(other => other.IsWaiting && other.Share.Job == claim.Share.Job) is { } ended)
            await BestEffortAsync(ledger.Jobs.RemoveAsync(other => other == ended, CancellationToken.None));
        using var timer = new PeriodicTimer(SlotClaim.RenewInterval, time);
        var running = run();
        while (await Task.WhenAny(running, timer.WaitForNextTickAsync().AsTask()) != running)
            await BestEffortAsync(verdict.Table.PutAsync(claim, CancellationToken.None));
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

    // A claim that stays expires, and one that is missing is renewed. Neither is worth a program's work.
    private static async Task BestEffortAsync(Task change) => await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
