using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>Files that were loaded before version 1.5 have no records, and moving them still counts nothing twice.</summary>
[Trait("Tier", "Full")]
public sealed class UnhashedFileTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string First = "shop,n\n1,10\n";

    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task CopiedFile_ThatTheSweepHasHashed_IsKnownUnderAnyName()
    {
        var folder = new DeliveryFolder(shared.Cluster, "hashed");
        await folder.DeliverAsync("a.csv", First);
        await folder.DeliverAsync("b.csv", "shop,n\n2,20\n");
        await folder.DeliverAsync("wrong.csv", "shop,n\n3,30\n");
        await folder.DeleteFileAsync("wrong.csv");
        await _session.RunAsync("optimize hashed", "update hashed set n = 11 where shop = 1");
        await RemoveRecordsAsync("hashed");
        await folder.LoadAsync();

        await folder.DeleteBlobAsync("a.csv");
        await folder.DeliverAsync("done/2026-11.csv", First);

        Assert.Equal("1:11 2:20", await _session.RunAsync("from hashed"));
        Assert.Equal("b.csv:loaded done/2026-11.csv:loaded", await folder.StatesAsync());
        Assert.Equal("0", await _session.RunAsync(
            "select count(added_in_version) from information_schema.files where table_name = 'hashed'"));
    }

    [Fact]
    public async Task File_ThatAnotherEngineHasCommitted_IsNoDelivery_SoTheSweepCommitsNothing()
    {
        var folder = new DeliveryFolder(shared.Cluster, "mixed");
        await _session.RunAsync("create table mixed as select 1 as n");
        var (log, blobs) = (shared.Cluster.AnyHost().Get<DatasetCatalog>().Log, shared.Cluster.Storage.Objects);
        var table = (await log.FindAsync("mixed", default))!;
        var (own, name) = (table.Files.Values.Single(), $"part-00000-{Guid.NewGuid()}-c000.zstd.parquet");
        await blobs.CopyAsync(DatasetFolders.Container, DeltaPath.ToObject("mixed", own.Path), $"mixed/{name}", default);
        var copy = DeltaFiles.Describe("mixed", (await blobs.FindAsync(DatasetFolders.Container, $"mixed/{name}", default))!);
        await log.Committer.TryCommitAsync("mixed", table, "WRITE", [new() { Add = copy with { Stats = own.Stats } }], default);

        await folder.LoadAsync();

        Assert.Equal(table.Version + 1, (await log.FindAsync("mixed", default))!.Version);
    }

    [Fact]
    public async Task CopiedFile_ThatIsArchivedBeforeItIsHashed_IsListed()
    {
        var folder = new DeliveryFolder(shared.Cluster, "early");
        await folder.DeliverAsync("a.csv", First);
        await folder.DeliverAsync("monday/sales.csv", "shop,n\n2,20\n");
        await RemoveRecordsAsync("early");

        await folder.DeleteBlobAsync("a.csv");
        await folder.DeleteBlobAsync("monday/sales.csv");
        await folder.CopyAsync("archive/a.csv.gz", DeliveryFolder.Gzip(First));
        await folder.DeliverAsync("tuesday/sales.csv", "shop,n\n3,30\n");

        Assert.Equal("1:10 2:20 3:30", await _session.RunAsync("from early"));
        Assert.Contains("archive/a.csv.gz:not loaded", await folder.StatesAsync(), StringComparison.Ordinal);
        Assert.NotEmpty((await folder.QueryAsync("from early")).Warnings!);
        await _session.RunAsync("alter table early set (duplicates = 'allow')");
        await folder.LoadAsync();
        Assert.Equal("1:10 1:10 2:20 3:30", await _session.RunAsync("from early"));
    }

    [Theory]
    [InlineData("archived", "archive/a.csv", true)]
    [InlineData("renamed", "first.csv", false)]
    public async Task FileOfCopyInto_ThatIsMoved_IsListed(string table, string moved, bool isWrittenAgain)
    {
        var (inbox, load) = (Path.Combine(shared.Cluster.Lake, table), $"copy into {table} from 'lake:{table}'");
        Directory.CreateDirectory(Path.Combine(inbox, "archive"));
        await File.WriteAllTextAsync(Path.Combine(inbox, "a.csv"), First);
        await _session.RunAsync($"create table {table} (shop int, n int)", load);
        await RemoveRecordsAsync(table);

        File.Move(Path.Combine(inbox, "a.csv"), Path.Combine(inbox, moved));
        if (isWrittenAgain) File.SetLastWriteTimeUtc(Path.Combine(inbox, moved), DateTime.UtcNow.AddDays(-1));
        await File.WriteAllTextAsync(Path.Combine(inbox, "b.csv"), "shop,n\n2,200\n");

        Assert.Equal("1:10 2:200", await _session.RunAsync(load, load, $"from {table}"));
        var states = await new DeliveryFolder(shared.Cluster, table).StatesAsync();
        Assert.Contains($"lake:{table}/{moved}:not loaded", states, StringComparison.Ordinal);
    }

    [Fact]
    public async Task FileOfCopyInto_ThatARunHasHashed_IsKnownUnderAnyName()
    {
        var (inbox, load) = (Path.Combine(shared.Cluster.Lake, "filled"), "copy into filled from 'lake:filled'");
        Directory.CreateDirectory(inbox);
        await File.WriteAllTextAsync(Path.Combine(inbox, "a.csv"), "shop,n,old\n1,10,x\n");
        await _session.RunAsync("create table filled (shop int, n int, old text)", load, "alter table filled drop column old");
        await RemoveRecordsAsync("filled");
        await _session.RunAsync(load);

        File.Move(Path.Combine(inbox, "a.csv"), Path.Combine(inbox, "first.csv"));
        File.SetLastWriteTimeUtc(Path.Combine(inbox, "first.csv"), DateTime.UtcNow.AddDays(-1));

        Assert.Equal("1:10", await _session.RunAsync(load, load, "from filled"));
        Assert.Equal("lake:filled/first.csv:loaded", await new DeliveryFolder(shared.Cluster, "filled").StatesAsync());
    }

    [Fact, Trait("Tier", "Long")]
    public async Task CopiedFile_ThatTasksShare_IsKnownWhenItIsRenamedOrCompressed()
    {
        const int Rows = 140_000;
        var text = "n,note\n" + string.Concat(Enumerable.Range(0, Rows).Select(n => $"{n},{new string('x', 1_000)}\n"));
        var folder = new DeliveryFolder(shared.Cluster, "large");
        await folder.DeliverAsync("a.csv", text);
        await RemoveRecordsAsync("large");
        await folder.LoadAsync();

        await folder.DeleteBlobAsync("a.csv");
        await folder.DeliverAsync("b.csv", text);
        await folder.DeleteBlobAsync("b.csv");
        await folder.CopyAsync("c.csv.gz", DeliveryFolder.Gzip(text));
        await folder.LoadAsync();

        Assert.Equal($"{Rows}", await _session.RunAsync("select count(*) from large"));
        Assert.Equal("c.csv.gz:loaded", await folder.StatesAsync());
    }

    [Theory]
    [InlineData("a.csv", "")]
    [InlineData("shop/old/a.csv.gz", "a.csv a.csv.gz old/a.csv old/a.csv.gz shop/a.csv shop/a.csv.gz shop/old/a.csv")]
    [InlineData("old/day=1/a.csv", "day=1/a.csv")]
    public void FormerPaths_LackFoldersOrTheCompression(string path, string expected) =>
        Assert.Equal(expected, string.Join(' ', FormerPaths.Of(path).Order(StringComparer.Ordinal)));

    // Leaves the table and the sweep's state as version 1.4 has them.
    private async Task RemoveRecordsAsync(string table)
    {
        var tables = shared.Cluster.AnyHost().Services.GetRequiredService<TableCommitter>();
        await tables.CommitAsync(
            table, latest => new TableChange("WRITE") { Transactions = StoredRecords.Replace(latest, [], []) }, default);
        await new ArrivalState(shared.Cluster.Storage.Objects).DeleteAsync("datasets", default);
    }
}
