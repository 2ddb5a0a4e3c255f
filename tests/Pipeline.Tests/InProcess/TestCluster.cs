using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Http;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;
using Pipeline.Timers;
using Pipeline.Uploads;

namespace Pipeline.Tests.InProcess;

/// <summary>
/// Several instances of the app in the test's process, with one storage account, one task hub and one clock. Requests and activities go to
/// random hosts. A seed decides the draws, but not the order of threads, so a run cannot be replayed exactly.
/// </summary>
internal sealed class TestCluster : IAsyncDisposable
{
    private static readonly TimeSpan s_usualWait = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_skip = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_longestLease = TimeSpan.FromSeconds(90);

    private readonly TemporaryFolder _folder = new();
    private readonly Random _random;
    private ImmutableList<ClusterHost> _hosts = [];

    private TestCluster(int seed, bool isFlex)
    {
        _random = new Random(seed);
        Storage = new SimulatedStorage(Clock, seed) { IsDataLake = seed % 2 != 0 };
        Flex = isFlex ? new FlexProfile(Clock) : null;
        Hub = new SharedTaskHub(_folder.Path, seed, Flex);
        Lake = Directory.CreateDirectory(_folder["lake"]).FullName;
    }

    public ClusterClock Clock { get; } = new();

    public SimulatedStorage Storage { get; }

    public SharedTaskHub Hub { get; }

    /// <summary>Null if every host takes requests and tasks at once.</summary>
    public FlexProfile? Flex { get; }

    /// <summary>Changes the services of each host; null for nothing.</summary>
    public Action<IServiceCollection>? Configure { get; private init; }

    /// <summary>How many activities run at once; null for the default.</summary>
    public int? Slots { get; private init; }

    /// <summary>The folder of the connection <c>lake</c>.</summary>
    public string Lake { get; }

    /// <summary>The key of an operator whom all hosts know.</summary>
    public string OperatorKey { get; private set; } = "";

    /// <summary>The hosts that are alive.</summary>
    public IReadOnlyList<ClusterHost> Hosts => _hosts.FindAll(host => !host.IsKilled);

    /// <summary>Starts a cluster. With an odd seed, its storage account is a Data Lake.</summary>
    public static Task<TestCluster> StartAsync(int seed, int hosts = 3, int? slots = null, Action<IServiceCollection>? configure = null) =>
        StartAsync(new TestCluster(seed, isFlex: false) { Slots = slots, Configure = configure }, Enumerable.Repeat(HostRoles.All, hosts));

    /// <summary>The same with the <see cref="FlexProfile"/>: two hosts take requests, and one takes tasks.</summary>
    public static Task<TestCluster> StartFlexAsync(int seed, Action<IServiceCollection>? configure = null) =>
        StartAsync(new TestCluster(seed, isFlex: true) { Configure = configure }, [HostRoles.Http, HostRoles.Http, HostRoles.Tasks]);

    private static async Task<TestCluster> StartAsync(TestCluster cluster, IEnumerable<HostRoles> hosts)
    {
        foreach (var roles in hosts) await cluster.AddHostAsync(roles);
        cluster.OperatorKey = await cluster.AddUserAsync("admin", "operator");
        return cluster;
    }

    public ClusterHost AnyHost()
    {
        var alive = Hosts.Where(host => host.Roles.HasFlag(HostRoles.Http)).ToList();
        lock (_random) return alive[_random.Next(alive.Count)];
    }

    /// <summary>Kills the sender of a request, and starts a host with empty caches in its place.</summary>
    public async Task RestartAsync(StorageRequest request)
    {
        await AddHostAsync(_hosts[request.Host].Roles);
        await _hosts[request.Host].KillAsync();
    }

    /// <summary>Adds a user, and returns the key.</summary>
    public async Task<string> AddUserAsync(string name, string role)
    {
        var user = await AnyHost().Get<UserKeys>().AddAsync(name, role, null, default);
        ExpireCaches();
        return user.Key;
    }

