using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A commit that is on its way when a column is pseudonymised adds no real value.</summary>
[Trait("Tier", "Full")]
public sealed class PseudonymFenceTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    [Theory]
    [InlineData("old", "create table old (mail varchar)", "insert into old values ('a@example.org')")]
    [InlineData("fresh", "select 1", "create table fresh as select 'a@example.org' mail")]
    public async Task Commit_ThatIsLate_HasPseudonyms(string table, string before, string write)
    {
        var cluster = shared.Cluster;
        var sql = new ClusterSession(cluster);
        await sql.RunAsync(before);
        using var held = cluster.Storage.Hold(request => request.IsChange && DeltaPath.Parse(request.FullPath) is not null);
        var writing = sql.RunAsync(write);
        await held.Sent;

        var rewriter = cluster.AnyHost().Get<PseudonymRewriter>();
        await rewriter.SetAsync(table, ["mail"], default);
        await rewriter.RewriteAsync(table, TimeSpan.FromHours(1), default);
        held.Release();
        await writing;

        Assert.Equal("1", await sql.RunAsync($"select count(*) from {table} where mail not like '%example%'"));
    }
}
