using System.Security.Cryptography;
using System.Text;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>Equal content under a second name is not loaded, however it is uploaded.</summary>
[Trait("Tier", "Full")]
public sealed class DuplicateUploadTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Theory]
    [InlineData("csv", "direct")]
    [InlineData("csv", "held")]
    [InlineData("csv", "parts")]
    [InlineData("parquet", "direct")]
    [InlineData("parquet", "held")]
    [InlineData("parquet", "parts")]
    public async Task Upload_UnderASecondName_IsRejected_OrFlaggedIfTheTableSaysSo(string format, string route)
    {
        var table = $"{format}_{route}";
        var folder = new DeliveryFolder(shared.Cluster, table);
        var content = await ContentAsync(format);
        Assert.IsType<Reply.Done>(await UploadAsync(table, $"a.{format}", content, route));

        await UploadAsync(table, $"b.{format}", content, route);
        Assert.Equal("1:10", await _session.RunAsync($"from {table}"));
        await _session.RunAsync($"alter table {table} set (duplicates = 'warn')");
        Assert.IsType<Reply.Done>(await UploadAsync(table, $"b.{format}", content, route));

        shared.Cluster.Clock.Advance(TableHealth.CachedFor);
        Assert.Equal($"a.{format}:loaded b.{format}:flagged", await folder.StatesAsync());
        Assert.Contains("same content", Assert.Single((await folder.QueryAsync($"from {table}")).Warnings!), StringComparison.Ordinal);
        await _session.RunAsync($"alter table {table} reset (duplicates)");
        Assert.IsType<Reply.Failed>(await UploadAsync(table, $"c.{format}", content, "held"));
        Assert.Equal("1:10 1:10", await _session.RunAsync($"from {table}"));
    }

    [Theory]
    [InlineData("csv", "direct")]
    [InlineData("csv", "parts")]
    [InlineData("csv", "blob")]
    [InlineData("parquet", "held")]
    [InlineData("parquet", "blob")]
    public async Task File_OfAPseudonymisedTable_IsKnownByAKeyedHash_AcrossARotation(string format, string route)
    {
        var table = $"keyed_{format}_{route}";
        var (folder, content) = (new DeliveryFolder(shared.Cluster, table), await ContentAsync(format));
        await DeliverAsync("a");
        await _session.RunAsync($"alter table {table} set (duplicates = 'warn')");
        await PseudonymiseAsync(table, "shop");
        await DeliverAsync("b");
        await shared.Cluster.AnyHost().Get<PseudonymKeys>().ChangeAsync(Rotate, default);
        shared.Cluster.Clock.Advance(TableHealth.CachedFor);

        await DeliverAsync("c");
        await DeliverAsync("c");

        Assert.Equal($"a.{format}:loaded b.{format}:flagged c.{format}:flagged", await folder.StatesAsync());
        Assert.Equal("30", await _session.RunAsync($"select sum(amount)::int from {table}"));
        await AssertLogLacksAsync(table, Convert.ToHexStringLower(SHA256.HashData(content))[..32]);

        static int Rotate(PseudonymRing ring)
        {
            ring.Rotate();
            return ring.Last;
        }

        async Task DeliverAsync(string name)
        {
            if (route != "blob")
            {
                Assert.IsType<Reply.Done>(await UploadAsync(table, $"{name}.{format}", content, route));
                return;
            }

            shared.Cluster.Clock.Advance(TimeSpan.FromSeconds(2));
            await folder.CopyAsync($"{name}.{format}", content);
            await folder.LoadAsync();
        }
    }

    [Fact]
    public async Task CopyInto_OfAPseudonymisedTable_RejectsOrFlagsAMovedFile_AndStoresNoPath()
    {
        const string Load = "copy into visits from 'lake:visits'";
        var inbox = Directory.CreateDirectory(Path.Combine(shared.Cluster.Lake, "visits")).FullName;
        await File.WriteAllTextAsync(Path.Combine(inbox, "lovelace.csv"), "who,n\nada,1\n");
        await File.WriteAllTextAsync(Path.Combine(inbox, "hopper.csv"), "who,n\ngrace,2\n");
        await _session.RunAsync("create table visits (who varchar, n int)");
        await PseudonymiseAsync("visits", "who");
        await _session.RunAsync(Load);
        var folder = new DeliveryFolder(shared.Cluster, "visits");
        Assert.Null((await folder.QueryAsync("from visits")).Warnings);

        File.Move(Path.Combine(inbox, "lovelace.csv"), Path.Combine(inbox, "lovelace-old.csv"));
        Assert.Contains("equal others", Assert.IsType<Reply.Failed>(await _session.TryAsync(Load)).Message, StringComparison.Ordinal);
        Assert.Equal("3", await _session.RunAsync("select sum(n)::int from visits"));
        await _session.RunAsync("alter table visits set (duplicates = 'warn')", Load);

        Assert.Contains("same content", Assert.Single((await folder.QueryAsync("from visits")).Warnings!), StringComparison.Ordinal);
        await AssertLogLacksAsync("visits", "lovelace");
    }

    [Fact]
    public async Task SparkJob_MayWriteEqualFiles_AndOverwriteThem_ButIsListedIfItAppendsThemAgain()
    {
        var (folder, content) = (new DeliveryFolder(shared.Cluster, "spark"), await ContentAsync("parquet"));
        await RunSparkAsync();
        await _session.RunAsync("optimize spark");

        foreach (var path in shared.Cluster.Storage.Paths(DatasetFolders.Container).Where(IsInPartition))
            await folder.DeleteBlobAsync(path["spark/".Length..]);
        await RunSparkAsync();

        var result = await folder.QueryAsync("from spark");
        Assert.Equal((2, null), (result.Rows.Count, result.Warnings));

        await RunSparkAsync();

        Assert.Equal("2", await _session.RunAsync("select count(*) from spark"));
        Assert.Equal(2, (await folder.DescribeAsync()).UnloadedCount);

        static bool IsInPartition(string path) => path.StartsWith("spark/day=1/", StringComparison.Ordinal);

        async Task RunSparkAsync()
        {
            var job = Guid.NewGuid();
            shared.Cluster.Clock.Advance(TimeSpan.FromSeconds(2));
            for (var part = 0; part < 2; part++) await folder.CopyAsync($"day=1/part-0000{part}-{job}-c000.snappy.parquet", content);
            await folder.CopyAsync("day=1/_SUCCESS", "");
            await folder.LoadAsync();
        }
    }

    [Theory]
    [InlineData("part-00001-ID-c000.csv", false)]
    [InlineData("archive/part-00000-ID-c000.csv", true)]
    [InlineData("part-00000-ID-c000 (1).csv", true)]
    public void File_WithTheUuidAndContentOfAnother_IsADuplicateUnlessItIsAnotherPart(string name, bool isDuplicate)
    {
        var id = $"{Guid.NewGuid()}";
        var files = new[] { "part-00000-ID-c000.csv", name }.Select(one =>
            new FileRecord(one.Replace("ID", id, StringComparison.Ordinal), Rows: 1, default) { Hash = ContentHash.Of("rows") });

        Assert.Equal(isDuplicate, FileRecords.After(null, [], [.. files])[1].Find(FileDefectKind.Duplicate) is not null);
    }

    [Theory]
    [InlineData("people", false)]
    [LongData("patients", true)]
    public async Task Erasure_RemovesTheRecordOfAFileThatNamesThePerson(string table, bool isPseudonymised)
    {
        if (isPseudonymised) await PseudonymiseAsync(table, "who");
        await UploadAsync(table, "ada.csv", "who,n\nada,1\n"u8.ToArray(), "held");
        await UploadAsync(table, "bob.csv", "who,n\nbob,2\n"u8.ToArray(), "held");

        await UploadAsync(table, "ada.csv", "who,n\nada,3\n"u8.ToArray(), "held");

        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["who=ada"] }"""));

        Assert.Equal("bob.csv", await _session.RunAsync($"select file_name from information_schema.files where table_name = '{table}'"));
    }

    private async Task PseudonymiseAsync(string table, string column)
    {
        var rewriter = shared.Cluster.AnyHost().Get<PseudonymRewriter>();
        await rewriter.SetAsync(table, [column], default);
        await rewriter.RewriteAsync(table, TimeSpan.FromHours(1), default);
    }

    private async Task AssertLogLacksAsync(string table, string text)
    {
        var storage = shared.Cluster.Storage;
        var log = storage.Paths(DatasetFolders.Container).Where(path => path.StartsWith($"{table}/_delta_log/", StringComparison.Ordinal));
        Assert.NotEmpty(log);
        foreach (var path in log)
        {
            var content = await storage.Objects.ReadAllAsync(DatasetFolders.Container, path, default);
            Assert.False(content.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0, $"'{path}' has '{text}'.");
        }
    }

    private async Task<byte[]> ContentAsync(string format)
    {
        if (format == "csv") return "shop,amount\n1,10\n"u8.ToArray();
        using var duck = new Tests.Storage.DuckDb();
        var local = Path.Combine(shared.Cluster.Lake, "rows.parquet");
        duck.Write("select 1 as shop, 10 as amount", local);
        return await File.ReadAllBytesAsync(local);
    }

    private async Task<Reply> UploadAsync(string table, string name, byte[] content, string route)
    {
        var (file, sha256) = ($"datasets/{table}/files/{name}", Convert.ToHexStringLower(SHA256.HashData(content)));
        var target = route switch
        {
            "held" => $"{file}?wait=1",
            "parts" => $"datasets/{table}/parts/{sha256}/0",
            _ => file,
        };
        using var body = new ByteArrayContent(content);
        await shared.Cluster.AnyHost().SendContentAsync(HttpMethod.Put, target, body);
        if (route == "parts") Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Put, $"{file}?sha256={sha256}&wait=1"));
        return await _session.SendAsync(HttpMethod.Post, $"datasets/{table}/complete");
    }
}
