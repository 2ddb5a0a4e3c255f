using System.Text.RegularExpressions;

namespace Pipeline.Tests.Cli;

/// <summary>Files with several statements, on each route that takes a file.</summary>
[Trait("Tier", "Full")]
public sealed class ScriptTests : IAsyncLifetime
{
    private const string Script = """
        drop schema if exists hr cascade; create schema hr;
        set search_path = hr, public; -- ; is no end here
        create table staff (id int primary key, name text);
        create temp table fresh as select * from 'new.csv' where id >= $first;
        insert into staff from fresh;
        select name || ';' as name from staff
        """;

    private readonly AppFolder _app = new();

    public async ValueTask InitializeAsync()
    {
        await _app.ServeAsync();
        Directory.CreateDirectory(_app["load"]);
        _app.Write("load/new.csv", "id,name\n1,a\n2,b\n");
        _app.Write("load/names.sql", Script);
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task File_RunsInOrder_AndPrintsOnlyItsQuery()
    {
        var rows = await _app.RunAsync("query", "-f", "load/names.sql", "--set", "first=2", "-o", "csv");

        Assert.Equal("name\nb;\n", rows, ignoreLineEndingDifferences: true);
        Assert.Matches(@"public\W+new-csv.*\W+hr\W+hr\.staff", await _app.RunAsync("datasets", "--all"));
        Assert.Empty(TemporaryFiles());
    }

    [Fact]
    public async Task Transaction_ThatFails_ChangesNothing_AndRunsAsAWholeWhenItIsResumed()
    {
        await _app.RunAsync("query", "create table t as select 1 as n; create table u (n int check (n < 2))");
        await _app.RunAsync("query", "begin; delete from t; rollback");
        _app.Write("move.sql", "begin; update t set n = n + 1; create schema s; create view s.v as from u; insert into u from t; commit");

        var failed = await _app.TryAsync("submit", "move.sql", "--wait");

        Assert.Contains("u_n_check", failed.Error, StringComparison.Ordinal);
        Assert.Equal("n\n1\n", await _app.RunAsync("query", "from t", "-o", "csv"), ignoreLineEndingDifferences: true);
        Assert.Contains("no dataset 's.v'", (await _app.TryAsync("query", "from s.v")).Error, StringComparison.Ordinal);
        await _app.RunAsync("query", "alter table u drop constraint u_n_check");
        await _app.RunAsync("restart", Regex.Match(failed.Error, "[0-9]{8}-[0-9]{6}-[0-9a-z]{8}").Value, "--wait");
        Assert.Equal("n\n2\n", await _app.RunAsync("query", "from t union from s.v", "-o", "csv"), ignoreLineEndingDifferences: true);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task File_ThatFails_NamesTheLine_AndDropsItsTemporaryTables()
    {
        var failed = await _app.TryAsync("query", "create temp table t (k int not null);\ninsert into t values (null);\ncreate schema s");
        var rejected = await _app.TryAsync("query", "create schema s;\n  vacuum s");

        Assert.Contains("stopped at line 2", failed.Error, StringComparison.Ordinal);
        Assert.Matches(@"(?s)VACUUM is not supported.*line 2, column 3", rejected.Error);
        Assert.Equal("public", await _app.QueryAsync("select schema_name from information_schema.schemata"));
        Assert.Empty(TemporaryFiles());
    }

    [Fact]
    public async Task Folder_RunsAScriptAsOneStep()
    {
        _app.Write("load/count.sql", "set search_path = public, hr; select count(*) as n from names");

        var run = await _app.TryAsync("run", "load", "--set", "first=1");

        Assert.Contains("names: statement3: Other Delta engines", run.Error, StringComparison.Ordinal);
        Assert.Equal("2", await _app.QueryAsync("from count"));
        Assert.Empty(TemporaryFiles());
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Job_RunsAgain_AndWithAPrefixLeavesTheRealSchemaAlone()
    {
        await _app.RunAsync("submit", "load/names.sql", "--set", "first=1", "--wait");
        await _app.RunAsync("submit", "load/names.sql", "--set", "first=2", "--wait");
        await _app.RunAsync("run", "load", "--set", "first=1", "--prefix", "dev_");

        Assert.Equal("1,2", await _app.QueryAsync("select (select count(*) from hr.staff), count(*) from dev_hr.staff"));
        Assert.Empty(TemporaryFiles());
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Roles_ASubmitterDropsOnlyWhatIsTemporary_AndAnAnalystCreatesNothing()
    {
        Assert.Equal(0, (await AsAsync("a", "submitter", "create schema s; create temp table t (k int); drop table t cascade")).ExitCode);
        Assert.Contains("operator role", (await AsAsync("b", "submitter", "drop schema s cascade")).Error, StringComparison.Ordinal);
        Assert.Contains("role Submitter", (await AsAsync("c", "analyst", "drop schema s")).Error, StringComparison.Ordinal);

        async Task<CliRun> AsAsync(string user, string role, string sql)
        {
            var key = (await _app.JsonAsync("users", "add", user, "--role", role)).GetProperty("key").GetString()!;
            return await _app.TryAsync("query", sql, "--url", _app.Host.BaseAddress.ToString(), "--key", key);
        }
    }

    private List<string> TemporaryFiles()
    {
        var datasets = Path.Combine(_app.Root, "store", "datasets");
        return [.. Directory.GetDirectories(datasets, "pg_temp*")
            .SelectMany(one => Directory.GetFiles(one, "*", SearchOption.AllDirectories))];
    }
}
