using System.Globalization;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>The promise: a report has each delivered row once, or it is not healthy.</summary>
[Trait("Tier", "Full")]
public sealed class MishapTests(ITestOutputHelper output)
{
    public static TheoryData<int> Seeds => TestTier.Seeds(count: 6, gate: 1);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Report_AfterRandomMishaps_IsRightOrUnhealthy(int number)
    {
        var seed = TestTier.Seed(0) + number;
        var random = new Random(seed);
        await using var cluster = await TestCluster.StartAsync(seed, hosts: 2);
        var session = new ClusterSession(cluster);
        var folder = new DeliveryFolder(cluster, "sales");
        var shops = new ShopModel(folder, session, random);
        var strict = number % 2 == 0 ? ", new_columns = 'reject', missing_columns = 'reject', duplicates = 'reject'" : "";
        await session.RunAsync(
            $"create table sales (day date, shop int, amount decimal(12,2)) with (date_order = 'dmy'{strict})",
            "create materialized view report as select shop, sum(amount) as revenue from sales group by shop");
        await folder.SubscribeAsync("refresh", "refresh materialized view report");
        Mishap[] mishaps = [.. Enum.GetValues<Mishap>(), .. random.GetItems(Enum.GetValues<Mishap>(), TestTier.Count(0, 15))];
        random.Shuffle(mishaps);
        foreach (var _ in ShopModel.Months) await shops.DeliverAsync();
        await folder.LoadAsync();
        foreach (var month in ShopModel.Months) await ReportAsync(month);
        await CheckAsync();

        foreach (var mishap in mishaps)
        {
            output.WriteLine($"{mishap}");
            await shops.ApplyAsync(mishap);
            await shops.DeliverAsync();
            await CheckAsync();
            if (shops.Repairs.Count > 0 && random.Next(4) > 0) await RepairAsync();
        }

        await RepairAsync();
        foreach (var month in ShopModel.Months) await ReportAsync(month);
        Assert.Empty(await ReadMonthlyWarningsAsync(folder, shops));

        async Task ReportAsync(int month) => Assert.Equal(new Reply.Done(), await session.SendAsync(HttpMethod.Post, "jobs", $$"""
            { "kind": "batch", "name": "monthly", "parameters": { "day": "2026-{{month}}-01" },
              "query": ["select last_day(day) as month_end, sum(amount) as revenue from sales",
                        "where last_day(day) = last_day($day) group by all"],
              "output": { "dataset": "monthly", "partitionBy": ["month_end"], "mode": "replace-partitions" } }
            """));

        async Task RepairAsync()
        {
            output.WriteLine("Repairs");
            while (shops.Repairs.TryDequeue(out var repair)) await repair();
            await CheckAsync();
        }

        async Task CheckAsync()
        {
            cluster.Storage.Faults = new StorageFaults(Delayed: 0.05, Repeated: 0.03);
            await folder.LoadAsync();
            await ReadWarningsAsync(folder, shops);
            await folder.RunSubscriptionsAsync();
            var warnings = await ReadWarningsAsync(folder, shops);
            Assert.True(shops.Repairs.Count > 0 || warnings.Count == 0, string.Join('\n', warnings));
            await ReportAsync(ShopModel.Months[random.Next(ShopModel.Months.Count)]);
            await ReadMonthlyWarningsAsync(folder, shops);
        }
    }

    // While no file is amiss, a wrong month must be named itself: a warning about the other month does not count.
    private static async Task<IReadOnlyList<string>> ReadMonthlyWarningsAsync(DeliveryFolder folder, ShopModel shops)
    {
        var result = await folder.QueryAsync("select month(month_end)::int, coalesce(revenue, 0)::text from monthly");
        var warnings = result.Warnings ?? [];
        Assert.Equal(ShopModel.Months.Count, result.Rows.Count);
        foreach (var row in result.Rows)
        {
            var (month, revenue) = (row[0].GetInt32(), decimal.Parse(row[1].GetString()!, CultureInfo.InvariantCulture));
            if (revenue == shops.TotalOf(month)) continue;
            var cause = shops.Repairs.Count > 0 ? "" : $"month_end=2026-{month}";
            Assert.Contains(warnings, warning => warning.Contains(cause, StringComparison.Ordinal));
        }

        return warnings;
    }

    private static async Task<IReadOnlyList<string>> ReadWarningsAsync(DeliveryFolder folder, ShopModel shops)
    {
        var result = await folder.QueryAsync("select coalesce(sum(revenue), 0)::text from report");
        Assert.Equal((await folder.DescribeAsync("report")).Warnings, result.Warnings);
        if (result.Warnings is null) Assert.Equal(shops.Total, decimal.Parse(result.Rows[0][0].GetString()!, CultureInfo.InvariantCulture));
        return result.Warnings ?? [];
    }
}
