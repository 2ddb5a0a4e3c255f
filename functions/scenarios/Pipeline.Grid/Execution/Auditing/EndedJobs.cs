using System.Text;
using System.Text.Json;
using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Auditing;

/// <summary>Remembers which hosts have decided the rows of ended jobs, and flags the jobs and tables whose rows become doubtful.</summary>
/// <remarks>A job stores its record, then reads the hosts. A ban changes a host, then reads the records. So one sees the other.</remarks>
internal sealed class EndedJobs(IObjectStore store, GridShards shards, TableFlags tables, TimeProvider time) : IRowReviewer
{
    private const string Records = "deciders/";

    /// <summary>The output of an ended job, with the warning of the last review if that has found doubtful rows.</summary>
    public static async Task<JobOutput> WithWarningAsync(IObjectStore store, string jobId, JobOutput output, CancellationToken ct)
    {
        // The name of each file starts with the run.
        if (output.Files is not [var first, ..]) return output;
        var run = new JobRun(jobId, Path.GetFileName(first).Split('-')[0]);
        return await store.TryReadAllAsync(GridFiles.Container, WarningOf(run), ct) is { } warning
            ? output with { Warnings = [.. output.Warnings ?? [], Encoding.UTF8.GetString(warning)] } : output;
    }

    /// <summary>Records a job that is being closed.</summary>
    public async Task AddAsync(JobRun run, string? table, List<PartReport> parts, IReadOnlyList<string> distrusted, CancellationToken ct)
    {
        var units = parts.SelectMany(part => part.Provenances ?? []).Where(one => !one.IsWithdrawn);
        var record = new Record(run, table, time.GetUtcNow(), distrusted, units.CountBy(one => one.Hosts).ToDictionary());
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(record, StoredJson.Options));
        await store.WriteAsync(GridFiles.Container, Records + NameOf(run), json, WriteCondition.None, ct);

        // The job may also have replaced doubtful rows.
        if (record.Doubtful(await ReadHostsAsync(ct)).Count > 0 || (table is not null && await tables.IsFlaggedAsync(table, ct)))
            await ReviewAsync(ct);
    }

    public Task ReviewAsync(DeltaSnapshot table, CancellationToken ct) =>
        TableFlags.NamesHosts(table) ? ReviewAsync(ct) : Task.CompletedTask;

    /// <summary>Flags what rests on the hosts that are caught or banned now, and clears the other flags.</summary>
    public async Task ReviewAsync(CancellationToken ct)
    {
        // The jobs and tables may be those of any user.
        AccessContext.Leave();
        DataFlow.Leave();
        var hosts = await ReadHostsAsync(ct);
        while (true)
        {
            await FlagAsync(hosts, ct);
            // A review on older hosts may have written last.
            var latest = await ReadHostsAsync(ct);
            if (latest.Select(StandingOf).SequenceEqual(hosts.Select(StandingOf))) break;
            hosts = latest;
        }

        await shards.ExecuteAsync((t, _, _) => MarkReviewed(t, hosts), ct);

        static (string, bool, DateTimeOffset?) StandingOf(HostRow host) => (host.Key.HostId, host.Banned, host.CaughtAt);
    }

    private static string NameOf(JobRun run) => Fingerprint.Of([run.JobId, run.Run]);

    private static string WarningOf(JobRun run) => $"doubts/{NameOf(run)}";

    private static bool MarkReviewed(GridTransaction transaction, List<HostRow> hosts)
    {
        var reviewed = hosts.FindAll(host =>
            transaction.State.Hosts.Find(host.Key.HostId) is { AwaitsReview: true } now && now.CaughtAt == host.CaughtAt);
        if (reviewed.Count > 0) transaction.Emit(new HostsReviewed(reviewed.ConvertAll(host => host.Key.HostId)));
        return true;
    }

    // The hosts that are banned or were ever caught.
    private async Task<List<HostRow>> ReadHostsAsync(CancellationToken ct)
    {
        var found = await shards.ExecuteAsync((t, _, _) => t.State.Hosts.Rows.Where(h => h.Banned || h.CaughtAt is not null).ToList(), ct);
        return [.. found.SelectMany(hosts => hosts).OrderBy(host => host.Key.HostId, StringComparer.Ordinal)];
    }

    private async Task FlagAsync(List<HostRow> hosts, CancellationToken ct)
    {
        var flagged = await store.ListAsync(GridFiles.Container, "doubts/", ct).Select(file => file.Path).ToHashSetAsync(null, ct);
        var (byTable, isConcerned) = (new Dictionary<string, HashSet<string>>(), flagged.Count > 0);
        await foreach (var files in store.ListAsync(GridFiles.Container, Records, ct).Chunk(16))
        {
            var read = await Task.WhenAll(files.Select(file => store.ReadAllAsync(GridFiles.Container, file.Path, ct)));
            foreach (var record in read.Select(json => JsonSerializer.Deserialize<Record>(json, StoredJson.Options)!))
            {
                var doubtful = record.Doubtful(hosts);
                if (record.Table is { } table) byTable[table] = [.. byTable.GetValueOrDefault(table) ?? [], .. doubtful];
                if (doubtful.Count == 0) continue;
                isConcerned = true;
                await WarnAsync(record, doubtful, ct);
                flagged.Remove(WarningOf(record.Job));
            }
        }

        if (isConcerned) await tables.FlagAllAsync(byTable, ct);
        // Last, as a warning tells the next review that tables may be flagged.
        foreach (var outdated in flagged) await store.DeleteAsync(GridFiles.Container, outdated, ct);
    }

    private async Task WarnAsync(Record record, List<string> doubtful, CancellationToken ct)
    {
        var warning = $"{HealthIssue.WarningStart}wrong: {doubtful.Sum(hosts => record.Units[hosts]):N0} of {record.Units.Values.Sum():N0} "
            + "work units were decided only by hosts that have since been caught or banned. Submit the job again.";
        using var text = new MemoryStream(Encoding.UTF8.GetBytes(warning));
        await store.WriteAsync(GridFiles.Container, WarningOf(record.Job), text, WriteCondition.None, ct);
    }

    /// <summary>Who has decided the rows of an ended job.</summary>
    /// <param name="Job">The job and its run.</param>
    /// <param name="Table">Its output table; null for none.</param>
    /// <param name="EndedAt">When it was closed.</param>
    /// <param name="Distrusted">The hosts that were caught or banned while it ran.</param>
    /// <param name="Units">How many units each group of hosts has agreed on, by <see cref="Provenance.Hosts"/>.</param>
    private sealed record Record(
        JobRun Job, string? Table, DateTimeOffset EndedAt, IReadOnlyList<string> Distrusted, Dictionary<string, int> Units)
    {
        // An instance's clock may be behind that of the instance which has closed the job.
        private static readonly TimeSpan s_maxClockSkew = TimeSpan.FromSeconds(10);

        public List<string> Doubtful(List<HostRow> hosts)
        {
            var caught = hosts.Where(host => host.CaughtAt > EndedAt - s_maxClockSkew).Select(host => host.Key.HostId);
            var banned = hosts.Where(host => host.Banned).Select(host => host.Key.HostId);
            var doubts = new Doubts(banned.ToHashSet(), caught.Concat(Distrusted).ToHashSet());
            return [.. Units.Keys.Where(doubts.Concern)];
        }
    }
}
