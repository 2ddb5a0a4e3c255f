using System.Globalization;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// Decides on several instances whether an activity may start its program, as their task hub is first in, first out. One that may not
/// returns at once, and its orchestration asks again after a timer. A single process's task hub has decided already.
/// </summary>
internal sealed class ProgramAdmission(
    IObjectStore store, TaskPlacement placement, Topology topology, IConfiguration configuration, TimeProvider time,
    InstanceCapacity? member = null)
{
    /// <summary>The setting with the slots of an app that has scaled out fully.</summary>
    public const string Setting = "PipelineMaxSlots";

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
        if (await ReadQuotaAsync(ct) is not { } quota)
            return await RunHereAsync(request, isFirst: true, run, refusal => Task.FromResult(refused(refusal)));

        var claim = SlotClaim.For(request, task, time.GetUtcNow().UtcDateTime);
        var others = await ReadOthersAsync(claim, ct);
        if (!isPlaced && quota.Judge(claim, others) is { } early)
            return await RefuseAsync(early);
        try
        {
            // Of two that claim the last slot at once, at least one sees the other now.
            await WriteAsync(claim, ct);
            others = await ReadOthersAsync(claim, ct);
            if (!isPlaced && quota.Judge(claim, others) is { } late)
                return await RefuseAsync(late);
            var isFirst = isPlaced || !others.Exists(other => other.Share.Job == claim.Share.Job && !other.IsWaiting);
            return await RunHereAsync(request, isFirst, () => HoldAsync(claim, others, run), RefuseAsync);
        }
        finally
        {
            await DeleteAsync(claim.Path);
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
        var claim = SlotClaim.For(request, SlotClaim.Waiting, time.GetUtcNow().UtcDateTime);
        await WaitAsync(claim, await ReadOthersAsync(claim, ct), ct);
    }

    private async Task WaitAsync(SlotClaim claim, List<SlotClaim> others, CancellationToken ct)
    {
        await WriteAsync(claim, ct);
        await EndEarlierWaitsAsync(claim, others);
    }

    private Task EndEarlierWaitsAsync(SlotClaim claim, List<SlotClaim> others) => Task.WhenAll(
        others.Where(other => other.IsWaiting && other.Share.Job == claim.Share.Job && other != claim)
            .Select(old => DeleteAsync(old.Path)));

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
            await BestEffortAsync(WriteAsync(claim, CancellationToken.None));
        return await running;
    }

    private async Task<ProgramQuota?> ReadQuotaAsync(CancellationToken ct)
    {
        if (configuration[Setting] is not { Length: > 0 } text)
            return await placement.FindMembersAsync([], ct) is { } members ? ProgramQuota.For(members) : null;
        return int.TryParse(text, CultureInfo.InvariantCulture, out var slots) && slots > 0
            ? ProgramQuota.Within(slots)
            : throw new CommandException($"The setting {Setting} is '{text}'; it must be a positive integer.");
    }

    // The claim of an earlier delivery of the same task is left by an instance that has died.
    private async Task<List<SlotClaim>> ReadOthersAsync(SlotClaim own, CancellationToken ct)
    {
        var others = new List<SlotClaim>();
        await foreach (var blob in store.ListAsync(JobFiles.Container, SlotClaim.Prefix, ct).Where(blob => blob.Path != own.Path))
        {
            if (SlotClaim.Read(blob, time.GetUtcNow()) is { } claim && (claim.Share.Job != own.Share.Job || claim.Task != own.Task))
                others.Add(claim);
            else
                await DeleteAsync(blob.Path);
        }
        return others;
    }

    private Task<ObjectInfo> WriteAsync(SlotClaim claim, CancellationToken ct) =>
        store.WriteAsync(JobFiles.Container, claim.Path, new MemoryStream(), WriteCondition.None, ct);

    private Task DeleteAsync(string path) => BestEffortAsync(store.DeleteAsync(JobFiles.Container, path, CancellationToken.None));

    // A claim that stays expires, and one that is missing is renewed. Neither is worth a program's work.
    private static async Task BestEffortAsync(Task change) => await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
