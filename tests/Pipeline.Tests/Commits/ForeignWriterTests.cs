using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>Another engine knows no locks, and may commit between a transaction's decision and its publication.</summary>
[Trait("Tier", "Full")]
public sealed class ForeignWriterTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;

    [Fact]
    public async Task Commit_WhoseFileAnotherEngineRemoves_FailsAndNamesTheTable()
    {
        var sql = new ClusterSession(_cluster);
        await sql.RunAsync("create table credits as select 1 n", "create table debits as select 1 n");
        var table = await _cluster.AnyHost().Services.GetRequiredService<DatasetCatalog>().Log.FindAsync("debits", default);
        await sql.RunAsync("begin", "update credits set n = 2", "update debits set n = 2");
        var afterLock = DeltaPath.Commit("debits", table!.Version + 2);
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.Path == afterLock);
        var committing = sql.TryAsync("commit");
        await held.Sent;

        var remove = new { remove = new { path = table.Files.Values.Single().Path, deletionTimestamp = 1, dataChange = true } };
        using var entry = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(remove));
        await _cluster.Storage.Objects.WriteAsync(DatasetFolders.Container, afterLock, entry, WriteCondition.None, default);
        held.Release();

        var failed = Assert.IsType<Reply.Failed>(await committing);
        Assert.Equal(ErrorCodes.NotSupported, failed.Code);
        Assert.Contains("'debits'", failed.Message, StringComparison.Ordinal);
        Assert.Equal("2", await new ClusterSession(_cluster).RunAsync("from credits union all from debits"));
    }
}
