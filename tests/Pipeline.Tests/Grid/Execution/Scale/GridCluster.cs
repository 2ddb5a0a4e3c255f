using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Grid;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Limits;
using Pipeline.Grid.Scheduling;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>A test cluster for jobs of squares with a quorum of two. It has no rate limits: all volunteers share an address.</summary>
internal sealed class GridCluster(TestCluster cluster) : IAsyncDisposable
{
    private static readonly GridLimitSettings s_limits = new(1e6, 1e6, 1e6, 10_000, 0, 10_000, 1_000, BehindAzure: false);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public TestCluster Cluster => cluster;

    public SimulatedStorage Storage => cluster.Storage;

    public static async Task<GridCluster> StartAsync(int instances, int seed = 2) =>
        new(await TestCluster.StartAsync(seed, instances, configure: services => services
            .AddSingleton<IGridApplication>(new SquareApplication())
            .AddSingleton(new GridSettings(DailyResults: 1_000_000))
            .AddSingleton(provider => new GridLimits(s_limits, provider.GetRequiredService<TimeProvider>()))));

    public Task<HostResponse> TrySubmitAsync(string id, int units, string fields) => cluster.AnyHost().SendAsync(
        HttpMethod.Post, "jobs", $$"""
        { "kind": "grid", "id": "{{id}}", "name": "squares", "application": "square", "parameters": { "count": {{units}} },
          "adaptive": false {{fields}} }
        """);

    /// <summary>Submits a job, and waits until its units can be sent.</summary>
    public async Task<HostResponse> SubmitAsync(string id, int units, string fields = "")
    {
        var accepted = await TrySubmitAsync(id, units, fields);
        Assert.True(accepted.Status == HttpStatusCode.Accepted, accepted.Body);
        await Poll.UntilAsync(() => cluster.GetJobAsync(id), job => job.Progress?.TasksTotal == units);
        return accepted;
    }

    public Task<GridStatistics> StatisticsAsync() => cluster.AnyHost().Get<IGridScheduler>().StatisticsAsync(null, default);

    /// <summary>Registers volunteers. Each of their requests goes to the given instance, or else to a random one.</summary>
    public Task<SimulatedVolunteer[]> JoinAsync(int count, ClusterHost? instance = null) => Concurrent.SelectAsync(
        [.. Enumerable.Range(0, count)], _ => SimulatedVolunteer.JoinAsync(_http, () => instance ?? cluster.AnyHost()), default);

    /// <summary>Has all volunteers work until a task has ended. Whenever none of them gets work, the clock skips two seconds.</summary>
    public async Task WorkAsync(IReadOnlyList<SimulatedVolunteer> volunteers, Task until, int tasksPerRequest = 1)
    {
        // Most volunteers get none of a job's first units. Unless they asked again, the few others would do the whole job.
        const int MaxRequestsWhileMostAreIdle = 10;
        while (!until.IsCompleted)
        {
            var idle = 0;
            await Task.WhenAll(volunteers.Select(async volunteer =>
            {
                for (var requests = 0; requests < MaxRequestsWhileMostAreIdle && !until.IsCompleted;)
                {
                    if (await volunteer.WorkAsync(tasksPerRequest) == 0)
                    {
                        Interlocked.Increment(ref idle);
                        return;
                    }

                    if (2 * Volatile.Read(ref idle) > volunteers.Count) requests++;
                }
            }));
            if (idle == volunteers.Count) await SkipIdleTimeAsync();
        }
    }

    /// <summary>
    /// The same with tasks that take some time, and a pause of that time after a request without work. The clock skips while all volunteers
    /// wait. Each starts its tasks at fixed times, so the pace does not depend on this machine's speed.
    /// </summary>
    public async Task WorkAtPaceAsync(IReadOnlyList<SimulatedVolunteer> volunteers, Task until, TimeSpan perTask)
    {
        var (clock, waiting) = (cluster.Clock, 0);
        var working = Task.WhenAll(volunteers.Select(async (volunteer, number) =>
        {
            var due = clock.GetUtcNow() + (perTask * number / volunteers.Count);
            volunteer.Computing = WaitAsync;
            while (!until.IsCompleted)
            {
                if (await volunteer.WorkAsync() == 0) await WaitAsync();
            }

            async Task WaitAsync()
            {
                var left = (due += perTask) - clock.GetUtcNow();
                Interlocked.Increment(ref waiting);
                if (left > TimeSpan.Zero) await until.CompletesWithinAsync(left, clock);
                Interlocked.Decrement(ref waiting);
            }
        }));
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!working.IsCompleted && await ticks.WaitForNextTickAsync())
        {
            if (Volatile.Read(ref waiting) == volunteers.Count && Storage.IsIdle) clock.Advance(TimeSpan.FromMilliseconds(100));
        }

        await working;
    }

    public async Task SkipIdleTimeAsync()
    {
        await Poll.ValueAsync(() => Storage.IsIdle, isIdle => isIdle);
        cluster.Clock.Advance(TimeSpan.FromSeconds(2));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await cluster.DisposeAsync();
    }
}
