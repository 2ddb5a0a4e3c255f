namespace Pipeline.Tests.Cli;

/// <summary>The folder of a table whose versions differ from its log's entries can be uploaded.</summary>
[Trait("Tier", "Full")]
public sealed class UploadedLogTests
{
    [Theory]
    [InlineData("create table s (n int); insert into s values (1); insert into s values (2); alter table s rename to t")]
    [InlineData("create table t (n int); drop table t; create table t (n int); insert into t values (1); insert into t values (2)")]
    public async Task Upload_OntoADroppedName_AndAgainAfterMoreCommits_HasAllVersions(string script)
    {
        await using var app = new AppFolder();
        var folder = Path.Combine(app.Root, "store", "datasets", "t");
        await app.RunAsync("query", $"{script}; create table twin (n int); drop table twin");

        await app.RunAsync("upload", folder, "twin");
        await app.RunAsync("query", "insert into t values (3); insert into t values (4)");
        await app.RunAsync("upload", folder, "twin");

        Assert.Equal("10,1", await app.QueryAsync("select sum(n), (from twin at (version => 1)) from twin"));
    }
}
