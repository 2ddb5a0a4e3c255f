using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Caching.Memory;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>The lineage in the specs of schedules, of recent jobs, and of the job that last wrote each node.</summary>
internal sealed class JobLineage(JobService jobs, ScheduleService schedules, IObjectStore store, DurableTaskClient client)
{
    private const int RecentJobs = 200;
    private const int ParallelReads = 8;
    private const int MaxCachedUses = 20_000;

    // For each app in this process, what its recent jobs read and write. A job's spec does not change.
    private static readonly ConditionalWeakTable<JobService, MemoryCache> s_uses = [];

    public async Task AddToAsync(LineageGraph graph, CancellationToken ct)
    {
        var recent = (await jobs.ListAsync(client, null, null, RecentJobs, null, ct)).Jobs;
        var writers = graph.Nodes.Where(node => node.JobId is not null).ToList();
        var ids = recent.Select(job => job.Id).Union(writers.Select(node => node.JobId!)).ToList();
        var (uses, listed) = (new List<DataUse>[ids.Count], recent.ToDictionary(job => job.Id));
        await Parallel.ForAsync(
            0, ids.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct },
            async (i, token) =>
                uses[i] = await (listed.TryGetValue(ids[i], out var job) ? CachedUsesAsync(job, token) : UsesAsync(ids[i], token)));
        var usesOf = ids.Zip(uses).ToDictionary();

        foreach (var node in writers)
        {
            var use = usesOf[node.JobId!].Find(use => use.Outputs.Contains(node.Id));
            if (use is null) graph[node.Id] = graph[node.Id] with { JobId = null };
            else Connect(graph, use, node.Id);
        }

        var seen = new HashSet<string>();
        foreach (var job in recent.Where(IsRun))
        {
            // A DROP that was refused has left its table as it was.
            var writes = usesOf[job.Id]
                .FindAll(use => job.Status != JobStatus.Failed || use.Action?.StartsWith("DROP", StringComparison.Ordinal) != true);
            foreach (var (use, id) in Outputs(writes).Where(output => seen.Add(output.Id))) AddRun(graph, use, id, job);
            AddExports(graph, writes, job);
        }

