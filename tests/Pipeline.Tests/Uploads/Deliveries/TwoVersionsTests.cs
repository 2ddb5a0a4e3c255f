using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>An outdated version of a file never counts beside its correction, however each of them is packed.</summary>
[Trait("Tier", "Full")]
public sealed class TwoVersionsTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Day = "2026-03-02.csv";
    private const string First = "shop,amount\n1,30\n";
    private const string Corrected = "shop,amount\n1,35\n";
    private const string Other = "shop,amount\n2,1000\n";

    private readonly ClusterSession _session = new(shared.Cluster);

    [Theory]
    [InlineData("copied", "copy.csv", 35)]
    [InlineData("gzipped", $"{Day}.gz", 30)]
    [InlineData("alone_in_zip", "week.zip", 30)]
    public async Task OneOfTwoVersions_IsListed_UntilTheOutdatedOneIsRemoved(string table, string outdated, int total)
    {
        var folder = await CreateAsync(table);
        if (outdated.EndsWith(".csv", StringComparison.Ordinal)) await folder.DeliverAsync(Day, First);
        await folder.CopyAsync(outdated, Path.GetExtension(outdated) switch
        {
            ".gz" => DeliveryFolder.Gzip(First),
            ".zip" => DeliveryFolder.ZipOf((Day, First)),
            _ => System.Text.Encoding.UTF8.GetBytes(First),
        });
        await folder.LoadAsync();

        await folder.DeliverAsync(Day, Corrected);

        Assert.StartsWith($"{total} Rows may be missing", await TotalAsync(table), StringComparison.Ordinal);
        await folder.DeleteFileAsync(outdated);
        await folder.DeliverAsync(Day, Corrected);
        Assert.Equal("35", await TotalAsync(table));
    }

    [Fact]
    public async Task OutdatedFile_ThatComesAgainInAZip_IsListed()
    {
        var folder = await CreateAsync("resent");
        await folder.DeliverAsync("sales.csv", First);
        await folder.DeliverAsync("sales.csv", Corrected);

        await folder.CopyAsync("again.zip", DeliveryFolder.Zip(Other, First));
        await folder.LoadAsync();

        Assert.StartsWith("35 Rows may be missing", await TotalAsync("resent"), StringComparison.Ordinal);
        Assert.Contains(
            "two versions of one file", Assert.Single((await folder.DescribeAsync()).Unloaded!).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task File_ThatWasFirstSentUnderAnotherDaysName_IsNotFlagged()
    {
        var folder = await CreateAsync("mixed_up");
        await folder.DeliverAsync(Day, Other);
        await folder.DeliverAsync(Day, First);

        await folder.DeliverAsync("2026-03-03.csv", Other);

        Assert.Equal("1030", await TotalAsync("mixed_up"));
    }

    [Fact]
    public async Task Zip_ThatIsPartlyNew_HasARemedyThatLosesNoRows()
    {
        var folder = await CreateAsync("partly");
        await folder.DeliverAsync(Day, First);
        await folder.CopyAsync("week.zip", DeliveryFolder.Zip(First, Other));
        await folder.LoadAsync();
        Assert.Matches($"remove '{Day}' .* deliver this one again", Assert.Single((await folder.DescribeAsync()).Unloaded!).Reason);

        await folder.DeleteFileAsync(Day);
        await folder.CopyAsync("week.zip", DeliveryFolder.Zip(First, Other));
        await folder.LoadAsync();

        Assert.Equal("1030", await TotalAsync("partly"));
    }

    [Fact]
    public async Task File_ThatComesAgainWithOtherLineEnds_BringsNoDeletedRowBack()
    {
        var folder = await CreateAsync("dos");
        await folder.DeliverAsync(Day, $"{First}2,5\n");
        await _session.RunAsync("delete from dos where shop = 2");

        await folder.DeliverAsync(Day, $"{First}2,5\n".ReplaceLineEndings("\r\n"));

        Assert.Equal("30", await TotalAsync("dos"));
    }

    [Fact]
    public async Task Zip_WithRowsInATxtFile_IsRejected_AndAnyOtherMemberIsCounted()
    {
        var folder = await CreateAsync("members");

        await folder.CopyAsync("a.zip", DeliveryFolder.ZipOf(("1.txt", First), ("2.csv", Other)));
        await folder.CopyAsync("b.zip", DeliveryFolder.ZipOf(("README.txt", "Our sales.\n"), ("3.csv", Corrected)));
        await folder.LoadAsync();

        Assert.Equal("a.zip:not loaded b.zip:loaded", await folder.StatesAsync());
        var loaded = await _session.RunAsync("from information_schema.files where table_name = 'members' and state = 'loaded'");
        Assert.Contains("Skipped 1 file of the zip", loaded, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Closing_OfAStaleCopy_Warns()
    {
        var folder = await CreateAsync("late");
        await folder.DeliverAsync(Day, First);
        await _session.RunAsync("create table late_copy as from late");
        await folder.DeliverAsync("2026-03-03.csv", Other);

        var job = await _session.RunJobAsync("alter table late_copy set tblproperties ('pipeline.closed' = 'true')");

        Assert.Contains(job.Output!.Warnings!, warning => warning.Contains("is closed although", StringComparison.Ordinal));
    }

    private async Task<DeliveryFolder> CreateAsync(string table)
    {
        await _session.RunAsync($"create table {table} (shop int, amount int)");
        return new DeliveryFolder(shared.Cluster, table);
    }

    // The total, followed by the warnings.
    private async Task<string> TotalAsync(string table)
    {
        var result = await new DeliveryFolder(shared.Cluster, table).QueryAsync($"select sum(amount)::int from {table}");
        return string.Join(' ', (result.Warnings ?? []).Prepend($"{result.Rows[0][0]}"));
    }
}
