using System.Text;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>The ledger has how each file was read, and knows a file's rows however they are written.</summary>
[Trait("Tier", "Full")]
public sealed class LayoutTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Sales = "shop,amount\nKöln,10\nMünchen,20\n";

    private readonly ClusterSession _session = new(shared.Cluster);

    [Theory]
    [InlineData("copied")]
    [InlineData("uploaded")]
    [InlineData("pulled")]
    public async Task Layout_OfAFile_IsData(string table)
    {
        var content = Encoding.Latin1.GetBytes("Verkäufe\n\nday;amount\n01.03.2026;1,50\n");
        await _session.RunAsync($"create table {table} (day date, amount decimal(9,2))");
        await SendAsync(table, content);

        var layout = await _session.RunAsync("select one ->> 'option', one ->> 'value', one ->> 'basis' from (select "
            + $"unnest(json_extract(details, '$.layout[*]')) one from information_schema.files where table_name = '{table}')");
        Assert.Equal("date_order:dmy:Guess decimal:comma:File encoding:windows-1252:Guess header:3:Guess separator:;:File", layout);
        Assert.Equal(
            "Guessed encoding = 'windows-1252', header = '3', date_order = 'dmy'.",
            await _session.RunAsync($"select notes from information_schema.files where table_name = '{table}'"));
    }

    [Theory]
    [InlineData("dates", "date_order", "dmy", "mdy", "01/03/2026,1", "01/03/2026,2", "03/13/2026,2", "03-01:1.00")]
    [InlineData("marks", "decimal", "point", "comma", "2026-03-01,1.50", "2026-03-01,\"1,250\"", "2026-03-13,\"2,00\"", "03-01:1.50")]
    public async Task Correction_ThatFitsBothTheEarlierAndTheCurrentRule_IsListed(
        string table, string option, string before, string after, string first, string ambiguous, string evident, string rows)
    {
        var folder = new DeliveryFolder(shared.Cluster, table);
        var select = $"select strftime(day, '%m-%d'), amount::text from {table}";
        await _session.RunAsync($"create table {table} (day date, amount decimal(9,2)) with ({option} = '{before}')");
        await folder.DeliverAsync("north/a.csv", $"day,amount\n{first}\n");
        await _session.RunAsync($"alter table {table} set ('north/{option}' = '{after}')");

        await folder.DeliverAsync("north/a.csv", $"day,amount\n{ambiguous}\n");
        Assert.Contains($"read with {option} = '{before}'", Assert.Single((await folder.DescribeAsync()).Unloaded!).Reason);
        Assert.Equal(rows, await _session.RunAsync(select));

        await folder.DeliverAsync("north/a.csv", $"day,amount\n{evident}\n");
        Assert.Equal("03-13:2.00", await _session.RunAsync(select));
        await folder.DeliverAsync("north/a.csv", $"day,amount\n{ambiguous}\n");
        Assert.Equal("north/a.csv:loaded", await folder.StatesAsync());
    }

    [Fact]
    public async Task Correction_OfAnArchivedFile_IsHeldToItsEarlierOrder_UnlessAnUploadNamesOne()
    {
        const string Corrected = "day,amount\n01/03/2026,2\n";
        var folder = new DeliveryFolder(shared.Cluster, "moved");
        await _session.RunAsync("create table moved (day date, amount int) with (date_order = 'dmy')");
        await folder.DeliverAsync("03-01.csv", "day,amount\n01/03/2026,1\n");
        await folder.DeleteBlobAsync("03-01.csv");
        await folder.DeliverAsync("archive/03-01.csv", "day,amount\n01/03/2026,1\n");
        await _session.RunAsync("alter table moved set (date_order = 'mdy')");

        await folder.DeliverAsync("03-01.csv", Corrected);
        Assert.Equal("03-01.csv", Assert.Single((await folder.DescribeAsync()).Unloaded!).Path);

        await _session.SendAsync(HttpMethod.Put, "datasets/moved/files/03-01.csv?dateOrder=dmy", Corrected);
        await _session.SendAsync(HttpMethod.Post, "datasets/moved/complete");
        Assert.Equal("2026-03-01:2", await _session.RunAsync("from moved"));
    }

    [Fact]
    public async Task Copy_InAnotherEncodingOrWithBlankLines_IsADuplicate()
    {
        var folder = new DeliveryFolder(shared.Cluster, "twins");
        await folder.DeliverAsync("a.csv", Sales);
        Encoding[] encodings = [Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32, Encoding.UTF8, Encoding.Latin1];
        foreach (var encoding in encodings)
            await folder.CopyAsync($"{encoding.WebName}.csv", [.. encoding.GetPreamble(), .. encoding.GetBytes(Sales)]);
        await folder.CopyAsync("spaced.csv", Sales.Replace("\n", "\r\n\r\n", StringComparison.Ordinal));
        await folder.CopyAsync("week.zip", DeliveryFolder.Zip($"\n{Sales}", "shop,amount\nBonn,5\n"));
        await folder.CopyAsync("other.csv", $"{Sales}\nBonn,1\n");
        await folder.DeliverAsync("longer.csv", $"{Sales}\n");

        Assert.Equal("a.csv other.csv", await _session.RunAsync(
            "select file_name from information_schema.files where table_name = 'twins' and state = 'loaded'"));
    }

    [Fact]
    public async Task Correction_OfOnlyABlankLine_ReplacesTheRows()
    {
        var folder = new DeliveryFolder(shared.Cluster, "letters");
        await folder.DeliverAsync("a.csv", "n,text\n1,\"a\nb\"\n");

        await folder.DeliverAsync("a.csv", "n,text\n1,\"a\n\nb\"\n");

        Assert.Equal("4", await _session.RunAsync("select length(text) from letters"));
    }

    [Fact]
    public async Task File_CompressedBesideItsOriginal_CountsOnce_AlsoAfterThatIsDeleted()
    {
        var folder = new DeliveryFolder(shared.Cluster, "kept");
        await folder.DeliverAsync("03-01.csv", Sales);

        await folder.CopyAsync("03-01.csv.gz", DeliveryFolder.Gzip(Sales));
        await folder.LoadAsync();
        Assert.Equal("30", await _session.RunAsync("select sum(amount)::int from kept"));
        await folder.DeleteBlobAsync("03-01.csv");
        await folder.LoadAsync();

        Assert.Equal("30", await _session.RunAsync("select sum(amount)::int from kept"));
        Assert.Equal("03-01.csv.gz:loaded", await folder.StatesAsync());
    }

    private async Task SendAsync(string table, byte[] content)
    {
        if (table == "pulled")
        {
            await File.WriteAllBytesAsync(Path.Combine(shared.Cluster.Lake, "a.csv"), content);
            await _session.RunAsync("copy into pulled from 'lake:a.csv'");
        }
        else if (table == "uploaded")
        {
            using var body = new ByteArrayContent(content);
            await shared.Cluster.AnyHost().SendContentAsync(HttpMethod.Put, "datasets/uploaded/files/a.csv?wait=1", body);
            await _session.SendAsync(HttpMethod.Post, "datasets/uploaded/complete");
        }
        else
        {
            var folder = new DeliveryFolder(shared.Cluster, table);
            await folder.CopyAsync("a.csv", content);
            await folder.LoadAsync();
        }
    }
}
