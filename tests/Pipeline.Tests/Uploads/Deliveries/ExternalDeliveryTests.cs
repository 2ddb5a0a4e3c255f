using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>What COPY INTO loads in doubt, or does not load, shows in the table's health.</summary>
[Trait("Tier", "Full")]
public sealed class ExternalDeliveryTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Theory]
    [InlineData("append", "delete from fix_append where shop = 1", "1:300 2:20")]
    [InlineData("skip", "select 1", "1:1 2:20")]
    public async Task CorrectedFile_IsListedWhileOthersLoad_UntilTheUserDecides(string clause, string before, string expected)
    {
        var table = $"fix_{clause}";
        var (folder, load) = (new DeliveryFolder(shared.Cluster, table), $"copy into {table} from 'lake:{table}'");
        Write(table, "a.csv", "shop,n\n1,1\n");
        await _session.RunAsync($"create table {table} (shop int, n int) with (decimal = 'point')", load);
        Write(table, "a.csv", "shop,n\n1,300\n");
        Write(table, "b.csv", "shop,n\n2,20\n");

        Assert.Equal("1:1 2:20", await _session.RunAsync(load, load, $"from {table}"));
        Assert.Equal($"lake:{table}/a.csv:flagged lake:{table}/b.csv:loaded", await folder.StatesAsync());
        Assert.Contains("ON CHANGE APPEND", Assert.Single((await folder.QueryAsync($"from {table}")).Warnings!), StringComparison.Ordinal);

        Assert.Equal(expected, await _session.RunAsync(before, $"{load} on change {clause}", load, $"from {table}"));
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    [Theory]
    [InlineData("short_row", "shop,n\n2,20\n2", "truncated")]
    [InlineData("short_header", "shop\n2\n", "lacks the values of 'n'.")]
    public async Task DefectiveFile_WithoutLoadOptions_IsFlaggedUntilItIsLoadedAgain(string table, string content, string words)
    {
        var (folder, load) = (new DeliveryFolder(shared.Cluster, table), $"copy into {table} from 'lake:{table}'");
        Write(table, "a.csv", "shop,n\n1,1\n");
        Write(table, "b.csv", content);

        await _session.RunAsync($"create table {table} (shop int, n int, tax int default 7)", load);

        Assert.Equal($"lake:{table}/b.csv:flagged", await folder.StatesAsync());
        Assert.Contains(words, Assert.Single((await folder.QueryAsync($"from {table}")).Warnings!), StringComparison.Ordinal);
        Write(table, "b.csv", "shop,n\n2,20000\n");
        await _session.RunAsync($"delete from {table} where shop = 2", $"{load} on change append");
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    [Fact]
    public async Task ScheduledLoad_ThatFails_ShowsInTheHealthUntilOneSucceeds()
    {
        var folder = new DeliveryFolder(shared.Cluster, "hourly");
        Write("hourly", "a.csv", "shop,n\n1,1\n");
        await _session.RunAsync("create table hourly (shop int, n int)", "copy into hourly from 'lake:hourly' schedule every 1 hour");

        Assert.Equal("Failed", await HealthAfterAsync("shop,amount\n2,20\n"));
        Assert.Null(await HealthAfterAsync("shop,n\n2,20\n"));
        Assert.Equal("1:1 2:20", await _session.RunAsync("from hourly"));

        async Task<string?> HealthAfterAsync(string content)
        {
            Write("hourly", "b.csv", content);
            shared.Cluster.Clock.Advance(TimeSpan.FromHours(1));
            await shared.Cluster.AnyHost().Services.GetRequiredService<ScheduleService>().StartDueAsync(shared.Cluster.Hub.Client, default);
            await folder.RunSubscriptionsAsync();
            return (await folder.DescribeAsync()).Health;
        }
    }

    private void Write(string folder, string file, string content) =>
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(shared.Cluster.Lake, folder)).FullName, file), content);
}
