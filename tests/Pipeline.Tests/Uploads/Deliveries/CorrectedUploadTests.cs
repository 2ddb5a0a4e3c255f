using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A file that is uploaded again replaces its own rows, also where they share a data file with other uploads.</summary>
[Trait("Tier", "Full")]
public sealed class CorrectedUploadTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Theory]
    [InlineData("plain", "")]
    [InlineData("by_shop", "partitioned by (shop)")]
    public async Task Upload_AfterACompaction_KeepsTheRowsOfOtherUploads(string table, string partitioning)
    {
        await _session.RunAsync($"create table {table} (shop int, amount int) {partitioning}");
        await UploadAsync(table, "monday.csv", "1,10\n2,20\n");
        await UploadAsync(table, "tuesday.csv", "1,11\n2,21\n");
        await _session.RunAsync($"optimize {table}");

        await UploadAsync(table, "monday.csv", "1,12\n");

        Assert.Equal("1:11 1:12 2:21", await _session.RunAsync($"select shop, amount from {table}"));
    }

    private async Task UploadAsync(string table, string name, string rows)
    {
        var route = $"datasets/{table}/files/{name}?wait=1";
        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Put, route, $"shop,amount\n{rows}"));
        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Post, $"datasets/{table}/complete"));
    }
}
