using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>The ledger keeps a blob from being loaded twice while the blob has a record. After that, its receipt does.</summary>
[Trait("Tier", "Full")]
public sealed class ReceiptTests
{
    [Fact]
    public async Task LostReceipt_OfAFileInTheLedger_ChangesNoRow()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "sales"));
        await session.RunAsync("create table sales (amount int)");
        await folder.DeliverAsync("old.csv", "amount\n1\n100\n");
        await session.RunAsync("delete from sales where amount = 100");

        var receipt = ImportReceipts.DonePathOf("sales/old.csv");
        Assert.True(await cluster.Storage.Objects.DeleteAsync(DatasetFolders.Container, receipt, default));
        await DeliverAnotherAsync(folder);

        Assert.Equal("11", await session.RunAsync("select sum(amount)::int from sales"));
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    [Theory]
    [InlineData("truncate sales")]
    [InlineData("delete from sales")]
    [InlineData("create or replace table sales (amount int)")]
    public async Task RemovedRows_AfterALateNotificationAndASweep_StayRemoved(string removal)
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "sales"));
        await session.RunAsync("create table sales (amount int)");
        await folder.DeliverAsync("old.csv", "amount\n1\n");
        await session.RunAsync(removal);

        await DeliverAnotherAsync(folder);

        Assert.Equal("10", await session.RunAsync("select sum(amount)::int from sales"));
    }

    private static async Task DeliverAnotherAsync(DeliveryFolder folder)
    {
        await folder.CopyAsync("new.csv", "amount\n10\n");
        await folder.NotifyAsync("old.csv");
        await folder.NotifyAsync("new.csv");
        await folder.LoadNotifiedAsync();
        await folder.LoadAsync();
    }
}
