using Pipeline.Grid.Scheduling;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>What a unit costs with a quorum of two, and what more instances gain, counted in storage requests.</summary>
[Collection(nameof(GridBudgetTests))]
public sealed class GridBudgetTests(ITestOutputHelper output)
{
    private const int VolunteersPerInstance = 20;

    private static readonly TimeSpan s_perResult = TimeSpan.FromMilliseconds(0.5);

    [Theory, Trait("Tier", "Full")]
    [InlineData(2, 1_000, 8)]
    [LongData(1, 2_000, 1)]
    [LongData(4, 5_000, 1)]
    public async Task Unit_WithSmallInputAndResult_TakesAtMostFourRequests(int instances, int units, int tasksPerRequest)
    {
        await using var grid = await GridCluster.StartAsync(instances);
        var volunteers = await grid.JoinAsync(instances * VolunteersPerInstance);
        grid.Storage.Latency = TimeSpan.FromMilliseconds(10);
        grid.Storage.TakeRequests();

        await RunAsync(grid, volunteers, units, tasksPerRequest);

        var requests = grid.Storage.TakeRequests();
        Show(requests, units);
        Assert.InRange(requests.Count, 1, 4 * units);
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData(2)]
    [LongData(1)]
    public async Task Unit_OfFiveClientsOnTwoInstances_TakesAtMostTwentyRequests(int secondsPerTask)
    {
        const int Units = 100;
        await using var grid = await GridCluster.StartAsync(instances: 2);
        var volunteers = await grid.JoinAsync(5);
        grid.Storage.TakeRequests();
        var job = grid.Cluster.WaitForJobAsync(await grid.SubmitAsync("job", Units, """, "output": "squares" """));

        await grid.WorkAtPaceAsync(volunteers, job, TimeSpan.FromSeconds(secondsPerTask));

        var requests = grid.Storage.TakeRequests();
        Show(requests, Units);
        Assert.Equal(Units, (await job).Output!.Rows);
        Assert.InRange(requests.Count, 1, 20 * Units);
    }

    [Theory, Trait("Tier", "Long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task FourInstances_BesideOne_TakeThreeTimesTheResults(bool isSticky)
    {
        var (one, four) = (await ResultsPerRoundTripAsync(1, isSticky), await ResultsPerRoundTripAsync(4, isSticky));

        Assert.True(four >= 3 * one, $"Four instances take {four / one:0.00} times the results of one.");
    }

    [Fact, Trait("Tier", "Long")]
    public async Task Job_OfTenTimesTheUnits_TakesNoMoreRequestsOrMemoryPerUnit()
    {
        var (small, large) = (await CostAsync(10_000), await CostAsync(100_000));

        Assert.InRange(large.RequestsPerUnit, 0, 1.25 * small.RequestsPerUnit);
        Assert.InRange(large.AllocatedPerUnit, 0, 1.25 * small.AllocatedPerUnit);
        Assert.InRange(large.UnitsInMemory, 1, 20_250);
    }

    private static string KindOf(StorageRequest request) =>
        $"{request.Method} {string.Join('/', request.FullPath.Split('/')[..^1].Take(3))}";

    private static async Task RunAsync(GridCluster grid, SimulatedVolunteer[] volunteers, int units, int tasksPerRequest)
    {
        var job = grid.Cluster.WaitForJobAsync(await grid.SubmitAsync("job", units, """, "output": "squares" """));
        await grid.WorkAsync(volunteers, job, tasksPerRequest);
        Assert.Equal(units, (await job).Output!.Rows);
    }

    private void Show(IReadOnlyCollection<StorageRequest> requests, int units)
    {
        output.WriteLine($"{(double)requests.Count / units:0.000} requests per unit");
        output.WriteLine($"{(double)requests.Count(one => one.Method is "PUT" or "LIST") / units:0.000} of them are writes and listings");
        foreach (var kind in requests.CountBy(KindOf).OrderByDescending(kind => kind.Value).Take(12)) output.WriteLine($"{kind}");
    }

    // Time is counted in storage requests that follow one another. They are slow, as all instances share the test's cores.
    private async Task<double> ResultsPerRoundTripAsync(int instances, bool isSticky)
    {
        await using var grid = await GridCluster.StartAsync(instances);
        await grid.SubmitAsync("job", units: 1_500 * instances);
        var groups = await Task.WhenAll(grid.Cluster.Hosts.Select(host => grid.JoinAsync(VolunteersPerInstance, isSticky ? host : null)));
        var volunteers = groups.SelectMany(group => group).ToList();
        grid.Storage.Latency = TimeSpan.FromMilliseconds(100);
        var measured = MeasureAsync();
        await grid.WorkAsync(volunteers, measured);
        var (shares, roundTrips) = await measured;

        var rate = (double)shares.Sum() / roundTrips;
        output.WriteLine($"{string.Join(" + ", shares)} results in {roundTrips} round trips: {rate:0.00}");
        Assert.All(shares, share => Assert.True(share >= shares.Average() / 2, $"An instance has taken only {share} results."));
        return rate;

        Task<int[]> ReachAsync(int resultsPerInstance) => Poll.ValueAsync(
            () => grid.Cluster.Hosts.Select(host => volunteers.Sum(volunteer => volunteer.ReportsTo.GetValueOrDefault(host))).ToArray(),
            counts => counts.Average() >= resultsPerInstance);

        async Task<(int[] Shares, int RoundTrips)> MeasureAsync()
        {
            var warm = await ReachAsync(300);
            grid.Storage.TakeRequests();
            var end = await ReachAsync(1_100);
            return ([.. end.Zip(warm, (after, before) => after - before)], StorageRequest.InSequence(grid.Storage.TakeRequests()));
        }
    }

    // An instance merges every second, and calls that meet share a write. So on a real clock, a unit costs more on a slower machine. Here
    // the volunteers take turns, and the clock moves with their results.
    private async Task<(double RequestsPerUnit, long AllocatedPerUnit, int UnitsInMemory)> CostAsync(int units)
    {
        await using var grid = await GridCluster.StartAsync(instances: 2);
        var volunteers = await grid.JoinAsync(2 * VolunteersPerInstance);
        grid.Storage.TakeRequests();
        var (allocated, inMemory) = (GC.GetTotalAllocatedBytes(), 0);
        var job = grid.Cluster.WaitForJobAsync(await grid.SubmitAsync("job", units, """, "output": "squares" """));
        grid.Cluster.Clock.Stop();
        while (!job.IsCompleted)
        {
            var results = 0;
            foreach (var volunteer in volunteers)
            {
                var reported = await volunteer.WorkAsync(tasks: 64);
                grid.Cluster.Clock.Advance(reported * s_perResult);
                results += reported;
            }

            var counts = await grid.Cluster.AnyHost().Get<GridShards>().ExecuteAsync((t, _, _) => t.State.Units.Count, default);
            inMemory = Math.Max(inMemory, counts.Sum());
            if (results == 0) await grid.SkipIdleTimeAsync();
        }

        Assert.Equal(units, (await job).Output!.Rows);
        var requests = grid.Storage.TakeRequests();
        Show(requests, units);
        var cost = ((double)requests.Count / units, (GC.GetTotalAllocatedBytes() - allocated) / units, inMemory);
        output.WriteLine($"{units} units: requests per unit, bytes allocated per unit, units in memory = {cost}");
        return cost;
    }
}

/// <summary>They run alone, as other tests would add their allocations and take the load away.</summary>
[CollectionDefinition(nameof(GridBudgetTests), DisableParallelization = true)]
public sealed class GridBudgetsRunAlone;
