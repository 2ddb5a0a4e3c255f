using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Streams;
using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>A cluster says what it has lost, and continues.</summary>
public sealed class RecoveryTests(ITestOutputHelper output)
{
    private const string Totals = """
        { "hub": "events", "columns": { "id": "BIGINT" }, "query": "select count(*) as n, sum(id) as ids from events" }
        """;

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Hubs_WhoseFolderIsLost_AreMovedAndStreamsKeepTheirState()
    {
        await using var cluster = await EqualMembers.StartAsync();
        var (host, other) = (cluster.Members[0], cluster.Members[1]);
        await cluster.SendAsync(1, Enumerable.Range(0, 40), cluster.Token);
        await TradeStream.PutAsync(other.Http, "totals", Totals);
        await cluster.SendAsync(1, [1, 8, 15], cluster.Token);
        await TotalsAsync("[3,24]");
        // It starts behind the events of the old hub, and reads none of them.
        await TradeStream.PutAsync(other.Http, "idle", Totals);
        Assert.Contains("a move does not copy", await MoveAsync(exitCode: 8), StringComparison.Ordinal);

        await host.Process.KillAsync();
        await cluster.MetricAsync(1, "pipeline_cluster_role_members", "role=\"hubs\"", 0);
        await cluster.MetricAsync(1, "pipeline_stream_up", "stream=\"totals\"", 0);
        Directory.Delete(host.Root, recursive: true);
        await host.StartAsync(cluster.Token);
        Assert.Contains("m0 is back without their folder", Assert.Single((await cluster.GetAsync<ClusterView>(1, "api/cluster")).Warnings));

        Assert.Matches(@"m2 hosts the event hubs[\s\S]*totals\W+events", await MoveAsync(exitCode: 0));
        await cluster.SendAsync(0, Enumerable.Range(100, 14), cluster.Token);
        await TotalsAsync("[17,1515]");
        await cluster.UntilAsync(() => TradeStream.RowsAsync(other.Http, "idle"), rows => rows is ["[14,1491]"]);
        Assert.Contains("Resumed 0 streams", await MoveAsync(exitCode: 0), StringComparison.Ordinal);
        Assert.Empty((await cluster.GetAsync<ClusterView>(1, "api/cluster")).Warnings);
        await cluster.UntilAsync(
            () => TradeStream.StateAsync(other.Http, "totals"),
            state => state.Lag == 0 && state.Alarms.All(alarm => alarm.Kind == StreamAlarm.EventsLost));

        Task TotalsAsync(string row) =>
            cluster.UntilAsync(() => TradeStream.RowsAsync(other.Http, "totals"), rows => rows.SequenceEqual([row]));

        async Task<string> MoveAsync(int exitCode)
        {
            await using var command = HostProcess.Start(
                HostProcess.Command("Pipeline.Embedded", "cluster", "--move-hubs", "m2", "--root", other.Root), other.Root);
            Assert.True(await command.Ended.WaitAsync(cluster.Token) == exitCode, $"{command.Said}\n{cluster.Logs()}");
            output.WriteLine(command.Said);
            return command.Said;
        }
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Task_ThatKillsItsProcess_FailsItsJobBeforeTheLastMemberDies()
    {
        Requires.That(OperatingSystem.IsLinux(), "Its programs are those of Linux.");
        await using var cluster = await EqualMembers.StartAsync();

        await cluster.Members[0].Http.EnsureSubmittedAsync(
            "fatal", """{ "kind": "command", "name": "fatal", "command": ["sh", "-c", "sleep 1; kill -9 $PPID"] }""", cluster.Token);

        var alive = await cluster.UntilAsync(() => Task.FromResult(Alive()), members => members.Count < 2);
        var job = await cluster.UntilAsync(
            () => Assert.Single(Alive()).Http.FindAsync("fatal", cluster.Token), job => job!.Status == JobStatus.Failed);
        Assert.Contains("Members died 2 times", job!.Error!.Message, StringComparison.Ordinal);
        Assert.Equal(alive, Alive());

        List<MemberProcess> Alive() => [.. cluster.Members.Where(member => !member.Process.Ended.IsCompleted)];
    }
}
