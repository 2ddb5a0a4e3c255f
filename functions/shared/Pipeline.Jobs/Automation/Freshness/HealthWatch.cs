using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Keeps the <see cref="HealthAlarms"/> and subscribed workbooks up to date. It runs every minute.</summary>
internal sealed class HealthWatch(
    JobService jobs, FreshnessMonitor freshness, IObjectStore store, DatasetCatalog datasets, JobReceipts receipts, TimeProvider time)
{
    // Listings are the main cost of an idle app.
    private const int MinutesIfIdle = 5;

    public async Task RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var stored = await HealthAlarms.ReadAsync(store, ct);
        var isIdle = stored is { Subscribed: [], WithTargets: [] } && store.Innermost() is not DirectoryObjectStore;
        if (!isIdle || time.GetUtcNow().Minute % MinutesIfIdle == 0) await UpdateAsync(client, stored, ct);
    }

    public async Task UpdateAsync(DurableTaskClient client, HealthAlarms stored, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var all = await new SubscriptionStore(jobs, store).ListAsync(ct);
        var targets = (await freshness.ReadAsync(ct)).OrderBy(target => target.Key, StringComparer.Ordinal).ToList();
        var failures = await Concurrent.SelectAsync(all, one => FindFailureAsync(client, one, all, ct), ct);
        var loads = await ListLoadsAsync(ct);
        var failedLoads = await Concurrent.SelectAsync(loads, one => FindFailureAsync(client, one, ct), ct);
        var alarms = new HealthAlarms
        {
            Subscribed = [.. all.SelectMany(one => one.Reads.Concat(one.Writes)).Union(loads.Select(one => one.Table!.Name))],
            WithTargets = targets.ConvertAll(target => target.Key),
            MissedTargets =
            [
                .. from target in targets
                   where target.Value.Alarm is not null
                   select new HealthAlarm(target.Key, now, $"'{target.Key}' is stale. {target.Value.Alarm}"),
            ],
            FailedSubscriptions = [.. failures.SelectMany(some => some)],
            FailedLoads = [.. failedLoads.OfType<HealthAlarm>()],
        };
        await alarms.ReplaceAsync(store, stored, ct);
        var renewal = new WorkbookRenewal(jobs, datasets, receipts);
        await Task.WhenAll(all.Where(WorkbookRenewal.AppliesTo).Select(one => renewal.RunAsync(client, one, all, ct)));
    }

    private async Task<List<StoredSchedule>> ListLoadsAsync(CancellationToken ct)
    {
        var schedules = new ScheduleStore(store);
        var names = await schedules.NamesAsync(ct).Where(TableSchedules.MayLoad).ToListAsync(ct);
        return [.. (await Concurrent.SelectAsync(names, TryFindAsync, ct)).OfType<StoredSchedule>().Where(one => one.Table is not null)];

        async Task<StoredSchedule?> TryFindAsync(string name)
        {
            try
            {
                return (await schedules.FindAsync(name, ct))?.Schedule;
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                return null; // The list of schedules reports it.
            }
        }
    }

    // While a run is under way, the one before it counts.
    private async Task<HealthAlarm?> FindFailureAsync(DurableTaskClient client, StoredSchedule load, CancellationToken ct)
    {
        foreach (var run in load.Runs())
        {
            var job = run.JobId is { } id ? await jobs.FindAsync(client, id, ct) : null;
            var status = job?.Status ?? run.Status;
            if (status is JobStatus.Pending or JobStatus.Running or JobStatus.Suspended) continue;
            var detail = $"the scheduled load of '{load.Table!.Name}' has failed. 'pipeline schedules' shows why.";
            return status == JobStatus.Failed ? new HealthAlarm(load.Table.Name, job?.UpdatedAt ?? run.Time, detail) : null;
        }

        return null;
    }

    // The subscription's name and its error may tell of tables that the readers of its outputs must not see.
    private async Task<IEnumerable<HealthAlarm>> FindFailureAsync(
        DurableTaskClient client, Subscription subscription, List<Subscription> all, CancellationToken ct)
    {
        var view = await new SubscriptionStore(jobs, store).ViewAsync(subscription, all, ct);
        var job = view.LastJobId is { } id ? await jobs.FindAsync(client, id, ct) : null;
        var failedAt = job?.Status is JobStatus.Failed or JobStatus.Canceled ? job.UpdatedAt : (DateTimeOffset?)null;
        if (view.Error is not null) failedAt = time.GetUtcNow();
        return failedAt is not { } at ? [] : subscription.Writes.Select(table =>
            new HealthAlarm(table, at, $"the subscription that writes '{table}' has failed. 'pipeline subscriptions' shows its last job."));
    }
}
