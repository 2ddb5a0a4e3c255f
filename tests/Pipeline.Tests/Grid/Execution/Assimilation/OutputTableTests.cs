using System.Net;
using Pipeline.Grid;
using Pipeline.Grid.Assimilation;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Grid.Scale;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Grid.Assimilation;

/// <summary>Validated rows reach the job's table while it runs, each once, and stay there.</summary>
public sealed class OutputTableTests
{
    private const string Output = """, "output": "squares" """;
    private const string Totals = "select count(*), count(distinct unit) from squares";

    [Fact]
    public async Task Job_WhoseTasksRunTwice_HasEachRowInItsTableWithinAMinute()
    {
        await using var hub = new GridHub(runs: 2);
        var reported = new List<DateTimeOffset>();
        hub.WhileWaiting = async () =>
        {
            Assert.InRange(await RowsAsync(hub), reported.Count(at => hub.Now - at >= TimeSpan.FromMinutes(1)), reported.Count);
            Assert.False(IsMarkedComplete(hub));
            await hub.WorkAsync(GridRuns.Host(0), SquareApplication.Answer, tasks: 1);
            reported.Add(hub.Now);
        };

        await hub.RunAsync(units: 5, Output + """, "minQuorum": 1""");

        Assert.Equal(5, await RowsAsync(hub));
        Assert.True(IsMarkedComplete(hub));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Job_ThatFails_LeavesItsValidatedRows()
    {
        await using var hub = new GridHub();
        hub.WhileWaiting = () => hub.WorkAsync(GridRuns.Host(0), unit => unit == 4 ? [0] : SquareApplication.Answer(unit));

        await Assert.ThrowsAsync<JobFailedException>(() =>
            hub.RunAsync(units: 9, Output + """, "minQuorum": 1, "maxErrorResults": 0, "maxFailedUnits": 0"""));

        Assert.Equal(5, await RowsAsync(hub));
        Assert.False(IsMarkedComplete(hub));
    }

    [Fact]
    public async Task Job_WhoseTableIsDroppedWhileItRuns_WritesAllRowsAgain()
    {
        await using var hub = new GridHub();
        var isDropped = false;
        hub.WhileWaiting = async () =>
        {
            if (!isDropped && await RowsAsync(hub) >= 2) isDropped = await hub.Service<TableCommitter>().DeleteAsync("squares", default);
            await hub.WorkAsync(GridRuns.Host(0), SquareApplication.Answer, tasks: 1);
        };

        await hub.RunAsync(units: 6, Output + """, "minQuorum": 1""");

        Assert.True(isDropped);
        Assert.Equal(6, await RowsAsync(hub));
    }

    [Fact]
    public async Task Job_WhoseUnitFailsBetweenTwoCommits_NumbersItsFilesWithoutAGap()
    {
        await using var hub = new GridHub();
        hub.WhileWaiting = () => hub.WorkAsync(GridRuns.Host(0), unit => unit == 1 ? [0] : SquareApplication.Answer(unit), tasks: 1);

        var output = await hub.RunAsync(units: 4, Output + """, "minQuorum": 1, "maxErrorResults": 0, "maxFailedUnits": 1""");

        Assert.Equal(output.Files, (output with { Files = [output.Files[0]] }).AllFiles());
    }

    [Fact]
    public async Task Rest_AndThePartThatHasItsUnits_AreNeverBothAdded()
    {
        await using var hub = new GridHub();
        hub.WhileWaiting = () => hub.WorkAsync(GridRuns.Host(0), SquareApplication.Answer, tasks: 1);
        var files = (await hub.RunAsync(units: 2, """, "output": "other", "minQuorum": 1""")).Files;
        var (part, rest) = (new PartReport(files[0], 1, 1, null), new PartReport(files[1], 1, 1, null));
        var spec = hub.Service<GridEngine>().Read(await hub.Service<JobSpecs>().ReadAsync("job", default));
        spec = spec with { Output = new DatasetTarget("squares", DatasetTarget.Append, "output") };
        var (table, partFirst, restFirst) = (hub.Service<OutputTable>(), new JobRun("a", "r"), new JobRun("b", "r"));

        await table.AddAsync(partFirst, spec, 0, part, default);
        Assert.False(await table.TryFinishAsync(partFirst, spec, [], rest, default));
        Assert.True(await table.TryFinishAsync(restFirst, spec, [], rest, default));
        await table.AddAsync(restFirst, spec, 0, part, default);

        Assert.Equal(2, await RowsAsync(hub));
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData("results/job/")]
    [InlineData("datasets/squares/")]
    public async Task Job_CancelledWhileAPartIsOnItsWay_HasEachRowOnce(string folder)
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        await grid.SubmitAsync("job", units: 10, Output + """, "minQuorum": 1""");
        using var late =
            grid.Storage.Hold(request => request.Method == "PUT" && request.FullPath.StartsWith(folder, StringComparison.Ordinal));
        await (await grid.JoinAsync(1))[0].WorkAsync(tasks: 9);
        await late.Sent;

        await grid.Cluster.AnyHost().SendAsync(HttpMethod.Delete, "jobs/job");
        await Poll.UntilAsync(grid.StatisticsAsync, statistics => statistics.Jobs == 0);

        var session = new ClusterSession(grid.Cluster);
        Assert.Equal("9:9", await session.RunAsync(Totals));
        late.Release();
        await grid.Cluster.SettleAsync();
        Assert.Equal("9:9", await session.RunAsync(Totals));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Job_WhoseTableHasRows_FollowsItsMode()
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        var (session, volunteer) = (new ClusterSession(grid.Cluster), (await grid.JoinAsync(1))[0]);
        await session.RunAsync("create table squares as select 'old' unit");

        var rejected = await grid.TrySubmitAsync("fail", units: 2, Output);
        Assert.NotEqual(HttpStatusCode.Accepted, rejected.Status);
        Assert.Contains("already has data", rejected.Body, StringComparison.Ordinal);

        foreach (var (mode, afterFirst, atEnd) in new[] { ("append", "2:2", "3:3"), ("replace", "1:1", "2:2") })
        {
            var job = await grid.SubmitAsync(mode, 2, $$""", "minQuorum": 1, "output": { "dataset": "squares", "mode": "{{mode}}" }""");
            await volunteer.WorkAsync();
            await Poll.UntilAsync(() => session.RunAsync(Totals), totals => totals == afterFirst);
            await volunteer.WorkAsync();
            await grid.Cluster.SkipWaitsAsync(grid.Cluster.WaitForJobAsync(job));
            Assert.Equal(atEnd, await session.RunAsync(Totals));
        }
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Job_WhoseTableWasDeclaredWithoutTheProvenance_AddsItsRows()
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        var session = new ClusterSession(grid.Cluster);
        await session.RunAsync("create table squares (unit varchar, square bigint, root double, even boolean, note varchar)");

        var job = grid.Cluster.WaitForJobAsync(await grid.SubmitAsync("job", units: 2, Output + """, "minQuorum": 1"""));
        await grid.WorkAsync(await grid.JoinAsync(1), job);

        Assert.Null((await job).Error);
        Assert.Equal("2:2", await session.RunAsync(Totals));
    }

    private static bool IsMarkedComplete(GridHub hub) => hub.Store.Paths("datasets").Contains("squares/_SUCCESS");

    private static async Task<long> RowsAsync(GridHub hub) =>
        (await hub.Service<TableCommitter>().FindLogAsync("squares", default))?.Files.Values.Sum(f => DeltaStatistics.Rows(f.Stats)) ?? 0;
}
