using Pipeline.Grid.Scheduling;
using Pipeline.Tests.Storage;
using Xunit.Abstractions;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>What a unit costs with a quorum of two, and what more instances gain, counted in storage requests.</summary>
[Collection(nameof(GridBudgetTests))]
public sealed class GridBudgetTests(ITestOutputHelper output)
{
    private const int VolunteersPerInstance = 20;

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
        output.WriteLine($"{(double)requests.Count / units:0.00} requests per unit");
        foreach (var kind in requests.CountBy(KindOf).OrderByDescending(kind => kind.Value).Take(8)) output.WriteLine($"{kind}");
        Assert.InRange(requests.Count, 1, 4 * units);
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

    private async Task<(double RequestsPerUnit, long AllocatedPerUnit, int UnitsInMemory)> CostAsync(int units)
    {
        await using var grid = await GridCluster.StartAsync(instances: 2);
        var volunteers = await grid.JoinAsync(2 * VolunteersPerInstance);
        grid.Storage.Latency = TimeSpan.FromMilliseconds(10);
        grid.Storage.TakeRequests();
        var (allocated, inMemory) = (GC.GetTotalAllocatedBytes(), 0);

        var run = RunAsync(grid, volunteers, units, tasksPerRequest: 8);
        using var sampling = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await Task.WhenAny(run, sampling.WaitForNextTickAsync().AsTask()) != run)
        {
            var counts = await grid.Cluster.AnyHost().Get<GridShards>().ExecuteAsync((t, _, _) => t.State.Units.Count, default);
            inMemory = Math.Max(inMemory, counts.Sum());
        }
        await run;

        var cost = ((double)grid.Storage.TakeRequests().Count / units, (GC.GetTotalAllocatedBytes() - allocated) / units, inMemory);
        output.WriteLine($"{units} units: requests per unit, bytes allocated per unit, units in memory = {cost}");
        return cost;
    }
}

/// <summary>They run alone, as other tests would add their allocations and take the load away.</summary>
[CollectionDefinition(nameof(GridBudgetTests), DisableParallelization = true)]
public sealed class GridBudgetsRunAlone;
