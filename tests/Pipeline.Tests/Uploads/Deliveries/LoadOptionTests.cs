using Pipeline.Jobs;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A table says how its files are read, and knows them by their content.</summary>
[Trait("Tier", "Full")]
public sealed class LoadOptionTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task ListedFile_AfterTheStatementInItsReason_IsLoaded()
    {
        const string Statement = "ALTER TABLE \"days\" SET (date_order = 'dmy')";
        var folder = Folder("days");
        await folder.DeliverAsync("a.csv", "day,n\n02/11/2026,1\n");
        var listed = Assert.Single((await folder.DescribeAsync()).Unloaded!);
        Assert.Contains(Statement, listed.Reason + listed.Remedy, StringComparison.Ordinal);

        await _session.RunAsync(Statement);
        await folder.LoadAsync();

        Assert.Equal("2026-11-02:1", await _session.RunAsync("from days"));
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    [Fact]
    public async Task Options_ApplyToCopiesUploadsAndCopyInto()
    {
        var folder = Folder("routes");
        var inbox = Directory.CreateDirectory(Path.Combine(shared.Cluster.Lake, "inbox")).FullName;
        await _session.RunAsync("create table routes (day date, n int) with (date_order = 'mdy', exclude = 'draft*')");
        await File.WriteAllTextAsync(Path.Combine(inbox, "c.csv"), "day,n\n02/11/2026,3\n");
        await File.WriteAllTextAsync(Path.Combine(inbox, "draft.csv"), "day,n\n02/11/2026,4\n");

        await folder.CopyAsync("old/Draft.csv", "day,n\n02/11/2026,5\n");
        await folder.DeliverAsync("a.csv", "day,n\n02/11/2026,1\n");
        await _session.SendAsync(HttpMethod.Put, "datasets/routes/files/b.csv", "day,n\n02/11/2026,2\n");
        await _session.SendAsync(HttpMethod.Post, "datasets/routes/complete");
        await _session.RunAsync("copy into routes from 'lake:inbox'");

        Assert.Equal("2026-02-11:1 2026-02-11:2 2026-02-11:3", await _session.RunAsync("from routes"));
        Assert.Contains("date_order = 'mdy'", await _session.RunAsync("show create table routes"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cut", "shop,amount\n2,20\n3", "truncated")]
    [InlineData("twice", "shop,amount\n1,10\n", "same content")]
    public async Task Upload_OfATableThatOnlyWarns_ShowsInTheHealthUntilItIsCorrected(string table, string content, string words)
    {
        var folder = Folder(table);
        await _session.RunAsync($"create table {table} (shop int, amount int) with (missing_columns = 'warn', duplicates = 'warn')");
        await UploadAsync("a.csv", "shop,amount\n1,10\n");

        await UploadAsync("b.csv", content);

        Assert.Equal("a.csv:loaded b.csv:flagged", await folder.StatesAsync());
        Assert.Contains(words, Assert.Single((await folder.QueryAsync($"from {table}")).Warnings!), StringComparison.Ordinal);
        await UploadAsync("b.csv", "shop,amount\n2,20\n3,30\n");
        Assert.Equal("1:10 2:20 3:30", await _session.RunAsync($"from {table}"));
        Assert.Null((await folder.DescribeAsync()).Health);

        async Task UploadAsync(string name, string text)
        {
            await _session.SendAsync(HttpMethod.Put, $"datasets/{table}/files/{name}", text);
            await _session.SendAsync(HttpMethod.Post, $"datasets/{table}/complete");
            shared.Cluster.Clock.Advance(TableHealth.CachedFor);
        }
    }

    [Fact]
    public async Task CopyInto_KnowsFilesByTheirContent_AndListsThoseThatItSkips()
    {
        const string Load = "copy into pulled from 'lake:shops' on_error = skip_file";
        var folder = Folder("pulled");
        Directory.CreateDirectory(PathOf("old"));
        await File.WriteAllTextAsync(PathOf("a.csv"), "shop,n\n1,1\n");
        await File.WriteAllTextAsync(PathOf("b.csv"), "shop,n\n2,20\n");
        await _session.RunAsync("create table pulled (shop int, n int) with (missing_columns = 'reject')", Load);

        File.Copy(PathOf("a.csv"), PathOf("a2.csv"));
        await File.WriteAllTextAsync(PathOf("c.csv"), "shop,n\n3,300\n3");
        await _session.RunAsync(Load);
        Assert.Equal(
            "lake:shops/a.csv:loaded lake:shops/a2.csv:not loaded lake:shops/b.csv:loaded lake:shops/c.csv:not loaded",
            await folder.StatesAsync());
        Assert.Equal("Degraded", (await folder.DescribeAsync()).Health);

        File.Delete(PathOf("a2.csv"));
        File.Move(PathOf("a.csv"), PathOf("old/a.csv"));
        File.SetLastWriteTimeUtc(PathOf("b.csv"), DateTime.UtcNow.AddDays(-1));
        await File.WriteAllTextAsync(PathOf("c.csv"), "shop,n\n3,300\n3,4000\n");
        Assert.Equal("4321", await _session.RunAsync(Load, Load, "select sum(n) from pulled"));
        Assert.Null((await folder.DescribeAsync()).Health);

        string PathOf(string file) => Path.Combine(shared.Cluster.Lake, "shops", file);
    }

    [Theory]
    [InlineData("colour = 'red'", "The options are")]
    [InlineData("date_order = 'soon'", "Use 'dmy' or 'mdy'")]
    [InlineData("duplicates = 'skip'", "Use 'allow' or")]
    public async Task Option_ThatIsNotValid_IsRejected(string option, string expected) =>
        Assert.Contains(expected, $"{await _session.TryAsync($"create table bad (n int) with ({option})")}", StringComparison.Ordinal);

    [Fact]
    public async Task FirstDelivery_WithOneBadFile_LoadsTheOthers()
    {
        var folder = Folder("firsts");
        await folder.CopyAsync("a.csv", "shop,amount\n1,VOID\n");
        await folder.CopyAsync("b.zip", DeliveryFolder.Zip("shop,amount\n2,1.5\n", "amount,shop\n2,3\n"));
        await folder.DeliverAsync("c.csv", "shop,amount\n4,0.25\n");

        Assert.Equal("a.csv:not loaded b.zip:loaded c.csv:loaded", await folder.StatesAsync());
        Assert.Equal("3.75", await _session.RunAsync("select sum(amount) from firsts"));
    }

    [Fact]
    public async Task CorrectedFile_ReplacesItsRowsAfterAlter_AndIsListedAfterAReplacement()
    {
        var folder = Folder("casts");
        await folder.DeliverAsync("a.csv", "shop,amount\n1,10.25\n");
        await _session.FailAsync("alter table casts alter column amount type decimal(9,1)");
        await _session.RunAsync("alter table casts alter column amount type decimal(9,2)");

        await folder.DeliverAsync("a.csv", "shop,amount\n1,20.5\n");
        await _session.RunAsync("create or replace table casts as from casts");
        await folder.DeliverAsync("a.csv", "shop,amount\n1,30.5\n");

        Assert.Equal("20.50", await _session.RunAsync("select amount::text from casts"));
        Assert.Equal("a.csv:loaded a.csv:not loaded", await folder.StatesAsync());
    }

    [Fact]
    public async Task DoubtfulFiles_AreListedOrFlagged_UntilAnOptionAllowsThem()
    {
        var folder = Folder("doubts");
        await folder.DeliverAsync("a.csv", "shop,amount\n1,10\n");
        await folder.CopyAsync("b.csv", "shop,amount\n1,10\n");
        await folder.DeliverAsync("c.csv", "shop\n3\n");
        Assert.Equal("a.csv:loaded b.csv:not loaded c.csv:flagged", await folder.StatesAsync());
        Assert.Equal("Degraded", (await folder.DescribeAsync()).Health);

        await _session.RunAsync("alter table doubts set (duplicates = 'allow', missing_columns = 'allow')");
        await folder.LoadAsync();
        Assert.Null((await folder.DescribeAsync()).Health);

        await _session.RunAsync("alter table doubts reset (duplicates)");
        Assert.Equal("a.csv:loaded b.csv:flagged c.csv:loaded", await folder.StatesAsync());
    }

    [Fact]
    public async Task ParquetBlob_CountsOnceWhenMoved_AndIsListedWhenDeleted()
    {
        using var duck = new Storage.DuckDb();
        var local = Path.Combine(shared.Cluster.Lake, "rows.parquet");
        duck.Write("from range(3) r(n)", local);
        var folder = Folder("blobs");
        await folder.CopyAsync("a.parquet", await File.ReadAllBytesAsync(local));
        await folder.LoadAsync();

        await folder.CopyAsync("archive/a.parquet", await File.ReadAllBytesAsync(local));
        await folder.DeleteBlobAsync("a.parquet");
        await folder.LoadAsync();
        Assert.Equal("0 1 2", await _session.RunAsync("from blobs"));

        await folder.DeleteBlobAsync("archive/a.parquet");
        await folder.LoadAsync();
        Assert.Equal("archive/a.parquet:not loaded", await folder.StatesAsync());
        await folder.DeleteFileAsync("archive/a.parquet");
        Assert.Equal("", await folder.StatesAsync());
    }

    private DeliveryFolder Folder(string table) => new(shared.Cluster, table);
}
