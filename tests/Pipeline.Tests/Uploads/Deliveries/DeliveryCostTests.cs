using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A file that a notification names costs the same, however many came before it.</summary>
[Trait("Tier", "Full")]
public sealed class DeliveryCostTests(ITestOutputHelper output)
{
    [Fact]
    public async Task NotifiedFile_AfterManyOthers_ListsNoneOfThem()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "sales"));
        await session.RunAsync("create table sales (shop int, amount int) with (duplicates = 'reject')");
        await folder.DeliverAsync("north/first.csv", "shop,amount\n0,1\n");
        var early = await DeliverAsync("north/early.csv", "1,10");

        await AddHistoryAsync(cluster, files: TestTier.Count(gate: 2_000, inLongRun: 20_000));
        // A commit of 20,000 records makes a checkpoint, which the next delivery loads.
        var afterCheckpoint = await DeliverAsync("north/next.csv", "4,0");
        Assert.InRange(afterCheckpoint.Count(IsOfLoad), 1, 40);
        Assert.InRange(afterCheckpoint.Sum(request => request.Listed.Count), 0, 20);
        var late = await DeliverAsync("north/late.csv", "2,100");

        foreach (var request in late) output.WriteLine($"{request} {request.Listed.Count}");
        Assert.Equal("111", await session.RunAsync("select sum(amount)::int from sales"));
        Assert.Null((await folder.DescribeAsync()).Health);
        Assert.Equal(early.Sum(request => request.Listed.Count), late.Sum(request => request.Listed.Count));
        Assert.InRange(late.Count(IsOfLoad), 1, 38);
        Assert.InRange(late.Count(request => request.IsOfDatasets), 1, 64);

        var rejected = await DeliverAsync("north/bad.csv", "3,VOID");
        Assert.InRange(rejected.Sum(request => request.Listed.Count), 0, 20);
        Assert.Equal("north/bad.csv", Assert.Single((await folder.DescribeAsync()).Unloaded!).Path);

        async Task<List<StorageRequest>> DeliverAsync(string name, string row)
        {
            await folder.CopyAsync(name, $"shop,amount\n{row}\n");
            cluster.Storage.TakeRequests();
            await folder.NotifyAsync(name);
            await folder.LoadNotifiedAsync();
            return cluster.Storage.TakeRequests();
        }
    }

    [Fact]
    public async Task Marker_LoadsTheFilesThatNoNotificationHasNamed_WithOneListing()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "sales"));
        await session.RunAsync("create table sales (amount int)");
        await folder.CopyAsync("named.csv", "amount\n1\n");
        await folder.CopyAsync("unnamed.csv", "amount\n10\n");
        await folder.CopyAsync("_SUCCESS", "");
        cluster.Storage.TakeRequests();

        await folder.NotifyAsync("named.csv");
        await folder.NotifyAsync("_SUCCESS");
        await folder.LoadNotifiedAsync();

        Assert.Single(cluster.Storage.TakeRequests(), request => request is { Method: "LIST", Path: "sales/" });
        Assert.Equal("11", await session.RunAsync("select sum(amount)::int from sales"));
    }

    // A host looks the table's policy up again after two seconds: twice in a delivery, and more often on a busy machine.
    private static bool IsOfLoad(StorageRequest request) => request.IsOfDatasets && request.Path != $"sales/{DataUse.PolicyFile}";

    // The blobs, receipts and records of files whose rows were deleted since.
    private static async Task AddHistoryAsync(TestCluster cluster, int files)
    {
        var receipts = new Pipeline.Uploads.ImportReceipts(cluster.Storage.Objects);
        var records = new List<FileRecord>();
        foreach (var name in Enumerable.Range(0, files).Select(number => $"north/{number}.csv"))
        {
            var blob = await cluster.Storage.Objects.WriteAsync(
                DatasetFolders.Container, $"sales/{name}", Stream.Null, WriteCondition.None, default);
            await receipts.CloseAsync(blob.Path, new Pipeline.Uploads.ImportedFile(blob.ETag), default);
            records.Add(new FileRecord(Delivery.NameOf(blob.Path), Rows: 1, blob.LastModified) { Hash = ContentHash.Of(name) });
        }

        await cluster.AnyHost().Get<TableCommitter>().CommitAsync("sales", Record, default);

        TableChange Record(DeltaSnapshot? table) =>
            new("WRITE") { Transactions = FileRecords.ReplaceAll(table, FileRecords.After(table, [], records)) };
    }
}
