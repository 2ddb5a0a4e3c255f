namespace Pipeline.Tests.Cli;

/// <summary>A folder of SQL files: <c>raw</c> feeds <c>staged</c>, which feeds <c>report</c>.</summary>
[Trait("Tier", "Full")]
public sealed class SqlProjectTests : IAsyncLifetime
{
    private const string Staged = "-- check: unique (id)\r\nselect id, amount * 2 as amount from raw;\r\n";

    private readonly AppFolder _app = new();

    public async ValueTask InitializeAsync()
    {
        await _app.ServeAsync();
        Directory.CreateDirectory(_app["shop/data/raw"]);
        Directory.CreateDirectory(_app["shop/staging"]);
        _app.Write("shop/data/raw/a.csv", "id,amount\n1,10\n2,5\n");
        _app.Write("shop/report.sql", "\uFEFFselect sum(amount)::int as total from staged -- all of it");
        _app.Write("shop/staging/staged.sql", Staged);
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Run_BuildsTheFilesInDependencyOrder_AndABadRowStopsBeforeItIsPublished()
    {
        await _app.RunAsync("run", "shop");
        Assert.Equal("30", await _app.QueryAsync("from report"));
        await _app.RunAsync("query", "insert into raw values (2, 1)");

        var run = await _app.TryAsync("run", "shop");

        Assert.Contains("'unique (id)' fails for 1 key: id = 2", run.Out + run.Error, StringComparison.Ordinal);
        Assert.Equal("2,30", await _app.QueryAsync("select count(*), max(total) from staged, report"));
    }

    [Theory]
    [InlineData("plan", "shop/report.sql", "\nselect sum(amuont) from staged", "ine 2, column 12")]
    [InlineData("run", "shop/staging/staged.sql", "select id, amount as price from raw", "amount")]
    [InlineData("plan", "shop/report.sql", "-- check: totl > 0\nselect 1 as total from staged", "totl")]
    [InlineData("plan", "shop/report.sql", "from stagd", "Did you mean 'staged'?")]
    [InlineData("plan", "shop/staging/report.sql", "select 1", "have the same name")]
    public async Task Mistake_InALaterStep_IsFoundBeforeAnythingIsWritten(string verb, string file, string sql, string expected)
    {
        _app.Write(file, sql);

        var run = await _app.TryAsync(verb, "shop");

        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("staged", await _app.QueryAsync("show tables"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task PrefixAndSelect_WriteOnlyTheirOwnDatasets()
    {
        _app.Write("shop/workflow.json", """{ "parameters": { "n": 1 } }""");
        _app.Write("shop/last.sql", "create or replace view last as select total + $n from report");
        await _app.RunAsync("run", "shop");
        _app.Write("shop/staging/staged.sql", "from raw");

        await _app.RunAsync("run", "shop", "--prefix", "dev_", "--select", "+report");
        Assert.Equal("30,15", await _app.QueryAsync("from report, dev_report"));
        Assert.DoesNotContain("dev_last", await _app.QueryAsync("show tables"), StringComparison.Ordinal);
        await _app.RunAsync("run", "shop", "--prefix", "dev_", "--select", "last");

        Assert.Equal("31,16", await _app.QueryAsync("from last, dev_last"));
        Assert.Contains(
            "Did you mean 'report'?", (await _app.TryAsync("plan", "shop", "--select", "reprot+")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prefix_ThatMissesAReader_IsRejected()
    {
        var flow = _app.Write("flow.json", """
            { "kind": "workflow", "name": "flow", "parameters": { "n": 1 }, "steps": {
              "a": { "query": "select 1 as one", "output": { "dataset": "part${n}" } }, "b": { "query": "from part1" } } }
            """);

        Assert.Contains(
            "would still use datasets/part1", (await _app.TryAsync("run", flow, "--prefix", "x_")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Staged, "Reused", "30")]
    [InlineData("from raw", "Completed", "15")]
    public async Task Restart_WithACorrectedSpec_ReusesOnlyWhatIsUnchanged(string staged, string status, string total)
    {
        _app.Write("shop/workflow.json", """{ "id": "first" }""");
        _app.Write("shop/report.sql", "select if(amount > 0, error('wrong'), 1) as total from staged");
        Assert.NotEqual(0, (await _app.TryAsync("run", "shop")).ExitCode);
        _app.Write("shop/report.sql", "select sum(amount)::int as total from staged");
        _app.Write("shop/staging/staged.sql", staged);

        var id = (await _app.JsonAsync("restart", "first", "shop", "--wait")).GetProperty("id").GetString()!;

        Assert.Contains($"staged,batch,{status}", await _app.RunAsync("result", id, "-o", "csv"), StringComparison.Ordinal);
        Assert.Equal(total, await _app.QueryAsync("from report"));
    }

    [Fact]
    public async Task Spec_WithoutTables_ReadsTheDatasetsThatItNames()
    {
        var spec = _app.Write("shop/count.json", """{ "kind": "batch", "name": "count", "query": "select count(*) as n from raw" }""");

        Assert.Equal("n\r\n2\r\n", (await _app.RunAsync("run", spec, "-o", "csv")).ReplaceLineEndings("\r\n"));
    }

    [Theory]
    [InlineData("drop table staged")]
    [InlineData("alter table staged rename to other")]
    public async Task Statement_ThatRemovesAnothersTable_IsDenied(string sql)
    {
        var key = (await _app.JsonAsync("users", "add", "anna", "--role", "submitter")).GetProperty("key").GetString()!;
        _app.Write("shop/staging/staged.sql", "create or replace table staged as select 1 as amount");
        _app.Write("shop/zap.sql", sql);
        _app.Write("shop/workflow.json", """{ "steps": { "zap": { "after": ["report"] } } }""");
        await _app.RunAsync("run", "shop", "--select", "staged");

        var run = await _app.TryAsync("run", "shop", "--url", _app.Host.BaseAddress.ToString(), "--key", key);

        Assert.Contains("To drop or rename the table takes ALL", run.Error, StringComparison.Ordinal);
        await _app.RunAsync("run", "shop");
        Assert.DoesNotContain("staged", await _app.QueryAsync("show tables"), StringComparison.Ordinal);
    }
}
