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

    [Fact]
    public async Task LostPosition_OfAFileInTheLedger_ChangesNoRow()
    {
        const string Load = "copy into sales from 'lake:a.csv'";
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var session = new ClusterSession(cluster);
        await File.WriteAllTextAsync(Path.Combine(cluster.Lake, "a.csv"), "amount\n1\n100\n");
        await session.RunAsync("create table sales (amount int)", Load, "delete from sales where amount = 100");

        await cluster.AnyHost().Get<TableCommitter>().CommitAsync("sales", WithoutPosition, default);

        Assert.Equal("1", await session.RunAsync(Load, "from sales"));

        static TableChange WithoutPosition(DeltaSnapshot? table)
        {
            var position = Assert.Single(
                table!.Transactions.Values, one => one.AppId.StartsWith(ReadPosition.FilePrefix, StringComparison.Ordinal));
            return new("WRITE") { Transactions = [position with { Version = ReadPosition.None }] };
        }
    }

    [Fact]
    public async Task LostList_OfFilesThatAreNotLoaded_IsMadeAgainByTheSweep()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "sales"));
        const string Listed = "select file_name, notes from information_schema.files where state = 'not loaded'";
        await session.RunAsync("create table sales (amount int)");
        await folder.CopyAsync("cut.parquet", "PAR1");
        await folder.CopyAsync("letter.docx", "Dear all");
        await folder.DeliverAsync("void.csv", "amount\nVOID\n");
        var before = await session.RunAsync(Listed);
        Assert.Equal("cut.parquet:not loaded letter.docx:not loaded void.csv:not loaded", await folder.StatesAsync());

        Assert.True(await cluster.Storage.Objects.DeleteAsync(DatasetFolders.Container, UnloadedList.PathOf("sales"), default));
        await folder.LoadAsync();

        Assert.Equal(before, await session.RunAsync(Listed));
    }

    [Fact]
    public async Task Erasure_OfARejectedFile_RemovesItsDatesFromTheReceiptAndTheList()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (session, store) = (new ClusterSession(cluster), cluster.Storage.Objects);
        await session.RunAsync("create table people (who text, born date, n int)");
        await new DeliveryFolder(cluster, "people").DeliverAsync("a.csv", "who,born,n\nada,1980-03-04,VOID\n");
        Assert.Equal(2, await CountDatesAsync());

        Assert.IsType<Reply.Done>(await session.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["who=ada"] }"""));

        Assert.Equal(0, await CountDatesAsync());

        ValueTask<int> CountDatesAsync() => store.ListAsync(DatasetFolders.Container, "people/_imports/", default).CountAsync(
            async (file, ct) => (await store.TryReadAllAsync(file.Container, file.Path, ct)).AsSpan().IndexOf("1980-03-04"u8) >= 0);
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
