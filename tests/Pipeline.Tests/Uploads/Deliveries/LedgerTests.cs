using System.Security.Cryptography;
using System.Text;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A delivery counts once, however it is archived, zipped or corrected, and the ledger has each of its versions.</summary>
[Trait("Tier", "Full")]
public sealed class LedgerTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string First = "shop,amount\n1,100\n";
    private const string Corrected = "shop,amount\n1,90\n";
    private const string Other = "shop,amount\n2,5\n";

    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task ArchivedFile_ThatIsCorrected_CountsOnce_AndTheLedgerHasBothVersions()
    {
        var folder = await CreateAsync("fixed");
        await folder.DeliverAsync("1/03-02.csv", First);
        await folder.DeleteBlobAsync("1/03-02.csv");
        await folder.DeliverAsync("archive/1/03-02.csv", First);

        await folder.DeliverAsync("1/03-02.csv", Corrected);
        await AssertHealthyAsync("fixed", 90);

        // New metadata must not bring the outdated version back.
        await folder.DeliverAsync("archive/1/03-02.csv", First);
        await AssertHealthyAsync("fixed", 90);
        await folder.DeleteFileAsync("1/03-02.csv");
        Assert.Equal("1/03-02.csv:removed:3:4 archive/1/03-02.csv:superseded:1:3", await _session.RunAsync(
            "select file_name, state, added_in_version, removed_in_version from information_schema.files where table_name = 'fixed'"));
        Assert.Equal("100", await _session.RunAsync("select sum(amount)::int from fixed at (version => 2)"));
    }

    [Fact]
    public async Task File_ThatIsArchivedAndCorrectedInOneDelivery_CountsOnce()
    {
        var folder = await CreateAsync("at_once");
        await folder.DeliverAsync("2026-03-02.csv", First);

        await folder.CopyAsync("2026-03-02.csv.gz", DeliveryFolder.Gzip(First));
        await folder.DeliverAsync("2026-03-02.csv", Corrected);

        await AssertHealthyAsync("at_once", 90);
    }

    [Theory]
    [InlineData("moved_first", true)]
    [InlineData("moved_with_it", false)]
    public async Task ArchivedParquetFile_ThatIsCorrected_CountsOnce_ByNotificationsAlone(string table, bool isMoveSeenFirst)
    {
        var folder = await CreateAsync(table);
        var (first, corrected) = (await ParquetAsync(100), await ParquetAsync(90));
        await NotifyAsync("03-02.parquet", first);
        await folder.LoadNotifiedAsync();
        await folder.DeleteBlobAsync("03-02.parquet");
        await NotifyAsync("archive/03-02.parquet", first);
        if (isMoveSeenFirst) await folder.LoadNotifiedAsync();

        await NotifyAsync("03-02.parquet", corrected);
        await folder.LoadNotifiedAsync();
        await AssertHealthyAsync(table, 90);

        await folder.LoadAsync();
        await AssertHealthyAsync(table, 90);

        async Task NotifyAsync(string name, byte[] content)
        {
            await folder.CopyAsync(name, content);
            await folder.NotifyAsync(name);
        }
    }

    [Theory]
    [InlineData("rotated", "today.csv", "archive/2026-03-02.csv", false)]
    [InlineData("undated", "sales.csv", "archive/sales.csv", true)]
    [LongData("renamed", "03-02.csv", "03-02-old.csv", true)]
    public async Task NewFile_UnderAFormerName_NeverReplacesRowsOnAGuess(string table, string name, string archived, bool isListed)
    {
        var folder = await CreateAsync(table);
        await folder.DeliverAsync(name, First);
        await folder.DeleteBlobAsync(name);
        await folder.DeliverAsync(archived, First);

        await folder.DeliverAsync(name, Corrected);

        var result = await folder.QueryAsync($"select sum(amount)::int from {table}");
        Assert.Equal((isListed ? 100 : 190, isListed), (result.Rows[0][0].GetInt32(), result.Warnings is not null));
        await folder.DeleteFileAsync(archived);
        await folder.DeliverAsync(name, Corrected);
        await AssertHealthyAsync(table, 90);
    }

    [Fact]
    public async Task LoadedFile_WithOtherLineEndsOrInAZip_IsADuplicate()
    {
        var folder = await CreateAsync("twice");
        await folder.DeliverAsync("a.csv", First);

        await folder.CopyAsync("b.csv", First.ReplaceLineEndings("\r\n"));
        await folder.CopyAsync("week.zip", DeliveryFolder.Zip(Other, First));
        await folder.LoadAsync();

        Assert.Equal("a.csv:loaded b.csv:not loaded week.zip:not loaded", await folder.StatesAsync());
        Assert.Equal("100", await _session.RunAsync("select sum(amount)::int from twice"));
    }

    [Fact]
    public async Task LoadedFiles_ThatAreZipped_CountOnce_AndCanStillBeCorrected()
    {
        var folder = await CreateAsync("zipped");
        await folder.CopyAsync("a.csv", First);
        await folder.DeliverAsync("b.csv", Other);
        await folder.DeleteBlobAsync("a.csv");
        await folder.DeleteBlobAsync("b.csv");
        var zip = DeliveryFolder.Zip(First, Other.ReplaceLineEndings("\r\n"), "shop,amount\n");

        await folder.CopyAsync("march.zip", zip);
        await folder.LoadAsync();
        await AssertHealthyAsync("zipped", 105);

        await folder.DeliverAsync("a.csv", Corrected);
        await folder.CopyAsync("march.zip", zip);
        await folder.LoadAsync();
        await AssertHealthyAsync("zipped", 95);
    }

    [Fact]
    public async Task Move_ThatVersion15HasRecorded_IsKnownToACorrection()
    {
        var folder = await CreateAsync("released");
        await folder.DeliverAsync("archive/03-02.csv", First);
        await shared.Cluster.AnyHost().Get<TableCommitter>().CommitAsync("released", table =>
        {
            var hash = FileRecords.Of(table).Values.Single().Hash;
            var id =
                $$"""pipeline.delivery:{"name":"archive/03-02.csv.parquet","rows":1,"at":"2026-03-02T10:00:00+00:00","hash":"{{hash}}","""
                + """ "notes":"Moved from \u002703-02.csv\u0027."}""";
            return new TableChange("WRITE") { Transactions = [.. StoredRecords.Replace(table, [], []), new() { AppId = id, Version = 1 }] };
        }, default);

        await folder.DeliverAsync("archive/03-02.csv", First);
        await folder.DeliverAsync("03-02.csv", Corrected);

        await AssertHealthyAsync("released", 90);
    }

    // Version 1.5 stored only this hash. With another one, each of its files would seem corrected when its metadata changes.
    [Fact]
    public async Task Hash_OfTextWithOtherLineEndsAndOfAZip_IsThatOfVersion15()
    {
        var (dos, local) = (First.ReplaceLineEndings("\r\n"), Path.Combine(shared.Cluster.Lake, "hashed"));
        (string Name, byte[] File, string Content)[] files =
            [("a.csv", Encoding.UTF8.GetBytes(dos), dos), ("a.zip", DeliveryFolder.Zip(dos, Other), dos + Other)];
        foreach (var (name, file, content) in files)
        {
            await File.WriteAllBytesAsync(local, file);
            var released = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)))[..32];
            Assert.Equal(released, (await ContentHash.OfFileAsync(local, name, default)).Hash);
        }
    }

    [Theory]
    [InlineData("archive/1/03-02.csv", "1/03-02.csv", true, true)]
    [InlineData("done/20260302.zip", "inbox/20260302.csv", true, true)]
    [InlineData("archive/2026-03/03-02.csv", "03-02.csv", false, true)]
    [InlineData("archive/first.csv", "03-02.csv", false, true)]
    [InlineData("sales.csv.gz", "sales.csv", false, true)]
    [InlineData("south/03-02.csv", "north/03-02.csv", false, false)]
    [InlineData("03-03.csv", "03-02.csv", false, false)]
    [InlineData("archive/2026-03-02/store_1042.csv", "store_1042.csv", false, false)]
    public void ArchiveNames_AreCertainOnlyOfADatedNameThatStays(string path, string original, bool isCertain, bool isSuspected) =>
        Assert.Equal((isCertain, isSuspected), (ArchiveNames.IsArchiveOf(path, original), ArchiveNames.MayBeArchiveOf(path, original)));

    [Fact]
    public async Task TextHash_OfAnyLineEnds_IsTheHashOfTheFileWithLineFeeds()
    {
        // The first carriage return is the last byte of a buffer.
        var text = $"{new string('x', ushort.MaxValue)}\n\na,b\n";
        using var plain = new BlockHash();
        plain.Append(Encoding.UTF8.GetBytes(text));
        var expected = plain.Finish();

        foreach (var same in (string[])[text, text.ReplaceLineEndings("\r\n"), text.ReplaceLineEndings("\r"), $"\uFEFF{text[..^1]}"])
            Assert.Equal(expected, await TextHash.OfAsync(new MemoryStream(Encoding.UTF8.GetBytes(same)), default));
        Assert.NotEqual(expected, await TextHash.OfAsync(new MemoryStream(Encoding.UTF8.GetBytes($"{text}\n")), default));
    }

    private async Task<DeliveryFolder> CreateAsync(string table)
    {
        await _session.RunAsync($"create table {table} (shop int, amount int) with (duplicates = 'reject')");
        return new DeliveryFolder(shared.Cluster, table);
    }

    private Task<byte[]> ParquetAsync(int amount)
    {
        using var duck = new Tests.Storage.DuckDb();
        var local = Path.Combine(shared.Cluster.Lake, "rows.parquet");
        duck.Write($"select 1 as shop, {amount} as amount", local);
        return File.ReadAllBytesAsync(local);
    }

    private async Task AssertHealthyAsync(string table, int total)
    {
        var result = await new DeliveryFolder(shared.Cluster, table).QueryAsync($"select sum(amount)::int from {table}");
        Assert.Equal((total, ""), (result.Rows[0][0].GetInt32(), string.Concat(result.Warnings ?? [])));
    }
}
