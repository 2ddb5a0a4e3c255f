using System.Collections.Concurrent;
using Pipeline.Api;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// What members report: a heartbeat each in <c>members/</c>, where they take signals in <c>addresses/</c>, and batches of finished tasks
/// in <c>tasks/JOB/</c>. No scheduling depends on it.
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

    private static readonly TimeSpan s_moveTimeout = TimeSpan.FromMinutes(1);

    public async Task<ClusterView> GetAsync(CancellationToken cancellationToken)
    {
        var members = await ListMembersAsync(cancellationToken);
        var live = members.FindAll(member => member.Status != MemberStatus.Down);
        List<ClusterRole> roles =
        [
            RoleOf(MemberRoles.Tasks, "jobs wait", live),
            RoleOf(MemberRoles.Streams, "streams read no new events", live),
            RoleOf(MemberRoles.Timers, "schedules and blob triggers do not fire", live),
        ];
        if (hasEmbeddedHubs)
            roles.Add(await HubsAsync(live, cancellationToken));
        var warnings = roles.Select(role => role.Warning).OfType<string>().ToList();
        if (live.Select(member => member.Version).Distinct().Order(StringComparer.Ordinal).ToList() is { Count: > 1 } versions)
            warnings.Add($"Members run different versions ({string.Join(", ", versions)}). Upgrade the remaining ones.");
        return new ClusterView(members, warnings) { Roles = roles };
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

    public async Task MoveHubsAsync(string member, CancellationToken cancellationToken)
    {
        if (!hasEmbeddedHubs)
            throw new ConflictException("This cluster uses the event hubs in EventHubsConnection, so no member hosts any.");
        var (role, began) = (MemberRoles.Hubs.Name(), time.GetTimestamp());
        for (var isAsked = false; time.GetElapsedTime(began) < s_moveTimeout; isAsked = true)
        {
            var live = (await ListMembersAsync(cancellationToken)).FindAll(one => one.Status != MemberStatus.Down);
            var able = live.Where(one => one.Roles.Contains(role)).Select(one => one.Name).ToList();
            var host = live.Find(one => one.Leases.Contains(role))?.Name;
            if (host == member)
                return;
            if (host is not null)
            {
                throw new ConflictException($"Member {host} hosts the event hubs, and a move does not copy their events. Stop the senders, "
                    + "wait until no stream lags, and stop that member. If it has just died, wait until it is shown as down.");
            }

            if (!able.Contains(member))
            {
                throw new ConflictException($"No member '{member}' is up and has the role hubs. "
                    + (able.Count > 0 ? $"Choose one of: {string.Join(", ", able)}." : "Start one with --role worker or --role hubs."));
            }

            if (!isAsked)
                await store.WriteAsync(EventHubsLocation.Path, new EventHubsLocation("", member, "", "", 0), cancellationToken);
            await Task.Delay(TimeSpan.FromSeconds(0.5), time, cancellationToken);
        }

        throw new ConflictException($"Member {member} has not started the event hubs within a minute. See its log, and try again.");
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

    /// <summary>The names of the members that are not down, with one request.</summary>
    public async Task<List<string>> ListRunningAsync(CancellationToken cancellationToken)
    {
        var running = new List<string>();
        await foreach (var heartbeat in store.ListAsync(Members, cancellationToken))
        {
            if (time.GetUtcNow() - heartbeat.LastModified <= timeout) running.Add(NameOf(heartbeat));
        }

        return running;
    }

    /// <summary>Stores where a member takes signals.</summary>
    public Task AdvertiseAsync(string member, PeerAddress address, CancellationToken cancellationToken) =>
        store.WriteAsync(AddressOf(member), address, cancellationToken);

    /// <summary>Where a member takes signals; null if it takes none.</summary>
    public Task<PeerAddress?> FindAddressAsync(string member, CancellationToken cancellationToken) =>
        store.ReadAsync<PeerAddress>(AddressOf(member), cancellationToken);

    public Task RemoveMemberAsync(string name, CancellationToken cancellationToken) =>
        Task.WhenAll(store.DeleteAsync(PathOf(name), cancellationToken), store.DeleteAsync(AddressOf(name), cancellationToken));

    /// <summary>Deletes what was reported of a job's tasks.</summary>
    public async Task RemoveTasksAsync(string jobId, CancellationToken cancellationToken)
    {
        await foreach (var batch in store.ListAsync(TasksOf(jobId), cancellationToken))
            await store.DeleteAsync(batch.Path, cancellationToken);
    }

    private static string PathOf(string member) => $"{Members}{member}.json";

    private static string NameOf(ObjectInfo heartbeat) => Path.GetFileNameWithoutExtension(heartbeat.Path);

    private static string AddressOf(string member) => $"addresses/{member}.json";

    private static string TasksOf(string jobId) => $"tasks/{jobId}/";

    private async Task<List<ClusterMember>> ListMembersAsync(CancellationToken cancellationToken)
    {
        var members = new ConcurrentBag<ClusterMember>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(store.ListAsync(Members, cancellationToken), options, async (heartbeat, token) =>
        {
            var age = time.GetUtcNow() - heartbeat.LastModified;
            if (age > s_retention)
                await RemoveMemberAsync(NameOf(heartbeat), token);
            else if (await store.ReadAsync<ClusterMember>(heartbeat, token) is { } member)
                members.Add(age > timeout ? member with { Status = MemberStatus.Down, Leases = [], Tasks = [] } : member);
        });
        return [.. members.OrderBy(member => member.Name, StringComparer.Ordinal)];
    }

    private static ClusterRole RoleOf(MemberRoles role, string effect, List<ClusterMember> live) =>
        live.Count(member => member.Roles.Contains(role.Name())) is > 0 and var members ? new(role.Name(), members, null) : new(
            role.Name(), 0, $"No member has the role '{role.Name()}', so {effect}. Start one with --role worker or --role {role.Name()}.");

    private async Task<ClusterRole> HubsAsync(List<ClusterMember> live, CancellationToken cancellationToken)
    {
        var name = MemberRoles.Hubs.Name();
        if (live.Exists(member => member.Leases.Contains(name)))
            return new ClusterRole(name, 1, null);
        var host = (await store.ReadAsync<EventHubsLocation>(EventHubsLocation.Path, cancellationToken))?.Member;
        var advice = host is null ? "Start a member with --role worker or --role hubs."
            : live.Exists(member => member.Name == host && member.Roles.Contains(name))
                ? $"Member {host} is back without their folder. Restart it with that folder; if it is lost, run "
                    + $"'pipeline cluster --move-hubs {host}'."
            : $"Start member {host} with its folder; if that is lost, run 'pipeline cluster --move-hubs MEMBER'.";
        return new ClusterRole(name, 0, $"No member hosts the event hubs, so streams wait. {advice}");
    }
}
