using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// What members report: a heartbeat each in <c>members/</c>, and batches of finished tasks in <c>tasks/JOB/</c>. It is for display only;
/// no scheduling depends on it.
/// </summary>
/// <param name="store">The shared documents.</param>
/// <param name="timeout">A member without a heartbeat for this long is down.</param>
/// <param name="hasEmbeddedHubs">Whether a member must host the event hubs.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterDirectory(ClusterStore store, TimeSpan timeout, bool hasEmbeddedHubs, TimeProvider time) : IClusterDirectory
{
    private const string Members = "members/";
    private const int ParallelReads = 16;

    // A member that is down stays in the list for this long.
    private static readonly TimeSpan s_retention = TimeSpan.FromHours(1);

    public async Task<ClusterView> GetAsync(CancellationToken cancellationToken)
    {
        var members = await ListMembersAsync(cancellationToken);
        return new ClusterView(members, [.. Warnings([.. members.Where(member => member.Status != MemberStatus.Down)])]);
    }

    public async Task<MemberTaskList> ListTasksAsync(string jobId, int top, CancellationToken cancellationToken)
    {
        var members = await ListMembersAsync(cancellationToken);
        var running = members.SelectMany(member => member.Tasks).Where(task => task.Job == jobId).ToList();
        var (finished, batches) = (new List<MemberTask>(), new List<ObjectInfo>());
        await foreach (var batch in store.ListAsync(TasksOf(jobId), cancellationToken))
        {
            batches.Add(batch);
            if (batches.Count == ParallelReads)
                await ReadBatchesAsync();
            if (finished.Count > top)
                break;
        }

        await ReadBatchesAsync();
        // A heartbeat may be older than the batch that reports the end of its task.
        var ended = finished.Select(task => (task.Member, task.Number, task.StartedAt)).ToHashSet();
        running.RemoveAll(task => ended.Contains((task.Member, task.Number, task.StartedAt)));
        var tasks = running.Concat(finished.OrderByDescending(task => task.StartedAt)).ToList();
        return new MemberTaskList([.. tasks.Take(top)], tasks.Count > top);

        async Task ReadBatchesAsync()
        {
            var read = await Task.WhenAll(batches.Select(batch => store.ReadAsync<List<MemberTask>>(batch, cancellationToken)));
            finished.AddRange(read.SelectMany(batch => batch ?? []));
            batches.Clear();
        }
    }

    public Task ReportAsync(ClusterMember member, CancellationToken cancellationToken) =>
        store.WriteAsync(PathOf(member.Name), member, cancellationToken);

    /// <summary>Stores finished tasks, under names that list the newest first.</summary>
    public Task ReportAsync(IEnumerable<MemberTask> tasks, CancellationToken cancellationToken)
    {
        var order = long.MaxValue - time.GetUtcNow().UtcTicks;
        return Task.WhenAll(tasks.GroupBy(task => task.Job!).Select(job =>
            store.WriteAsync($"{TasksOf(job.Key)}{order:x16}-{job.First().Member}.json", job.ToList(), cancellationToken)));
    }

    public Task RemoveMemberAsync(string name, CancellationToken cancellationToken) => store.DeleteAsync(PathOf(name), cancellationToken);

    /// <summary>Deletes what was reported of a job's tasks.</summary>
    public async Task RemoveTasksAsync(string jobId, CancellationToken cancellationToken)
    {
        await foreach (var batch in store.ListAsync(TasksOf(jobId), cancellationToken))
            await store.DeleteAsync(batch.Path, cancellationToken);
    }

    private static string PathOf(string member) => $"{Members}{member}.json";

    private static string TasksOf(string jobId) => $"tasks/{jobId}/";

    private async Task<List<ClusterMember>> ListMembersAsync(CancellationToken cancellationToken)
    {
        var members = new ConcurrentBag<ClusterMember>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(store.ListAsync(Members, cancellationToken), options, async (heartbeat, token) =>
        {
            var age = time.GetUtcNow() - heartbeat.LastModified;
            if (age > s_retention)
                await store.DeleteAsync(heartbeat.Path, token);
            else if (await store.ReadAsync<ClusterMember>(heartbeat, token) is { } member)
                members.Add(age > timeout ? member with { Status = MemberStatus.Down, Leases = [], Tasks = [] } : member);
        });
        return [.. members.OrderBy(member => member.Name, StringComparer.Ordinal)];
    }

    private IEnumerable<string> Warnings(List<ClusterMember> live)
    {
        (MemberRoles Role, string Effect)[] needed =
        [
            (MemberRoles.Tasks, "jobs wait"),
            (MemberRoles.Streams, "streams read no new events"),
            (MemberRoles.Timers, "schedules and blob triggers do not fire"),
        ];
        foreach (var (role, effect) in needed.Where(need => !live.Exists(member => member.Roles.Contains(need.Role.Name()))))
            yield return $"No member has the role '{role.Name()}', so {effect}. Start one with --role worker or --role {role.Name()}.";
        if (hasEmbeddedHubs && !live.Exists(member => member.Leases.Contains(MemberRoles.Hubs.Name())))
            yield return "No member hosts the event hubs, so streams wait. Start their member, or a first one with --role hubs.";
        if (live.Select(member => member.Version).Distinct().Order(StringComparer.Ordinal).ToList() is { Count: > 1 } versions)
            yield return $"Members run different versions ({string.Join(", ", versions)}). Upgrade the remaining ones.";
    }
}
