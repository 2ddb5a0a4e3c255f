using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>Each partition of a report is stale exactly while its source has other rows of its period.</summary>
[Trait("Tier", "Full")]
public sealed class ReportPeriodTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string OfMonth = "last_day(day) = last_day($day)";
    private const string Header = "day,amount\n";

    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task Month_IsStaleFromItsOwnLateFile_UntilItIsComputedAgain()
    {
        var folder = new DeliveryFolder(_cluster, "sales");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-11-03,100\n");
        await ReportAsync("sales", "2026-11-01");
        await folder.DeliverAsync("12-03.csv", $"{Header}2026-12-03,7\n");
        await folder.DeliverAsync("12-03.csv", $"{Header}2026-12-03,80\n");
        Assert.Null(await WarningAsync("sales_report"));
        Assert.Equal("Fresh", await folder.LineageStateAsync("sales_report"));

        await folder.DeliverAsync("11-04.csv", $"{Header}2026-11-04,50\n");
        await ReportAsync("sales", "2026-12-01");
        Assert.Contains("1 partition (month_end=2026-11-30)", await WarningAsync("sales_report"), StringComparison.Ordinal);
        Assert.Equal("Stale", await folder.LineageStateAsync("sales_report"));

        await ReportAsync("sales", "2026-11-15");
        Assert.Null(await WarningAsync("sales_report"));
        Assert.Equal("150 80", await _session.RunAsync("select total from sales_report"));
        Assert.Equal(2, ReadRecord.Of(await FindAsync("sales_report")).Count);

        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Post, "datasets/sales_report/restore?version=1"));
        Assert.Contains("month_end=2026-11-30", await WarningAsync("sales_report"), StringComparison.Ordinal);
        await folder.DeleteFileAsync("12-03.csv");
        Assert.Contains("2 partitions", await WarningAsync("sales_report"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("first", "date", false)]
    [InlineData("later", "date", true)]
    [InlineData("timed", "timestamp", true)]
    public async Task Month_WhoseRunFoundNoRows_IsStaleFromItsLateFile_UntilItIsComputedAgain(string table, string type, bool isSecond)
    {
        var (folder, report) = (new DeliveryFolder(_cluster, table), $"{table}_report");
        await _session.RunAsync($"create table {table} (day {type}, amount int)");
        await folder.DeliverAsync("10-03.csv", $"{Header}2026-10-03,1\n");
        if (isSecond) await ReportAsync(table, "2026-10-01");
        await ReportAsync(table, "2026-11-01");
        await folder.DeliverAsync("12-03.csv", $"{Header}2026-12-03,7\n");
        await ReportAsync(table, "2027-01-01");
        Assert.Null(await WarningAsync(report));

        await folder.DeliverAsync("11-04.csv", $"{Header}2026-11-04,50\n");
        Assert.Contains("1 period in which the job found no rows (2026-11-", await WarningAsync(report), StringComparison.Ordinal);
        await ReportAsync(table, "2026-12-01");
        Assert.Contains("1 period in which the job found no rows (2026-11-", await WarningAsync(report), StringComparison.Ordinal);

        await ReportAsync(table, "2026-11-15");
        Assert.Null(await WarningAsync(report));
        Assert.Single(ReadRecord.Of(await FindAsync(report)), record => record.IsOfEmptyPeriod());
    }

    [Fact]
    public async Task EmptyMonth_IsCovered_OnlyByARunThatReadsAllOfIt()
    {
        var folder = new DeliveryFolder(_cluster, "gaps");
        await folder.DeliverAsync("10-03.csv", $"{Header}2026-10-03,1\n");
        await ReportAsync("gaps", "2026-11-01");
        await folder.DeliverAsync("11-30.csv", $"{Header}2026-11-30,50\n");

        await ReportAsync("gaps", "2026-11-30", filter: "day < $day::date");
        Assert.Contains("found no rows", await WarningAsync("gaps_report"), StringComparison.Ordinal);

        await ReportAsync("gaps", "2026-11-30", filter: "day <= $day::date");
        Assert.Null(await WarningAsync("gaps_report"));
    }

    [Fact]
    public async Task Month_ThatACorrectionHasEmptied_IsFreshOnceItsRowsAreDeleted_AndStillWatched()
    {
        var folder = new DeliveryFolder(_cluster, "voided");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-11-03,100\n");
        await ReportAsync("voided", "2026-11-01");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-12-03,100\n");
        var rejected = Assert.IsType<Reply.Failed>(await TryReportAsync("voided", "2026-11-01"));

        await _session.RunAsync(rejected.Message[rejected.Message.IndexOf("DELETE", StringComparison.Ordinal)..].Split(',')[0]);
        await ReportAsync("voided", "2026-11-01");
        Assert.Equal("", await _session.RunAsync("from voided_report"));
        Assert.Null(await WarningAsync("voided_report"));

        await folder.DeliverAsync("11-04.csv", $"{Header}2026-11-04,50\n");
        Assert.NotNull(await WarningAsync("voided_report"));
    }

    [Theory]
    [InlineData("merged", "date", "correction")]
    [InlineData("erased", "timestamp", "file")]
    [InlineData("pruned", "date", "rows")]
    public async Task Month_ThatACompactionHasMergedWithAnother_IsStaleOnlyWhenItLosesRows(string table, string type, string removal)
    {
        var folder = new DeliveryFolder(_cluster, table);
        await _session.RunAsync($"create table {table} (day {type}, amount int)");
        foreach (var day in (string[])["10-03", "11-03", "11-04", "12-03", "12-04"])
            await folder.CopyAsync($"{day}.csv", $"{Header}2026-{day},100\n");
        await folder.LoadAsync();
        await ReportAsync(table, "2026-11-01");
        await _session.RunAsync($"optimize {table}");
        await _cluster.SettleAsync();
        Assert.Single((await FindAsync(table))!.Files);

        await RemoveAsync("12-03");
        await RemoveAsync("10-03");
        Assert.Null(await WarningAsync($"{table}_report"));

        await RemoveAsync("11-04");
        Assert.Contains("month_end=2026-11-30", await WarningAsync($"{table}_report"), StringComparison.Ordinal);

        Task RemoveAsync(string day) => removal switch
        {
            "correction" => folder.DeliverAsync($"{day}.csv", $"{Header}2027-{day},1\n"),
            "file" => folder.DeleteFileAsync($"{day}.csv"),
            _ => _session.RunAsync($"delete from {table} where day = '2026-{day}'"),
        };
    }

    [Fact]
    public async Task Month_InAMergedFile_IsStaleAfterAnUpdateThatKeepsItsNumberOfRows()
    {
        var folder = new DeliveryFolder(_cluster, "edited");
        await folder.DeliverAsync("a.csv", $"{Header}2026-11-03,100\n2026-12-03,7\n");
        await ReportAsync("edited", "2026-11-01");

        await _session.RunAsync("update edited set amount = 90 where amount = 100");

        Assert.NotNull(await WarningAsync("edited_report"));
    }

    [Theory]
    [InlineData("value", "x.csv", "day,amount\n2026-12-03,VOID\n", false)]
    [InlineData("header", "x.csv", "day,price\n2026-12-03,7\n", false)]
    [InlineData("spanning", "x.csv", "day,amount\n2026-11-30,1\n2026-12-03,VOID\n", true)]
    [InlineData("undated", "x.csv", "date,amount\n2026-12-03,7\n", true)]
    [InlineData("misdated", "x.csv", "day,amount\n2026-12-03,7\n2026-12-32,7\n", true)]
    [InlineData("cut", "x.csv", "day,amount\n2026-12-03,VOID\n2026-12-03", true)]
    [InlineData("correcting", "11-03.csv", "day,amount\n2026-12-03,VOID\n", true)]
    public async Task RejectedFile_DegradesAnotherMonth_OnlyIfItMayConcernThat(string name, string file, string text, bool concerns)
    {
        var table = $"with_{name}";
        var folder = new DeliveryFolder(_cluster, table);
        await _session.RunAsync($"create table {table} (day date, amount int)");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-11-03,100\n");
        await ReportAsync(table, "2026-11-01");
        await _session.RunAsync(
            $"create materialized view {table}_view as from {table} where month(day) = 11", $"create table {table}_all as from {table}",
            $"create table {table}_both as from {table} where month(day) = 11 union all from {table}_all");

        await folder.DeliverAsync(file, text);

        Assert.Equal($"{file}:not loaded", await _session.RunAsync(
            $"select file_name, state from information_schema.files where table_name = '{table}' and state <> 'loaded'"));
        Assert.Equal(concerns, await WarningAsync($"{table}_report") is not null);
        Assert.Equal(concerns, await WarningAsync($"{table}_view") is not null);
        Assert.NotNull(await WarningAsync($"{table}_all"));
        Assert.NotNull(await WarningAsync($"{table}_both"));
        await ReportAsync(table, "2026-12-01");
        Assert.Contains($"'{file}'", await WarningAsync($"{table}_report"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Month_StaysStale_WhenAStatementAddsToAnotherMonth()
    {
        var folder = new DeliveryFolder(_cluster, "fees");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-11-03,100\n");
        await folder.DeliverAsync("12-03.csv", $"{Header}2026-12-03,7\n");
        await ReportAsync("fees", "2026-11-01");
        await ReportAsync("fees", "2026-12-01");
        await folder.DeliverAsync("11-04.csv", $"{Header}2026-11-04,50\n");

        await _session.RunAsync(
            "insert into fees_report by name select last_day(day) as month_end, -amount as total from fees where amount = 7");

        Assert.Contains("1 partition (month_end=2026-11-30)", await WarningAsync("fees_report"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a", "", "day between '2026-11-01' and '2026-11-30'", true)]
    [InlineData("b", "", "strftime(sold, '%Y-%m') = '2026-11' and who = 'zoe'", true)]
    [InlineData("c", "partitioned by (month)", "month % 12 = 11", true)]
    [InlineData("d", "", "hour(sold) = 9", false)]
    [InlineData("e", "", "month(day) = 11 or who = 'zoe'", false)]
    public async Task View_IgnoresAnotherMonth_OnlyIfItsFilterShowsThat(string name, string partitions, string filter, bool ignores)
    {
        await _session.RunAsync(
            $"create table {name} (day date, sold timestamp, month int, who text) {partitions}",
            $"create materialized view {name}_view as select count(*) as n from {name} where {filter}",
            $"insert into {name} values ('2026-11-03', '2026-11-03 09:00', 11, 'zoe')", $"refresh materialized view {name}_view",
            $"insert into {name} values ('2026-12-03', '2026-12-03 09:00', 12, 'zoe')");
        Assert.Equal(ignores, await WarningAsync($"{name}_view") is null);
        var periods = ViewState.Of(await FindAsync($"{name}_view"))!.Periods;
        Assert.DoesNotContain("zoe", JsonSerializer.Serialize(periods), StringComparison.Ordinal);

        await _session.RunAsync($"delete from {name} where month = 11");

        Assert.NotNull(await WarningAsync($"{name}_view"));
    }

    [Fact]
    public async Task Copy_OfDeliveredRows_IsStaleAfterAnyChange_UntilAStatementCatchesUp()
    {
        await new DeliveryFolder(_cluster, "tills").DeliverAsync("a.csv", $"{Header}2026-11-03,100\n");
        await _session.RunAsync("create table till_copy as from tills", "insert into tills values ('2026-11-04', 5)");
        Assert.NotNull(await WarningAsync("till_copy"));

        await _session.RunAsync("insert into till_copy from tills where amount = 5");

        Assert.Null(await WarningAsync("till_copy"));
    }

    [Fact]
    public async Task Report_ThatATransactionSwapsIn_HasOnlyItsOwnRecord()
    {
        var folder = new DeliveryFolder(_cluster, "cash");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-11-03,100\n");
        await _session.RunAsync("create table closing as from cash where month(day) = 11", "insert into cash values ('2026-11-04', 5)");

        await _session.RunAsync(
            "create table draft as from cash where month(day) = 11", "begin", "alter table closing rename to earlier",
            "alter table draft rename to closing", "commit", "insert into cash values ('2026-12-04', 5)");

        Assert.Null(await WarningAsync("closing"));
        Assert.NotNull(await WarningAsync("earlier"));
        await _session.RunAsync("insert into cash values ('2026-11-05', 5)");
        Assert.NotNull(await WarningAsync("closing"));
    }

    [Fact]
    public async Task Month_StaysFresh_AfterTheCommitsOfItsSourceHaveExpired()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var session = new ClusterSession(cluster);
        var folder = new DeliveryFolder(cluster, "old");
        await folder.DeliverAsync("11-03.csv", $"{Header}2026-11-03,100\n");
        await session.RunAsync(
            "create table november as from old where month(day) = 11", "insert into old values ('2026-12-03', 7)", "optimize old");
        await cluster.PassDaysAsync(1);
        var table = (await cluster.AnyHost().Get<DatasetCatalog>().Log.FindAsync("old", default))!;
        await cluster.AnyHost().Get<DatasetListing>().Upkeep.ForgetPastAsync(table, default);

        await cluster.RestartAsync(new(0, "", "", ""));

        Assert.Null((await folder.QueryAsync("from november")).Warnings);
        await session.RunAsync("insert into old values ('2026-11-04', 1)");
        await cluster.SettleAsync();
        Assert.NotNull((await folder.QueryAsync("from november")).Warnings);
    }

    private Task<DeltaSnapshot?> FindAsync(string table) => _cluster.AnyHost().Get<DatasetCatalog>().Log.FindAsync(table, default);

    private async Task<string?> WarningAsync(string table)
    {
        await _cluster.SettleAsync();
        return (await new DeliveryFolder(_cluster, table).QueryAsync($"from {table}")).Warnings?.Single();
    }

    private async Task ReportAsync(string table, string day, string filter = OfMonth) =>
        Assert.Equal(new Reply.Done(), await TryReportAsync(table, day, filter));

    private Task<Reply> TryReportAsync(string table, string day, string filter = OfMonth) =>
        _session.SendAsync(HttpMethod.Post, "jobs", $$"""
        { "kind": "batch", "name": "report", "parameters": { "day": "{{day}}" },
          "query": ["select last_day(day) as month_end, sum(amount) as total from {{table}}",
                    "where {{filter}} group by all"],
          "output": { "dataset": "{{table}}_report", "partitionBy": ["month_end"], "mode": "replace-partitions" } }
        """);
}
