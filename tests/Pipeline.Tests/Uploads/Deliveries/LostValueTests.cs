using System.Text;
using ClosedXML.Excel;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A table is not healthy while it lacks a delivered file or one of its values.</summary>
[Trait("Tier", "Full")]
public sealed class LostValueTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task Files_WithLostValues_AreFlaggedWithTheirCounts_OrRejected()
    {
        var folder = new DeliveryFolder(shared.Cluster, "losses");
        await _session.RunAsync("create table losses (shop int, n int, amount int) with (missing_columns = 'warn')");
        await folder.CopyAsync("north/cut.csv", "shop,n,amount\n1,1,10\n1\n1,3,30\n");
        await folder.CopyAsync("north/error.xlsx", Workbook(cell => cell.Value = XLError.CellReference));
        await folder.CopyAsync("south/formula.xlsx", Workbook(cell => cell.FormulaA1 = "B2*2"));
        await folder.CopyAsync("south/week.zip", DeliveryFolder.Zip("shop,n,amount\n2,1\n2,2,2\n", "shop,n,amount\n3,1\n3,2\n3,3,3\n"));
        await folder.LoadAsync();

        var table = await shared.Cluster.AnyHost().Get<TableCommitter>().FindLogAsync("losses", default);
        Assert.Equal(
            ["north/cut.csv Flagged 2", "north/error.xlsx Flagged 1", "south/formula.xlsx Flagged 1", "south/week.zip Flagged 3"],
            FileIssue.InLog(table!).Select(issue => $"{issue.Path} {issue.Kind} {issue.LostValues}").Order(StringComparer.Ordinal));
        Assert.Equal("Degraded", (await folder.DescribeAsync()).Health);
        Assert.Contains("week.zip|Lost 3 values.", await ExportAsync("losses"), StringComparison.Ordinal);

        await _session.RunAsync("alter table losses set (missing_columns = 'reject')");
        await folder.DeliverAsync("east/cut.csv", "shop,n,amount\n4,1\n4,2,20\n");
        Assert.Equal("0", await _session.RunAsync("select count(*) from losses where shop = 4"));
        Assert.Contains(
            (await folder.QueryAsync("from losses")).Warnings!, text => text.Contains("'east/cut.csv'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("day,shop,amount\n2026-11-03,a,1.50\n2026-11-04,b,2.00\n,,3.50\n", "total")]
    [InlineData("shop;day;amount\na;2026-11-03;1,50\na;2026-11-04;2,00\na;;3,50\n\n", "total")]
    [InlineData("day,amount\n2026-11-03,100\n,100\n", "total")]
    [InlineData("day,amount\n2026-11-03,1\n2026-11-04,2\n,4\n", "")]
    [InlineData("day,amount\n,1\n2026-11-04,2\n,3\n", "")]
    [InlineData("id,day\n1,2026-11-03\n2,2026-11-04\n3,\n", "")]
    [InlineData("day,amount\n2026-11-03,1\n2026-11-04,", "truncated")]
    [InlineData("day,amount\n2026-11-03,1\n2026-11-04,\n", "")]
    [InlineData("day,note\n2026-11-03,\n2026-11-04,", "")]
    [InlineData("day,amount,\n2026-11-03,1,\n2026-11-04,2,", "")]
    public async Task LastRow_ThatIsATotalOrCutAtASeparator_IsRejected(string text, string expected) =>
        Assert.Equal(expected, await FindFaultAsync(text));

    // Only the start and the end of such a file are profiled before DuckDB reads it.
    [Theory]
    [InlineData(",200000\n", "total")]
    [InlineData(",5\n", "")]
    [InlineData("2026-11-03,", "truncated")]
    public async Task LastRow_OfALargePlainFile_IsCheckedToo(string last, string expected) =>
        Assert.Equal(expected, await FindFaultAsync($"day,amount\n{string.Concat(Enumerable.Repeat("2026-11-03,2\n", 100_000))}{last}"));

    [Fact]
    public async Task File_WithAnUnlabelledTotal_IsListed_UntilItsFolderKeepsSuchRows()
    {
        var folder = new DeliveryFolder(shared.Cluster, "summed");
        await _session.RunAsync("create table summed (day date, amount int)");
        await folder.DeliverAsync("north/a.csv", "day,amount\n2026-11-03,1\n2026-11-04,2\n,3\n");
        Assert.Equal("north/a.csv:not loaded", await folder.StatesAsync());

        await _session.RunAsync("alter table summed set ('north/keep' = 'totals')");
        await folder.LoadAsync();

        Assert.Equal("north/a.csv:loaded", await folder.StatesAsync());
    }

    [Fact]
    public async Task UploadAndCopyInto_WithARowCutInTheMiddle_AreFlagged()
    {
        const string Cut = "shop,amount\n1\n2,20\n";
        await File.WriteAllTextAsync(
            Path.Combine(Directory.CreateDirectory(Path.Combine(shared.Cluster.Lake, "cuts")).FullName, "a.csv"), Cut);
        await _session.RunAsync("create table cuts (shop int, amount int)", "copy into cuts from 'lake:cuts'");
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes($"{Cut}3,30\n"));
        await shared.Cluster.AnyHost().SendContentAsync(HttpMethod.Put, "datasets/cuts/files/b.csv?wait=1", body);
        await _session.SendAsync(HttpMethod.Post, "datasets/cuts/complete");

        Assert.Equal("b.csv:flagged lake:cuts/a.csv:flagged", await new DeliveryFolder(shared.Cluster, "cuts").StatesAsync());
    }

    [Fact]
    public async Task NotifiedFile_IsListedAsWaiting_UntilItIsLoaded()
    {
        var folder = new DeliveryFolder(shared.Cluster, "late");
        await _session.RunAsync("create table late (shop int, amount int) with (exclude = 'drafts/**')");
        foreach (var name in (string[])["north/a.csv", "drafts/b.csv"])
        {
            await folder.CopyAsync(name, "shop,amount\n1,10\n");
            await folder.NotifyAsync(name);
        }

        Assert.Equal("north/a.csv:waiting", await folder.StatesAsync());
        Assert.Contains("'north/a.csv'", Assert.Single((await folder.QueryAsync("from late")).Warnings!), StringComparison.Ordinal);
        Assert.Equal("Stale", (await folder.DescribeAsync()).Health);
        Assert.Contains("a.csv|It has arrived", await ExportAsync("late"), StringComparison.Ordinal);

        await folder.LoadAsync();
        Assert.Equal("north/a.csv:loaded", await folder.StatesAsync());
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    private static async Task<string> FindFaultAsync(string text)
    {
        using var folder = TaskFolder.Create();
        var file = folder.File("a.csv");
        await File.WriteAllTextAsync(file, text);
        var error = await Record.ExceptionAsync(() => TableFile.ConvertAsync(file, "a.csv", TextOptions.None, folder, default));
        return error is null ? "" : ((string[])["truncated", "total"]).First(error.Message.Contains);
    }

    // The cells of all sheets of a table's workbook.
    private async Task<string> ExportAsync(string table)
    {
        await _session.RunAsync($"copy {table} to 'lake:{table}.xlsx'");
        using var workbook = new XLWorkbook(Path.Combine(shared.Cluster.Lake, $"{table}.xlsx"));
        return string.Join('|', workbook.Worksheets.SelectMany(sheet => sheet.CellsUsed()).Select(cell => cell.GetString()));
    }

    private static byte[] Workbook(Action<IXLCell> setAmount)
    {
        using var workbook = new XLWorkbook();
        var sheet = workbook.AddWorksheet();
        sheet.Cell("A1").InsertData(new object[][] { ["shop", "n", "amount"], [9, 1, 10], [9, 2] });
        setAmount(sheet.Cell("C3"));
        using var bytes = new MemoryStream();
        workbook.SaveAs(bytes);
        return bytes.ToArray();
    }
}