    /// <summary>Lets as much time pass as a host may use the users and grants that it has read.</summary>
    public void ExpireCaches() => Clock.Advance(UserStore.KeptFor);

    /// <summary>Waits for the end of the job that a response has accepted.</summary>
    public async Task<JobView> WaitForJobAsync(HostResponse accepted)
    {
        Assert.True(accepted.Status == HttpStatusCode.Accepted, accepted.Body);
        var id = JsonSerializer.Deserialize<JobAccepted>(accepted.Body, Responses.Json)!.Id;
        if (await GetJobAsync(id) is { Status: JobStatus.Completed or JobStatus.Failed } ended) return ended;
        await Hub.Client.WaitForInstanceCompletionAsync(id);
        return await GetJobAsync(id);
    }

    public async Task<JobView> GetJobAsync(string id)
    {
        var job = await Poll.UntilAsync(() => AnyHost().SendAsync(HttpMethod.Get, $"jobs/{id}"), got => got.Status == HttpStatusCode.OK);
        return JsonSerializer.Deserialize<JobView>(job.Body, Responses.Json)!;
    }

    /// <summary>Waits for work that may be waiting for the clock. Returns false if it still runs when every lease has expired.</summary>
    public async Task<bool> TrySkipWaitsAsync(Task work)
    {
        await work.CompletesWithinAsync(s_usualWait, TimeProvider.System);
        for (var skipped = TimeSpan.Zero; !work.IsCompleted && skipped < s_longestLease; skipped += s_skip)
        {
            Clock.Advance(s_skip);
            await work.CompletesWithinAsync(s_tick, TimeProvider.System);
        }

        return work.IsCompleted;
    }

    /// <summary>The same until it has ended.</summary>
    public async Task SkipWaitsAsync(Task work)
    {
        await Poll.UntilAsync(() => TrySkipWaitsAsync(work), hasEnded => hasEnded);
        await work;
    }

    /// <summary>Ends all faults, and waits until no job runs and the leases of dead writers have expired.</summary>
    public async Task SettleAsync()
    {
        Storage.Faults = new StorageFaults();
        await Poll.ValueAsync(() => Storage.IsIdle, isIdle => isIdle);
        var running = new OrchestrationQuery(Statuses: [OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running]);
        foreach (var job in await Hub.Client.GetAllInstancesAsync(running).ToListAsync())
            await SkipWaitsAsync(Hub.Client.WaitForInstanceCompletionAsync(job.InstanceId));
        Clock.Advance(s_longestLease);
    }

    /// <summary>Moves the clock, and runs the maintenance that is due then.</summary>
    public async Task PassDaysAsync(int days)
    {
        Clock.Advance(TimeSpan.FromDays(days));
        await CompleteCopiesAsync();
        foreach (var duty in MaintenanceDuty.All) await duty.RunAsync(AnyHost().Services, Hub.Client, default);
        await SettleAsync();
    }

    /// <summary>Does what a timer does every five minutes: swapped tables get their own files.</summary>
    public Task CompleteCopiesAsync() =>
        ActivatorUtilities.CreateInstance<CompactionFunctions>(AnyHost().Services).CompleteCopiesAsync(default);

    public async ValueTask DisposeAsync()
    {
        await Hub.DisposeAsync();
        await Task.WhenAll(_hosts.Select(host => host.DisposeAsync().AsTask()));
        _folder.Dispose();
    }

    public async Task AddHostAsync(HostRoles roles)
    {
        var host = new ClusterHost(this, roles);
        // Like the members of a real cluster, all have the same keys.
        var root = Directory.CreateDirectory(_folder[$"host-{Guid.NewGuid():N}"]).FullName;
        HostKeys.LoadOrCreate(_folder[HostKeys.FileName]);
        File.Copy(_folder[HostKeys.FileName], Path.Combine(root, HostKeys.FileName));
        await host.StartAsync(_hosts.Count, root);
        _hosts = _hosts.Add(host);
    }
}
