using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Finds runners for the hosts of a gang. They must be free, and in one network of one pool.</summary>
internal sealed class RunnerGangs(PoolPlacement pools, RunnerPresence presence, WaitingGangs waiting, JobService jobs, TimeProvider time)
{
    private const int StartSeconds = 30;

    public async Task<GangPlaces> PlaceAsync(JobRun run, CommandSpec spec, CancellationToken ct)
    {
        var use = await jobs.FindUseAsync(run.JobId, ct);
        var (hosts, now) = (spec.Gang!.Hosts, time.GetUtcNow());
        var allowed = await pools.FindAsync(spec.Requires, await AccessContext.FindUserAsync(ct), [.. use?.Subjects ?? []], ct);
        foreach (var pool in allowed)
        {
            var free = (await presence.ListAsync(pool, ct)).Where(runner => now <= runner.DueAt).Select(runner => runner.State)
                .Where(runner => runner.Address is not null && runner.Fits(spec.Needs(), needsLinux: true));
            if (free.GroupBy(runner => runner.Network).FirstOrDefault(network => network.Count() >= hosts) is not { } found)
                continue;
            await waiting.RemoveAsync(run.JobId, ct);
            var chosen = found.OrderBy(runner => runner.Running).Take(hosts).ToList();
            return new GangPlaces([.. chosen.Select(runner => (string[])[.. spec.Requires, pool.LabelOf(runner.Name)])])
            {
                Address = chosen[0].Address,
                Addresses = [.. chosen.Select(runner => runner.Address!)],
                StartSeconds = StartSeconds + hosts,
            };
        }
        await waiting.NoteAsync(run.JobId, new WaitingGang(allowed.ConvertAll(pool => pool.Name), hosts, spec.Needs(), now), ct);
        return new GangPlaces([]);
    }
}