        var scheduled = new List<(ScheduleView Schedule, List<DataUse> Uses)>();
        foreach (var schedule in (await schedules.ListAsync(client, ct)).Schedules)
            scheduled.Add((schedule, await UsesAsync(schedule, ct)));
        var files = await ListRecurringFilesAsync(scheduled.SelectMany(one => one.Uses), ct);
        await AddOlderExportsAsync(graph, files, seen, ct);
        foreach (var (schedule, scheduledUses) in scheduled) AddSchedule(graph, schedule, scheduledUses);
        foreach (var id in files.Select(LineageGraph.IdOutside).Intersect(graph.Ids).ToList())
            graph[id] = graph[id] with { File = graph[id].File! with { IsRecurring = true } };
    }

    // The steps of a workflow are listed as jobs of their own.
    private static bool IsRun(JobView job) => job.Kind != WorkflowSpec.Kind && job.Status != JobStatus.Canceled;

    // Jobs come newest first.
    private static void AddExports(LineageGraph graph, List<DataUse> uses, JobView job)
    {
        if (job.Status != JobStatus.Completed) return;
        foreach (var (_, id) in Outputs(uses).Where(output => graph[output.Id] is { File: not null, ExportedBy: null }))
            graph[id] = graph[id] with { ExportedBy = job.Id, UpdatedAt = job.UpdatedAt };
    }

    private async Task<List<string>> ListRecurringFilesAsync(IEnumerable<DataUse> scheduled, CancellationToken ct)
    {
        var subscribed = (await new SubscriptionStore(jobs, store).ListAsync(ct)).SelectMany(one => one.LeavesBy);
        return [.. scheduled.SelectMany(use => use.LeavesBy).Union(subscribed).Where(way => WrittenExport.PathIn(way) is not null)];
    }

    // Only for files: tables have their own record of their last write.
    private async Task AddOlderExportsAsync(LineageGraph graph, List<string> files, HashSet<string> seen, CancellationToken ct)
    {
        var older = files.FindAll(file => graph[LineageGraph.IdOutside(file)].ExportedBy is null);
        foreach (var (job, use) in (await Concurrent.SelectAsync(older, file => FindLastExportAsync(file, ct), ct)).SelectMany(one => one))
        {
            foreach (var id in LineageGraph.OutputsOf(use).Where(seen.Add)) AddRun(graph, use, id, job);
            AddExports(graph, [use], job);
        }
    }

    // None if the job has expired, or the user may not see the job. Another job may have taken the id of a deleted one.
    private async Task<IEnumerable<(JobView Job, DataUse Use)>> FindLastExportAsync(string file, CancellationToken ct)
    {
        if (await LastExport.FindAsync(store, file, ct) is not { JobId: var id } || JobId.Fault(id) is not null) return [];
        var job = await jobs.Access.AllowsAsync(DataUse.Result(id), ct) ? await jobs.FindAsync(client, id, ct) : null;
        return job is null || !IsRun(job) ? [] : (await UsesAsync(id, ct)).Where(use => use.LeavesBy.Contains(file)).Select(use => (job, use));
    }

    private static IEnumerable<(DataUse Use, string Id)> Outputs(List<DataUse> uses) =>
        uses.SelectMany(use => LineageGraph.OutputsOf(use).Select(id => (use, id)));

    // A view names its own inputs.
    private static void Connect(LineageGraph graph, DataUse use, string id) =>
        graph.Connect(graph[id].Kind.EndsWith("view", StringComparison.Ordinal) ? [] : use.Inputs, id);

    // The latest job that writes a node counts, unless the node has changed or was dropped since.
    private static void AddRun(LineageGraph graph, DataUse use, string id, JobView job)
    {
        var node = graph[id];
        if (node.UpdatedAt > job.UpdatedAt || (node.State == LineageState.Missing && job.Status == JobStatus.Completed)) return;
        if (job.Status == JobStatus.Completed) graph.RanAt[id] = job.CreatedAt;
        graph[id] = job.Status switch
        {
            // An import that fails leaves its table as it was, and the table's health has the files that it has rejected.
            JobStatus.Failed when job.Kind == Uploads.ImportJobKind.Name && node.State == LineageState.Fresh =>
                node with { JobId = job.Id },
            JobStatus.Failed => node with { State = LineageState.Failed, Detail = job.Error?.Message, JobId = job.Id },
            JobStatus.Completed when node.Kind == "external" => node with { UpdatedAt = job.UpdatedAt, JobId = job.Id },
            JobStatus.Completed => node with { JobId = job.Id },
            _ => node with { State = LineageState.Running, Detail = null, JobId = job.Id },
        };
        Connect(graph, use, id);
    }

    private static void AddSchedule(LineageGraph graph, ScheduleView schedule, List<DataUse> uses)
    {
        foreach (var (use, id) in Outputs(uses))
        {
            Connect(graph, use, id);
            graph[id] = graph[id] with { Schedules = [.. (graph[id].Schedules ?? []).Union([schedule.Name])] };
            // A run that was rejected has no job. One that failed may be older than the recent ones, and so not be the node's job.
            if (schedule.Last is { Error: { } error } last && !(graph[id].UpdatedAt > last.Time) && graph[id].State != LineageState.Running
                && (last.JobId is null || graph[id].JobId is null || graph[id].JobId == graph[id].ExportedBy))
                graph[id] = graph[id] with { State = LineageState.Failed, Detail = error, JobId = last.JobId };
        }
    }

    // Only for jobs that the user may see. A path outside the app is not cached: it may name a person, whom an erasure removes.
    private async Task<List<DataUse>> CachedUsesAsync(JobView job, CancellationToken ct)
    {
        var cache = s_uses.GetValue(jobs, _ => new MemoryCache(new MemoryCacheOptions { SizeLimit = MaxCachedUses }));
        if (cache.Get<List<DataUse>>((job.Id, job.CreatedAt)) is { } cached) return cached;
        var uses = await UsesAsync(job.Id, ct);
        if (uses.Count > 0 && uses.TrueForAll(use => use.LeavesBy.Count == 0 && !use.InputDatasets.Any(ConnectedName.Is)))
        {
            uses = uses.ConvertAll(use => new DataUse("", use.Inputs, use.Outputs) { Action = use.Action?.Split(' ')[0] });
            cache.Set((job.Id, job.CreatedAt), uses, new MemoryCacheEntryOptions { Size = uses.Count });
        }
        return uses;
    }

    private Task<List<DataUse>> UsesAsync(ScheduleView schedule, CancellationToken ct) => UsesAsync(async () =>
    {
        var json = JsonSerializer.SerializeToUtf8Bytes((await schedules.GetAsync(client, schedule.Name, ct)).Spec);
        return (await jobs.ExpandAsync(jobs.Read(json), ct, isStep: true)).Spec;
    });

    private Task<List<DataUse>> UsesAsync(string jobId, CancellationToken ct) =>
        UsesAsync(async () => jobs.Read(await jobs.GetSpecAsync(jobId, ct)).Spec);

    // A spec that was deleted, is no longer valid, or may not be read here, tells nothing.
    private async Task<List<DataUse>> UsesAsync(Func<Task<JobSpec>> read)
    {
        try
        {
            var spec = await read();
            return spec.Kind == WorkflowSpec.Kind ? [.. UsesOf(WorkflowGraph.Of(spec, jobs))] : [jobs.KindOf(spec).Use(spec, "")];
        }
        catch (Exception e) when (e is SpecException or NotFoundException or StorageException { IsUnavailable: false })
        {
            return [];
        }

        static IEnumerable<DataUse> UsesOf(WorkflowGraph graph)
        {
            Nesting.EnsureStack();
            return graph.Jobs.SelectMany(step => step.Nested is { } nested ? UsesOf(nested) : [step.Use]);
        }
    }
}
