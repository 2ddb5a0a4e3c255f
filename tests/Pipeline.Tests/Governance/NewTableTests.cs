using System.Text;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Governance;

/// <summary>All may read a table without grants, but changing it takes its owner's grant, unless an earlier release created it.</summary>
[Trait("Tier", "Full")]
public sealed class NewTableTests
{
    [Fact]
    public async Task Submitter_InAnAppWithoutGrants_ChangesAnothersNewTableByNoWay_ButAnOldOne()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var owner = new ClusterSession(cluster, await cluster.AddUserAsync("owner", "submitter"));
        var other = new ClusterSession(cluster, await cluster.AddUserAsync("other", "submitter"));
        await owner.RunAsync("create table results as select 42 n", "create table old as select 1 n");
        await owner.SendAsync(HttpMethod.Put, "datasets/uploaded/files/a.csv?upload=0123456789ab", "n\n1\n");
        await owner.SendAsync(HttpMethod.Post, "datasets/uploaded/complete?upload=0123456789ab");
        await owner.RunAsync("begin", "drop table results", "create table results as select 42 n", "commit");
        await MakeOldAsync(cluster, "old");

        foreach (var sql in (string[])[
            "create or replace table results as select 0 n", "truncate results", "insert into results values (0)", "delete from results",
            "update results set n = 0", "alter table results add m int", "copy into results from 'lake:a.csv'", "truncate uploaded",
            "merge into results t using (select 42 n) s on t.n = s.n when matched then delete"])
            AssertIsDenied(await other.TryAsync(sql));
        AssertIsDenied(await other.SendAsync(HttpMethod.Put, "datasets/results/files/b.csv", "n\n0\n"));
        AssertIsDenied(await other.SendAsync(HttpMethod.Post, "datasets/results/complete?replace=1"));
        AssertIsDenied(await other.SendAsync(
            HttpMethod.Post, "jobs", """{ "kind": "batch", "name": "j", "query": "select 0 n", "output": { "dataset": "results" } }"""));
        AssertIsDenied(await other.SendAsync(
            HttpMethod.Post, "jobs", """{ "kind": "batch", "name": "j", "query": "select 1; truncate results" }"""));
        Assert.Equal("42", await other.RunAsync("from results"));
        Assert.Contains("public:SELECT", await other.RunAsync("show grants on results"));

        await owner.RunAsync("begin", "drop table old", "create table old as select 2 n", "commit", "alter table old rename to older");
        Assert.Equal("3", await other.RunAsync("create or replace table older as select 3 n", "from older"));
        await owner.RunAsync("grant modify on results to public");
        Assert.Equal("", await other.RunAsync("truncate results", "from results"));
    }

    private static void AssertIsDenied(Reply reply) => Assert.Contains("lacks MODIFY", Assert.IsType<Reply.Failed>(reply).Message);

    private static async Task MakeOldAsync(TestCluster cluster, string table)
    {
        var (store, path) = (cluster.Storage.Objects, DeltaPath.Commit(table, 0));
        var commit = Encoding.UTF8.GetString(await store.ReadAllAsync(DatasetFolders.Container, path, default));
        using var older = new MemoryStream(Encoding.UTF8.GetBytes(commit.Replace(TableRules.WritesNeedGrant, "unused")));
        await store.WriteAsync(DatasetFolders.Container, path, older, WriteCondition.None, default);
    }
}
