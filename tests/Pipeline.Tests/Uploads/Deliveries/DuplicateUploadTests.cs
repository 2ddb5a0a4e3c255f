using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>Equal content under a second name is flagged, however it is uploaded.</summary>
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
    public async Task Upload_UnderASecondName_IsFlaggedOrRejected(string format, string route)
    {
        var table = $"{format}_{route}";
        var folder = new DeliveryFolder(shared.Cluster, table);
        var content = await ContentAsync(format);
        Assert.IsType<Reply.Done>(await UploadAsync(table, $"a.{format}", content, route));

        Assert.IsType<Reply.Done>(await UploadAsync(table, $"b.{format}", content, route));

        shared.Cluster.Clock.Advance(TableHealth.CachedFor);
        Assert.Equal($"a.{format}:loaded b.{format}:flagged", await folder.StatesAsync());
        Assert.Contains("same content", Assert.Single((await folder.QueryAsync($"from {table}")).Warnings!), StringComparison.Ordinal);
        await _session.RunAsync($"alter table {table} set (duplicates = 'reject')");
        Assert.IsType<Reply.Failed>(await UploadAsync(table, $"c.{format}", content, "held"));
        Assert.Equal("1:10 1:10", await _session.RunAsync($"from {table}"));
    }

    [Fact]
    public async Task Erasure_RemovesTheRecordOfAFileThatNamesThePerson()
    {
        await UploadAsync("people", "ada.csv", "who,n\nada,1\n"u8.ToArray(), "held");
        await UploadAsync("people", "bob.csv", "who,n\nbob,2\n"u8.ToArray(), "held");

        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["who=ada"] }"""));

        Assert.Equal("bob.csv:loaded", await new DeliveryFolder(shared.Cluster, "people").StatesAsync());
    }

    private async Task<byte[]> ContentAsync(string format)
    {
        if (format == "csv") return "shop,amount\n1,10\n"u8.ToArray();
        using var duck = new Storage.DuckDb();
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
