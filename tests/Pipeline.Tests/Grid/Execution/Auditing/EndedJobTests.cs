using System.Net;
using System.Text.RegularExpressions;
using Pipeline.Grid.Scheduling;
using Pipeline.Storage;
using Pipeline.Tests.Grid.Scale;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Grid.Auditing;

/// <summary>An ended job and its table say when their rows rest on hosts that are no longer believed.</summary>
[Trait("Tier", "Full")]
public sealed class EndedJobTests
{
    private const string Output = """, "output": { "dataset": "squares", "mode": "replace" }""";
    private const string TableWarning = "has 3 rows that only caught or banned hosts have computed.";

    [Fact]
    public async Task Bans_OfAWholeQuorumAfterTheEnd_FlagJobAndTableUntilOneIsReadmitted()
    {
        await using var grid = await GridCluster.StartAsync(instances: 2);
        var volunteers = await grid.JoinAsync(2);
        await RunAsync(grid, "job", volunteers);
        var hosts = (await grid.Cluster.AnyHost().Get<IGridScheduler>().HostsAsync(2, default)).Select(one => one.Host).ToList();
        Assert.Equal("3", await new ClusterSession(grid.Cluster).RunAsync($"""
            select count(*) from squares where list_contains(string_split(grid_hosts, ','), '{hosts[0].HostId}')
              and contains(grid_volunteers, '{hosts[1].VolunteerId}') and starts_with(grid_result, 'job-')
            """));

        await PostAsync(grid, $"hosts/{hosts[0].HostId}/ban");
        Assert.Equal((false, false), await WarningsAsync(grid));
        await PostAsync(grid, $"volunteers/{hosts[1].VolunteerId}/ban");
        Assert.Equal((true, true), await WarningsAsync(grid));
        await PostAsync(grid, $"volunteers/{hosts[1].VolunteerId}/readmit");
        Assert.Equal((false, false), await WarningsAsync(grid));
    }

    [Fact]
    public async Task Catch_InALaterJob_FlagsWhatTheHostDecidedAlone_UntilAJobReplacesTheRows()
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        var volunteers = await grid.JoinAsync(3);
        await RunAsync(grid, "job", volunteers[..1], """, "minQuorum": 1""");

        volunteers[0].Compute = unit => SquareApplication.Answer(unit + 1);
        var later = grid.Cluster.WaitForJobAsync(await grid.SubmitAsync("later", units: 1));
        await volunteers[0].WorkAsync();
        await grid.WorkAsync(volunteers[1..], later);
        Assert.Equal((true, true), await WarningsAsync(grid));

        await RunAsync(grid, "again", volunteers[1..]);
        Assert.Equal((true, false), await WarningsAsync(grid));
    }

    [Theory]
    [InlineData("alter table squares rename to kept")]
    [InlineData("create table kept as from squares; drop table squares")]
    public async Task Ban_FlagsRowsThatAreInAnotherTableByNow_UntilTheHostIsReadmitted(string statements)
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        var host = await RunAloneAsync(grid, await grid.JoinAsync(1));
        foreach (var statement in statements.Split(';')) await new ClusterSession(grid.Cluster).RunAsync(statement);

        await PostAsync(grid, $"hosts/{host}/ban");
        Assert.Equal((true, true), await WarningsAsync(grid, "kept"));
        await PostAsync(grid, $"hosts/{host}/readmit");
        Assert.Equal((false, false), await WarningsAsync(grid, "kept"));
    }

    [Fact]
    public async Task Restore_OfRowsThatWereReplacedBeforeTheBan_FlagsTheTable()
    {
        await using var grid = await GridCluster.StartAsync(instances: 1);
        var volunteers = await grid.JoinAsync(3);
        var host = await RunAloneAsync(grid, volunteers[..1]);
        var app = grid.Cluster.AnyHost();
        var version = (await app.Get<DatasetCatalog>().FindAsync("squares", default)).Version;
        await RunAsync(grid, "again", volunteers[1..]);
        await PostAsync(grid, $"hosts/{host}/ban");
        Assert.Equal((true, false), await WarningsAsync(grid));

        Assert.Equal(HttpStatusCode.OK, (await app.SendAsync(HttpMethod.Post, $"datasets/squares/restore?version={version}")).Status);

        Assert.Equal((true, true), await WarningsAsync(grid));
    }

    // Returns the id of the host.
    private static async Task<string> RunAloneAsync(GridCluster grid, SimulatedVolunteer[] volunteer)
    {
        await RunAsync(grid, "job", volunteer, """, "minQuorum": 1""");
        return await new ClusterSession(grid.Cluster).RunAsync("select distinct grid_hosts from squares");
    }

    private static async Task RunAsync(GridCluster grid, string id, SimulatedVolunteer[] volunteers, string fields = "") =>
        await grid.WorkAsync(volunteers, grid.Cluster.WaitForJobAsync(await grid.SubmitAsync(id, units: 3, Output + fields)));

    private static async Task PostAsync(GridCluster grid, string path) =>
        Assert.Equal(HttpStatusCode.NoContent, (await grid.Cluster.AnyHost().SendAsync(HttpMethod.Post, $"grid/{path}")).Status);

    private static async Task<(bool OfJob, bool OfTable)> WarningsAsync(GridCluster grid, string name = "squares")
    {
        var ofJob = (await grid.Cluster.GetJobAsync("job")).Output!.Warnings ?? [];
        var table = await grid.Cluster.AnyHost().SendAsync(HttpMethod.Get, $"datasets/{name}");
        return (ofJob.Any(warning => warning.StartsWith("Rows may be wrong: 3 of 3 work units", StringComparison.Ordinal)),
            Regex.Unescape(table.Body).Contains($"Rows may be wrong: '{name}' {TableWarning}", StringComparison.Ordinal));
    }
}
