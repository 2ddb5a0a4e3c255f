using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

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
    [InlineData("short_row", "shop,n\n2,20\n2\n", "truncated")]
    [InlineData("short_header", "shop\n2\n", "lacks the values of 'n'.")]
    public async Task DefectiveFile_WithoutLoadOptions_IsFlaggedUntilItIsLoadedAgain(string table, string content, string words)
    {
        var (folder, load) = (new DeliveryFolder(shared.Cluster, table), $"copy into {table} from 'lake:{table}'");
        Write(table, "a.csv", "shop,n\n1,1\n");
        Write(table, "b.csv", content);

        await _session.RunAsync($"create table {table} (shop int, n int, tax int default 7)", load);

        Assert.Equal($"lake:{table}/a.csv:loaded lake:{table}/b.csv:flagged", await folder.StatesAsync());
        Assert.Contains(words, Assert.Single((await folder.QueryAsync($"from {table}")).Warnings!), StringComparison.Ordinal);
        Write(table, "b.csv", "shop,n\n2,20000\n");
        await _session.RunAsync($"delete from {table} where shop = 2", $"{load} on change append");
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    [Theory]
    [InlineData("moved_text", "a.csv", "archive/first.csv")]
    [InlineData("moved_packed", "a.csv", "archive/a.csv.gz")]
    [InlineData("moved_parquet", "a.parquet", "archive/a.parquet")]
    public async Task File_WithoutLoadOptions_CountsOnceWhenTouchedOrMoved_AndItsCopyIsNotLoaded(string table, string name, string archived)
    {
        var (folder, load) = (new DeliveryFolder(shared.Cluster, table), $"copy into {table} from 'lake:{table}'");
        using var duck = new DuckDb();
        Save(name);
        await _session.RunAsync($"create table {table} (n int)", load);
        File.SetLastWriteTimeUtc(PathOf(table, name), DateTime.UtcNow.AddDays(-1));
        await _session.RunAsync(load);

        File.Delete(PathOf(table, name));
        Save(archived);
        Assert.Equal("10", await _session.RunAsync(load, load, $"from {table}"));
        Assert.Equal($"lake:{table}/{archived}:loaded", await folder.StatesAsync());

        Save($"copy/{name}");
        var reply = await _session.TryAsync(load);

        // A copy of another size shows only at the commit.
        var result = await folder.QueryAsync($"from {table}");
        Assert.Single(result.Rows);
        if (archived.EndsWith(".gz", StringComparison.Ordinal)) Assert.Contains("equal others", $"{reply}", StringComparison.Ordinal);
        else Assert.Contains("same content", Assert.Single(result.Warnings!), StringComparison.Ordinal);

        void Save(string file) => duck.Run($"copy (select 10 n) to '{PathOf(table, file)}'");
    }

    [Theory]
    [InlineData("undecided", "", "Degraded", "1 300")]
    [InlineData("declined", "on change skip", null, "1")]
    public async Task CorrectedFile_ThatIsMoved_KeepsItsState(string table, string clause, string? health, string appended)
    {
        var load = $"copy into {table} from 'lake:{table}'";
        Write(table, "a.csv", "n\n1\n");
        await _session.RunAsync($"create table {table} (n int) with (decimal = 'point')", load);
        Write(table, "a.csv", "n\n300\n");
        await _session.RunAsync($"{load} {clause}");

        File.Move(PathOf(table, "a.csv"), PathOf(table, "archive/a.csv"));

        Assert.Equal("1", await _session.RunAsync(load, load, $"from {table}"));
        Assert.Equal(health, (await new DeliveryFolder(shared.Cluster, table).DescribeAsync()).Health);
        Assert.Equal(appended, await _session.RunAsync($"{load} on change append", $"from {table}"));
    }

    [Fact]
    public async Task File_ThatIsArchivedForTheNextOfItsName_CountsOnce()
    {
        const string Load = "copy into rotated from 'lake:rotated' on change append";
        Write("rotated", "today.csv", "n\n1\n");
        await _session.RunAsync("create table rotated (n int)", Load);

        File.Move(PathOf("rotated", "today.csv"), PathOf("rotated", "archive/monday.csv"));
        Write("rotated", "today.csv", "n\n20\n");

        Assert.Equal("1 20", await _session.RunAsync(Load, "from rotated"));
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

    [Theory]
    [InlineData("renamed", "tuesday.parquet", "not loaded")]
    [InlineData("archived", "2026/monday.parquet", "loaded")]
    public async Task LargeParquetFile_WithTheFooterOfOneThatIsGone_IsMovedOnlyUnderItsName(string table, string name, string state)
    {
        using var duck = new DuckDb();
        duck.Write("select hash(range) as n from range(200000)", PathOf(table, "monday.parquet"));
        await _session.RunAsync($"create table {table} (n ubigint)", $"copy into {table} from 'lake:{table}'");

        File.Move(PathOf(table, "monday.parquet"), PathOf(table, name));

        Assert.Equal("200000", await _session.RunAsync($"copy into {table} from 'lake:{table}'", $"select count(*) from {table}"));
        Assert.Contains($"{name}:{state}", await new DeliveryFolder(shared.Cluster, table).StatesAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("twin_named", "b.csv", "2,2", true, "2:2")]
    [InlineData("twin_matched", "b*.csv", "2,2", true, "2:2")]
    [InlineData("twin_copied", "b.csv", "1,1", true, "")]
    [InlineData("twin_moved", "b.csv", "1,1", false, "")]
    public async Task File_WithTheSizeAndTimeOfOneFromBeforeATruncate_IsLoadedIfThatHasOtherContent(
        string table, string source, string row, bool firstStays, string expected)
    {
        Write(table, "a.csv", "shop,n\n1,1\n");
        Write(table, "b.csv", $"shop,n\n{row}\n");
        File.SetLastWriteTimeUtc(PathOf(table, "b.csv"), File.GetLastWriteTimeUtc(PathOf(table, "a.csv")));
        await _session.RunAsync($"create table {table} (shop int, n int)", $"copy into {table} from 'lake:{table}/a.csv'");
        await _session.RunAsync($"truncate {table}");
        if (!firstStays) File.Delete(PathOf(table, "a.csv"));

        Assert.Equal(expected, await _session.RunAsync($"copy into {table} from 'lake:{table}/{source}'", $"from {table}"));
    }

    private void Write(string folder, string file, string content) => File.WriteAllText(PathOf(folder, file), content);

    private string PathOf(string folder, string file)
    {
        var path = Path.Combine(shared.Cluster.Lake, folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
