using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>The lineage in the specs of schedules, of recent jobs, and of the job that last wrote each node.</summary>
internal sealed class JobLineage(JobService jobs, ScheduleService schedules, IObjectStore store, DurableTaskClient client)
{
    private const int RecentJobs = 200;
    private const int ParallelReads = 8;

    private readonly SpecUses _specs = new(jobs);
    private readonly SubscriptionStore _subscriptions = new(jobs, store);

    public async Task AddToAsync(LineageGraph graph, IReadOnlyList<ScheduleView> visibleSchedules, CancellationToken ct)
    {
        var recent = (await jobs.ListAsync(client, null, null, RecentJobs, null, ct)).Jobs;
        var writers = graph.Nodes.Where(node => node.JobId is not null).ToList();
        var ids = recent.Select(job => job.Id).Union(writers.Select(node => node.JobId!)).ToList();
        var (uses, listed) = (new List<DataUse>[ids.Count], recent.ToDictionary(job => job.Id));
        await Parallel.ForAsync(
            0, ids.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct },
            async (i, token) => uses[i] =
                await (listed.TryGetValue(ids[i], out var job) ? _specs.OfListedJobAsync(job, token) : _specs.OfJobAsync(ids[i], token)));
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
            var writes = usesOf[job.Id].FindAll(use => job.Status != JobStatus.Failed || !IsDrop(use));
            foreach (var (use, id) in Outputs(writes).Where(output => seen.Add(output.Id))) AddRun(graph, use, id, job);
            AddExports(graph, writes, job);
        }

        await AddStandingSpecsAsync(graph, visibleSchedules, listed, seen, ct);
    }

    private async Task AddStandingSpecsAsync(
        LineageGraph graph, IReadOnlyList<ScheduleView> visibleSchedules, Dictionary<string, JobView> recent, HashSet<string> seen,
        CancellationToken ct)
    {
        var now = schedules.Time.GetUtcNow();
        var (recurring, scheduled) = (new RecurringFiles(_specs, now), new Dictionary<string, List<DataUse>>());
        // A user may see the file of one step, but not the whole schedule or subscription.
        foreach (var (name, json) in await schedules.ListSpecsAsync(ct))
        {
            scheduled[name] = await _specs.OfRunAsync(json, now, ct);
            await recurring.AddAsync(json, scheduled[name], ct);
        }

        var subscribed = new List<(Subscription Subscription, List<DataUse> Uses)>();
        foreach (var subscription in await _subscriptions.ListUnparsedAsync(ct))
        {
            var uses = await _specs.OfRunAsync(subscription.Json, now, ct);
            await recurring.AddAsync(subscription.Json, uses, ct);
            subscribed.Add((subscription, uses));
        }

        await AddOlderExportsAsync(graph, recurring, seen, ct);
        foreach (var (subscription, uses) in subscribed)
            await AddOlderFailureAsync(graph, subscription, [.. Outputs(uses).Where(output => recurring.Contains(output.Id))], recent, ct);
        foreach (var schedule in visibleSchedules)
        {
            var uses = scheduled.GetValueOrDefault(schedule.Name, []);
            AddSchedule(graph, schedule, Outputs(uses).Where(output => IsLasting(graph[output.Id], uses)));
        }

        foreach (var node in graph.Nodes.ToList())
        {
            if (node.File is { } file) graph[node.Id] = node with { File = file with { Kind = recurring.KindOf(node) } };
        }

        // The file with the current date in its name may never be written, and a script's scratch tables do not outlive a run.
        bool IsLasting(LineageNode output, List<DataUse> uses) => output switch
        {
            { File: not null } => recurring.Contains(output.Id),
            { State: LineageState.Missing } =>
                !IsTemporary(output.Id) && !uses.Exists(use => IsDrop(use) && use.Outputs.Contains(output.Id)),
            _ => true,
        };
    }

    // The steps of a workflow are listed as jobs of their own.
    private static bool IsRun(JobView job) => job.Kind != WorkflowSpec.Kind && job.Status != JobStatus.Canceled;

    private static bool IsDrop(DataUse use) => use.Action?.StartsWith("DROP", StringComparison.Ordinal) == true;

    private static bool IsTemporary(string id) => DataUse.Datasets([id]).Any(SchemaNames.IsTemporary);

    // Jobs come newest first.
    private static void AddExports(LineageGraph graph, List<DataUse> uses, JobView job)
    {
        if (job.Status != JobStatus.Completed) return;
        foreach (var (_, id) in Outputs(uses).Where(output => graph[output.Id] is { File: not null, ExportedBy: null }))
            graph[id] = graph[id] with { ExportedBy = job.Id, UpdatedAt = job.UpdatedAt };
    }

    // Only for files: tables have their own record of their last write.
    private async Task AddOlderExportsAsync(LineageGraph graph, RecurringFiles files, HashSet<string> seen, CancellationToken ct)
    {
        var older = files.Destinations.Where(file => graph[LineageGraph.IdOutside(file)].ExportedBy is null).ToList();
        foreach (var (job, use) in (await Concurrent.SelectAsync(older, file => FindLastExportAsync(file, ct), ct)).SelectMany(one => one))
        {
            foreach (var id in LineageGraph.OutputsOf(use).Where(seen.Add)) AddRun(graph, use, id, job);
            AddExports(graph, [use], job);
        }
    }

    // A run that fails leaves no record of an export. The run counts for the files that no job has written since, or is writing.
    private async Task AddOlderFailureAsync(
        LineageGraph graph, Subscription subscription, List<(DataUse Use, string Id)> files, Dictionary<string, JobView> recent,
        CancellationToken ct)
    {
        if (files.Count == 0 || (await _subscriptions.FindLastReceiptAsync(subscription, ct))?.JobId is not { } last) return;
        if (recent.ContainsKey(last) || await FindVisibleJobAsync(last, ct) is not { Status: JobStatus.Failed } job) return;
        foreach (var (use, id) in files)
        {
            if (graph[id].State == LineageState.Unknown && !(graph[id].UpdatedAt > job.CreatedAt)) AddRun(graph, use, id, job);
        }
    }

    private async Task<JobView?> FindVisibleJobAsync(string id, CancellationToken ct) =>
        await jobs.Access.AllowsAsync(DataUse.Result(id), ct) ? await jobs.FindAsync(client, id, ct) : null;

    // None if the job has expired, or the user may not see the job. Another job may have taken the id of a deleted one.
    private async Task<IEnumerable<(JobView Job, DataUse Use)>> FindLastExportAsync(string file, CancellationToken ct)
    {
        if (await LastExport.FindAsync(store, file, ct) is not { JobId: var id } || JobId.Fault(id) is not null) return [];
        if (await FindVisibleJobAsync(id, ct) is not { } job || !IsRun(job)) return [];
        return (await _specs.OfJobAsync(id, ct)).Where(use => use.LeavesBy.Contains(file)).Select(use => (job, use));
    }

    private static IEnumerable<(DataUse Use, string Id)> Outputs(List<DataUse> uses) =>
        uses.SelectMany(use => LineageGraph.OutputsOf(use).Select(id => (use, id)));

    // A view names its own inputs.
    private static void Connect(LineageGraph graph, DataUse use, string id) => graph.Connect(
        graph[id].Kind.EndsWith("view", StringComparison.Ordinal) ? [] : use.Inputs.Where(input => !IsTemporary(input)), id);

    // The latest job that writes a node counts, unless the node has changed or was dropped since.
    private static void AddRun(LineageGraph graph, DataUse use, string id, JobView job)
    {
        var node = graph[id];
        if (node.UpdatedAt > job.UpdatedAt || (node.State == LineageState.Missing && job.Status == JobStatus.Completed)) return;
        if (job.Status == JobStatus.Completed) graph.RanAt[id] = job.CreatedAt;
        graph[id] = job.Status switch
        {
            // A REFRESH only waits for a live view, whose stream says how it stands now.
            JobStatus.Failed when graph.IsLiveView(node) => node,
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

    private static void AddSchedule(LineageGraph graph, ScheduleView schedule, IEnumerable<(DataUse Use, string Id)> outputs)
    {
        foreach (var (use, id) in outputs)
        {
            Connect(graph, use, id);
            graph[id] = graph[id] with { Schedules = [.. (graph[id].Schedules ?? []).Union([schedule.Name])] };
            // A run that was rejected has no job, and one that failed may be older than the recent ones.
            if (schedule.Last is { Error: { } error } last && !(graph[id].UpdatedAt > last.Time) && graph[id].State != LineageState.Running
                && (last.JobId is null || graph[id].JobId is null))
                graph[id] = graph[id] with { State = LineageState.Failed, Detail = error, JobId = last.JobId };
        }
    }
}
