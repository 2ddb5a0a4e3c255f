using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Scheduling;

/// <summary>Pools of many instances with one slot each: what their ledger costs, and that its shards follow the rules.</summary>
public sealed class SlotLedgerTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Program_InAPoolTenTimesAsLarge_CostsAsManyRequestsAndFewMoreBytes()
    {
        var small = await MeasureAsync(slots: 96);
        var large = await MeasureAsync(slots: 960);

        // Each nine, and a refresh of the summary for every 2 seconds, which reads one shard for 32 slots.
        Assert.InRange(small.Requests, 9, 10);
        Assert.InRange(large.Requests, 9, small.Requests);
        Assert.InRange(large.Bytes, 1, 1.25 * small.Bytes);
    }

    [Fact]
    public async Task Programs_ThatAllSeeAnEmptySummary_StayWithinTheLimit_AndFillItAfterItsRefresh()
    {
        await using var pool = new Pool(200);

        var started = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Task.Run(() => pool.AskAsync("anna"))));

        Assert.InRange(started.Count(note => note is null), 1, 150);
        for (var round = 0; round < 7; round++)
        {
            pool.Time.Advance(ProgramShards.MaxSummaryAge);
            while (await pool.AskAsync("anna") is null)
                Assert.InRange(pool.Running, 0, 150);
        }
        Assert.Equal(150, pool.Running);
    }

    [Fact]
    public async Task Programs_InALargePool_LeaveRoomForAFirstOne_AndFreedSlotsGoToTheUserWithFewer()
    {
        await using var pool = new Pool(64);
        await pool.StartAsync("anna", 48);
        Assert.Equal("waiting for a slot; programs use 48", await pool.AskAsync("anna"));
        await pool.StartAsync("ben", 1);
        Assert.Equal("waiting for a slot; programs use 49", await pool.AskAsync("ben"));

        await pool.EndOldestAsync();
        await pool.EndOldestAsync();
        pool.Time.Advance(ProgramShards.MaxSummaryAge);

        Assert.Equal("waiting for its turn behind other jobs", await pool.AskAsync("anna"));
        Assert.Null(await pool.AskAsync("ben"));
    }

    [Fact]
    public async Task Programs_OfOneJobThatAreRefused_WriteOnce()
    {
        await using var pool = new Pool(8);
        await pool.StartAsync("anna", 6);
        var writes = pool.Writes;

        for (var i = 0; i < 20; i++)
        {
            pool.Time.Advance(TimeSpan.FromMilliseconds(100));
            Assert.NotNull(await pool.AskAsync("anna"));
        }

        Assert.Equal(1, pool.Writes - writes);
    }

    [Theory]
    [InlineData(16, 16)]
    [InlineData(17, 0)]
    public async Task Peers_InALargePool_StartOnlyIfTheyFitBesideThePrograms(int peers, int granted)
    {
        await using var pool = new Pool(64);
        await pool.StartAsync("anna", 48);
        await using var services = new ServiceCollection().AddSingleton(pool.CreateLedger()).BuildServiceProvider();
        var demand = new SlotDemand("ranks", peers, pool.Time.GetUtcNow().UtcDateTime, 1)
        {
            Share = new JobShare("job-ben", "ben", 0),
            Class = TaskClass.Peer,
        };

        Assert.Equal(granted, await new SlotActivities(services).ClaimSlots(demand, default));
    }

    [Theory]
    [InlineData(8, 60)]
    [InlineData(320, 6)]
    public async Task Heartbeats_OfALargeCluster_AreReadLessOften(int slots, int reads)
    {
        var (time, cluster) = (new FakeTimeProvider(), new CountedCluster(slots));
        var ledger = new SlotLedger(new MemoryStore(), time, cluster: cluster);

        for (var second = 0; second < 60; second++, time.Advance(TimeSpan.FromSeconds(1)))
            Assert.Equal(slots, (await ledger.ReadPoolAsync(default))?.Slots);

        Assert.Equal(reads, cluster.Reads);
    }

    // Half of the slots run programs of 10 seconds. Returns the means for a program.
    private static async Task<(double Requests, double Bytes)> MeasureAsync(int slots)
    {
        await using var pool = new Pool(slots);
        var programs = slots / 2;
        await pool.StartAsync("anna", programs);
        var (requests, bytes) = (pool.Requests, pool.Bytes);
        var names = pool.Store.Paths(SlotLedger.Container);
        for (var i = 0; i < programs; i++)
        {
            pool.Time.Advance(TimeSpan.FromSeconds(10.0 / programs));
            await pool.EndOldestAsync();
            Assert.Null(await pool.AskAsync("anna"));
        }

        Assert.Equal(names, pool.Store.Paths(SlotLedger.Container));
        return ((double)(pool.Requests - requests) / programs, (double)(pool.Bytes - bytes) / programs);
    }

    private sealed class CountedCluster(int slots) : IClusterDirectory
    {
        public int Reads { get; private set; }

        public Task<ClusterView> GetAsync(CancellationToken cancellationToken)
        {
            Reads++;
            var member = new ClusterMember("member", MemberStatus.Up, [], [], "", "", slots, default, default, []);
            return Task.FromResult(new ClusterView([member], default!));
        }

        public Task<MemberTaskList> ListTasksAsync(string jobId, int top, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task MoveHubsAsync(string member, CancellationToken cancellationToken) => throw new NotSupportedException();
    }

    private sealed class Pool : IAsyncDisposable
    {
        private readonly Queue<(TaskCompletionSource<string?> End, Task Activity)> _running = [];
        private readonly IConfiguration _settings;
        private readonly StorageClient _counted;
        private int _tasks;
        private long _requests;
        private long _writes;
        private long _bytes;

        public Pool(int slots)
        {
            _settings = new ConfigurationBuilder().AddInMemoryCollection([new(SlotLedger.Setting, $"{slots}")]).Build();
            _counted = new StorageClient(Store) { Before = CountAsync, BeforeLookup = _ => Interlocked.Increment(ref _requests) };
        }

        public FakeTimeProvider Time { get; } = new();

        public MemoryStore Store { get; } = new();

        public int Running => _running.Count;

        public long Requests => _requests;

        public long Writes => _writes;

        public long Bytes => _bytes;

        public SlotLedger CreateLedger() => new(_counted, Time, _settings);

        /// <summary>Starts programs, after which the summary is due for a refresh.</summary>
        public async Task StartAsync(string user, int count)
        {
            for (var i = 0; i < count; i++)
                Assert.Null(await AskAsync(user));
            Time.Advance(ProgramShards.MaxSummaryAge);
        }

        /// <summary>Asks on a new instance. Returns what the program waits for; null if it runs now.</summary>
        public async Task<string?> AskAsync(string user)
        {
            var admission = new ProgramAdmission(CreateLedger(), Topology.Distributed, Time);
            var request = new SlotRequest(new JobShare($"job-{user}", user, 0), default, []);
            var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            var end = new TaskCompletionSource<string?>();
            var activity = admission.RunAsync(request, $"range-{Interlocked.Increment(ref _tasks)}", isPlaced: false, () =>
            {
                started.SetResult(null);
                return end.Task;
            }, refusal => refusal.Note, default);
            if (await await Task.WhenAny(started.Task, activity) is { } note)
                return note;
            lock (_running)
                _running.Enqueue((end, activity));
            return null;
        }

        public Task EndOldestAsync()
        {
            var (end, activity) = _running.Dequeue();
            end.SetResult(null);
            return activity;
        }

        public async ValueTask DisposeAsync()
        {
            while (Running > 0)
                await EndOldestAsync();
        }

        private async Task CountAsync(StorageRequest call)
        {
            Assert.Contains(call.Container, TwoAccountObjectStore.WorkingContainers);
            Interlocked.Increment(ref _requests);
            Interlocked.Add(ref _writes, call.IsChange ? 1 : 0);
            Interlocked.Add(ref _bytes, (await Store.FindAsync(call.Container, call.Path, default))?.Length ?? 0);
        }
    }
}
