using System.Security.Cryptography;
using System.Text;
using ClosedXML.Excel;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>What the sender of an upload has chosen, and what that means for later files.</summary>
[Trait("Tier", "Full")]
public sealed class UploadChoiceTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);
    private int _uploads;

    [Theory]
    [InlineData("marks", "decimal=comma", "n,x\n1,\"1.234\"\n", "n,x\n2,\"3.100\"\n", "1:1234 2:3100")]
    [InlineData("days", "dateOrder=mdy", "n,x\n1,01.02.2026\n", "n,x\n2,03.04.2026\n", "1:2026-01-02 2:2026-03-04")]
    [InlineData("spaces", "keep=spaces", "n,x\n1, a\n", "n,x\n2, b\n", "1: a 2: b")]
    public async Task Options_OfTheFirstFile_BindTheLaterOnes(string table, string option, string first, string next, string expected)
    {
        Assert.IsType<Reply.Done>(await UploadAsync(table, "a.csv", first, option));
        Assert.IsType<Reply.Done>(await UploadAsync(table, "b.csv", next));

        Assert.Equal(expected, await _session.RunAsync($"select n || ':' || x from {table}"));
    }

    [Fact]
    public async Task Options_OfALaterFileOrOfAQuerysCopy_AreNotStored()
    {
        await UploadAsync("later", "a.csv", "n,x\n1,1.5\n");
        await UploadAsync("later", "b.csv", "n;x\n2;1.250\n", "decimal=comma");
        await UploadAsync("copied", "a.csv", "n;x\n2;1.250\n", "decimal=comma&copy=1");

        Assert.Null((await new DeliveryFolder(shared.Cluster, "later").DescribeAsync()).Options);
        Assert.Null((await new DeliveryFolder(shared.Cluster, "copied").DescribeAsync()).Options);
    }

    [Fact]
    public async Task Correction_OfAnAllowedDuplicate_LeavesItsOriginalValid()
    {
        await UploadAsync("twins", "day.csv", "n\n1\n");
        await UploadAsync("twins", "copy.csv", "n\n1\n", "allowDuplicates=1");

        Assert.IsType<Reply.Done>(await UploadAsync("twins", "copy.csv", "n\n2\n"));

        Assert.Equal("1 2", await _session.RunAsync("from twins"));
    }

    [Fact]
    public async Task StoredEncoding_DoesNotGarbleAFileInUtf8()
    {
        await UploadAsync("names", "a.csv", Encoding.Latin1.GetBytes("who\nM\u00FCller\n"), "encoding=iso-8859-1");
        await UploadAsync("names", "b.csv", "who\nM\u00F6ller\n");
        await UploadAsync("names", "c.csv", Encoding.Latin1.GetBytes("who\nM\u00E5ller\n"));

        Assert.Equal("M\u00E5ller M\u00F6ller M\u00FCller", await _session.RunAsync("from names"));
    }

    [Fact]
    public async Task SameFile_IsReadAgain_OnlyWithOtherOptionsOrOnRequestOrWithoutItsRows()
    {
        const string Text = "n;x\n1;1.250\n2;1.500\n";
        await _session.RunAsync("create table again (n int, x double)");
        await UploadAsync("again", "a.csv", Text, "decimal=point");
        await _session.RunAsync("delete from again where n = 2");

        await UploadAsync("again", "a.csv", Text);
        Assert.Equal("1.25", await SumAsync());
        await UploadAsync("again", "a.csv", Text, "overwriteRows=1");
        Assert.Equal("2.75", await SumAsync());
        await _session.RunAsync("delete from again where n > 0");
        await UploadAsync("again", "a.csv", Text);
        Assert.Equal("2.75", await SumAsync());
        await UploadAsync("again", "a.csv", Text, "decimal=comma");
        Assert.Equal("2750.0", await SumAsync());

        Task<string> SumAsync() => _session.RunAsync("select sum(x)::text from again");
    }

    [Fact]
    public async Task Sheets_OfOneWorkbook_AreNeitherCorrectionsNorCopies()
    {
        using var book = new XLWorkbook();
        book.AddWorksheet("jan").Cell(1, 1).InsertData(new object[] { "n", 1 });
        book.AddWorksheet("feb").Cell(1, 1).InsertData(new object[] { "n", 2 });
        using var bytes = new MemoryStream();
        book.SaveAs(bytes);
        await UploadAsync("months", "year.xlsx", bytes.ToArray(), "sheet=jan");

        Assert.IsType<Reply.Failed>(await UploadAsync("months", "year.xlsx", bytes.ToArray(), "sheet=feb"));
        Assert.IsType<Reply.Done>(await UploadAsync("months", "year.xlsx", bytes.ToArray(), "sheet=feb&append=1"));

        Assert.Equal("1 2", await _session.RunAsync("from months"));
    }

    [Fact]
    public async Task ImportedFile_FromAnotherFolder_IsRejected_AndNoLaterOptionLoadsIt()
    {
        Assert.IsType<Reply.Done>(await ImportAsync("n;x\n1;1.250\n", "folder=jan&decimal=comma"));
        Assert.IsType<Reply.Done>(await ImportAsync("n;x\n1;1.250\n", "folder=feb"));

        Assert.Contains("--append", $"{await ImportAsync("n;x\n2;7\n", "folder=feb")}", StringComparison.Ordinal);
        await _session.RunAsync("alter table large set (new_columns = 'reject')");
        await new DeliveryFolder(shared.Cluster, "large").LoadAsync();

        Assert.Equal("1:1250", await _session.RunAsync("from large"));
        Assert.Equal("a.csv:loaded", await new DeliveryFolder(shared.Cluster, "large").StatesAsync());

        async Task<Reply> ImportAsync(string text, string options)
        {
            var sha256 = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
            var terms = $"upload={++_uploads:x12}&{options}";
            await _session.SendAsync(HttpMethod.Put, $"datasets/large/parts/{sha256}/0", text);
            await _session.SendAsync(HttpMethod.Put, $"datasets/large/files/a.csv?sha256={sha256}&{terms}");
            return await _session.SendAsync(HttpMethod.Post, $"datasets/large/complete?{terms}");
        }
    }

    [Theory]
    [InlineData("renamed", "{\"id\":1,\"amount\":10}\n{\"id\":2,\"amount\":20}\n", false)]
    [InlineData("optional", "{\"id\":1,\"amount\":10}\n{\"id\":2}\n", true)]
    public async Task JsonFile_WithAnotherField_IsRejectedIfEveryRecordHadTheOldOne(string table, string first, bool isLoaded)
    {
        await UploadAsync(table, "a.jsonl", first);

        Assert.Equal(isLoaded, await UploadAsync(table, "b.jsonl", "{\"id\":3,\"total\":30}\n") is Reply.Done);
    }

    [Fact]
    public async Task IncrementalJob_AfterAFileWasDeletedAndSentAgain_IsRejected()
    {
        await UploadAsync("source", "a.csv", "n\n1\n");
        Assert.IsType<Reply.Done>(await RunAsync());
        await _session.RunAsync("truncate source");
        await UploadAsync("source", "b.csv", "n\n2\n");
        Assert.IsType<Reply.Done>(await RunAsync());

        await UploadAsync("source", "a.csv", "n\n1\n");

        Assert.Contains("content of a deleted file", $"{await RunAsync()}", StringComparison.Ordinal);
        Assert.Equal("1 2", await _session.RunAsync("from passed"));

        Task<Reply> RunAsync() => _session.SendAsync(HttpMethod.Post, "jobs", DeliveryHistoryTests.IncrementalJob("source", "passed"));
    }

    [Fact]
    public async Task IncrementalJob_AfterCopyIntoHasLoadedACorrection_IsRejected()
    {
        const string Load = "copy into copied_in from 'lake:corrected'";
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(shared.Cluster.Lake, "corrected")).FullName, "a.csv");
        var job = DeliveryHistoryTests.IncrementalJob("copied_in", "copied_out");
        await File.WriteAllTextAsync(file, "n\n1\n2\n");
        await _session.RunAsync("create table copied_in (n int)", Load);
        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Post, "jobs", job));

        await File.WriteAllTextAsync(file, "n\n1\n30\n");
        await _session.RunAsync("delete from copied_in where n < 3", $"{Load} on change append");

        var answer = await _session.SendAsync(HttpMethod.Post, "jobs", job);
        Assert.Contains("replaced rows that were read", $"{answer}", StringComparison.Ordinal);
    }

    private Task<Reply> UploadAsync(string table, string name, string text, string options = "") =>
        UploadAsync(table, name, Encoding.UTF8.GetBytes(text), options);

    private async Task<Reply> UploadAsync(string table, string name, byte[] content, string options = "")
    {
        var terms = $"upload={++_uploads:x12}&folder=home&{options}";
        using var body = new ByteArrayContent(content);
        var sent = await shared.Cluster.AnyHost().SendContentAsync(HttpMethod.Put, $"datasets/{table}/files/{name}?{terms}", body);
        Assert.True(sent.Status == System.Net.HttpStatusCode.Created, sent.Body);
        return await _session.SendAsync(HttpMethod.Post, $"datasets/{table}/complete?{terms}");
    }
}
