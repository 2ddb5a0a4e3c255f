using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Prepares an attempt of a gang: ends the one before, chooses the checkpoint, and finds members with a free slot.</summary>
internal sealed class GangPlacer(
    IObjectStore store, JobPlans plans, TaskPlacement placement, ProgramAdmission admission, RunnerGangs runners)
{
    public async Task<GangPlaces> PlaceAsync(GangTask task, CancellationToken ct)
    {
        var plan = await plans.ReadAsync<CommandPlan>(task.Run, ct);
        var checkpoint = task.Attempt > 0 ? await new GangAttempt(store, task.Run, task.Attempt - 1).EndAsync(ct) : null;
        await store.TryAddAsync(new GangAttempt(store, task.Run, task.Attempt).Start, checkpoint ?? new Checkpoint(plan.KeyOf(0), []), ct);
        var hosts = plan.Spec.Gang!.Hosts;
        if (hosts == 1)
            return new GangPlaces([plan.Spec.Requires]);
        if (plan.IsOnPool)
            return await runners.PlaceAsync(task.Run, plan.Spec, ct);

        var members = (await placement.FindMembersAsync(plan.Spec.Requires, ct) ?? []).Where(one => plan.Spec.TasksOn(one) > 0).ToList();
        // This job's own tasks are about to end.
        var free = members
            .Select(member => (Member: member, Slots: member.Slots - member.Tasks.Count(other => other.Job != task.Run.JobId)))
            .Where(member => member.Slots > 0).OrderByDescending(member => member.Slots).Select(member => member.Member).ToList();
        if (free.Count < hosts)
        {
            // Other jobs need not make room while members are missing.
            if (members.Count >= hosts && task.Slot is { } request)
                await admission.WaitAsync(request, ct);
            return new GangPlaces([]);
        }
        return new GangPlaces([.. free.Take(hosts).Select(m => new[] { TaskPlacement.LabelOf(m.Name) })])
        {
            Address = new Uri(free[0].Url).IdnHost,
            Addresses = [.. free.Take(hosts).Select(member => new Uri(member.Url).IdnHost)],
            StartSeconds = 30 + (5 * (await placement.FindMembersAsync([], ct))!.Count),
        };
    }
}
