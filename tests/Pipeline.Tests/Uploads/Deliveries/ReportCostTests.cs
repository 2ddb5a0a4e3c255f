using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>What a report records, and the requests of its health, stay bounded as its runs add up.</summary>
[Trait("Tier", "Full")]
public sealed class ReportCostTests(ITestOutputHelper output)
{
    private const int Days = 300;

    private static readonly DateOnly s_first = new(2026, 1, 1);

    [Fact]
    public async Task Health_OfAReportWith300Partitions_ReadsEachCommitOnce_AndFewAfterTheDailyDuty()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "sales"));
        await AddDailyRunsAsync(cluster);
        await session.RunAsync("optimize sales");
        await cluster.SettleAsync();
        await folder.DeliverAsync("late.csv", "day,amount\n2027-05-05,1\n");
        await session.RunAsync("optimize sales");
        await cluster.SettleAsync();
        await folder.DeliverAsync("late.csv", "day,amount\n2027-05-05,2\n");

        var cold = await CountAsync(restarts: true, expected: null);
        var warm = await CountAsync(restarts: false, expected: null);
        await cluster.PassDaysAsync(1);
        await session.RunAsync($"delete from sales where day = '{DayAt(Days - 1)}'");
        var saved = await CountAsync(restarts: true, expected: $"1 partition (day={DayAt(Days - 1)})");

        Assert.InRange(cold, 1, Days + 60);
        Assert.InRange(warm, 1, 15);
        Assert.InRange(saved, 1, 130);

        async Task<int> CountAsync(bool restarts, string? expected)
        {
            if (restarts) await cluster.RestartAsync(new(0, "", "", ""));
            await cluster.SettleAsync();
            cluster.Storage.TakeRequests();
            var issues = await new TableHealth(cluster.AnyHost().Get<DatasetCatalog>(), usesCache: false).FindAsync("report", default);
            var requests = cluster.Storage.TakeRequests().FindAll(request => request.IsOfDatasets);
            output.WriteLine($"{requests.Count} requests, {requests.DistinctBy(request => request.Path).Count()} paths");
            if (expected is null) Assert.Empty(issues);
            else Assert.Contains(expected, Assert.Single(issues).Detail, StringComparison.Ordinal);
            return requests.Count;
        }
    }

    [Fact]
    public async Task Records_OfRunsWithoutRows_AreLimitedToTheLatest()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        await new ClusterSession(cluster).RunAsync("create table report (day date, total int) partitioned by (day)");
        var (tables, period) = (cluster.AnyHost().Get<TableCommitter>(), new PeriodFilter("true", new Dictionary<string, string>()));

        foreach (var version in Enumerable.Range(1, ReadRecord.MaxEmptyPeriods + 2))
        {
            var record = new ReadRecord([], [new SourceRead("sales", "id", version, period)], ReplacesAll: false);
            await tables.CommitAsync("report", table => new TableChange("WRITE") { Transactions = [.. record.StoreIn(table)] }, default);
        }

        var versions = ReadRecord.Of(await tables.FindLogAsync("report", default)).Select(record => (int)record.Reads[0].Version);
        Assert.Equal(Enumerable.Range(3, ReadRecord.MaxEmptyPeriods), versions.Order());
    }

    private static string DayAt(int index) => s_first.AddDays(index).ToString("O", CultureInfo.InvariantCulture);

    // One run writes all partitions. Each then gets the record of a run for its own day, which has read a version of its own.
    private static async Task AddDailyRunsAsync(TestCluster cluster)
    {
        var (session, tables) = (new ClusterSession(cluster), cluster.AnyHost().Get<TableCommitter>());
        await session.RunAsync($"create table sales as select date '{DayAt(0)}' + i::int as day, 1 as amount from range({Days}) t(i)");
        await ReportAsync("true");
        await ReportAsync($"day = '{DayAt(0)}'");
        var report = (await tables.FindLogAsync("report", default))!;
        var (read, records) = (ReadRecord.Of(report)[0].Reads.Single(), new List<DeltaTransaction>());
        foreach (var (index, file) in report.Files.Values.OrderBy(file => file.PartitionValues["day"], StringComparer.Ordinal).Index())
        {
            var position = new DeltaTransaction { AppId = "till", Version = index };
            var sales = await tables.CommitAsync("sales", _ => new TableChange("WRITE") { Transactions = [position] }, default);
            var period = read.Period! with { Predicate = read.Period.Predicate.Replace(DayAt(0), DayAt(index), StringComparison.Ordinal) };
            var record = new ReadRecord(ReadRecord.KeysOf([file]), [read with { Version = sales!.Version, Period = period }], false);
            records.Add(record.StoreIn(null).Single() with { Version = index + 1 });
        }

        await tables.CommitAsync(
            "report", table => new TableChange("WRITE") { Transactions = [.. ReadRecord.Reset(table), .. records] }, default);

        async Task ReportAsync(string filter) => Assert.Null((await session.RunJobAsync(
            $"select day, sum(amount)::int as total from sales where {filter} group by all",
            output: new { dataset = "report", partitionBy = (string[])["day"], mode = "replace-partitions" })).Error);
    }
}
