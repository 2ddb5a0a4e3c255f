using Microsoft.Extensions.Configuration;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>COPY INTO knows a file by its connection and its path.</summary>
[Trait("Tier", "Full")]
public sealed class CopySourceTests
{
    [Fact]
    public async Task Files_WithOnePathInTwoConnections_AreEachLoadedOnce()
    {
        using var east = new TemporaryFolder();
        using var west = new TemporaryFolder();
        await File.WriteAllTextAsync(east["sales.csv"], "n\n1\n");
        await File.WriteAllTextAsync(west["sales.csv"], "n\n20\n");
        var settings = new ConfigurationBuilder().AddInMemoryCollection(
            [new("PipelineConnections:east:directory", east.Path), new("PipelineConnections:west:directory", west.Path)]).Build();
        using var bed = new BatchBed(over: inner => new ConnectedStore(inner, new StorageConnections(settings)));
        await bed.SqlAsync("create table t (n int)");

        foreach (var connection in (string[])["east", "west", "east", "west"])
            await bed.SqlAsync($"copy into t from '{connection}:sales.csv'");

        Assert.Equal("1 20", await bed.SqlAsync("from t"));
    }
}
