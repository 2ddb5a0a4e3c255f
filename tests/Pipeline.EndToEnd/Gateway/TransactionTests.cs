using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Npgsql;
using Pipeline.Client;
using Pipeline.Gateway;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>On the port with PostgreSQL's SQL, a transaction's changes are staged until it commits.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class TransactionTests(GatewaySite site) : IAsyncLifetime
{
    private readonly string _schema = $"t{Guid.NewGuid():n}"[..12];
    private NpgsqlConnection _own = null!;
    private NpgsqlConnection _other = null!;

    public async ValueTask InitializeAsync()
    {
        _own = await site.OpenPostgresAsync("operator", $"Search Path={_schema}");
        _other = await site.OpenPostgresAsync("operator", $"Search Path={_schema}");
        await _own.ExecuteAsync($"create schema {_schema}");
        await _own.ExecuteAsync("create table a (id int primary key, n int); insert into a values (1, 0), (2, 0)");
    }

    public async ValueTask DisposeAsync()
    {
        await _own.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Theory]
    [InlineData("begin; delete from a where id = 1; insert into a values (null, 1)")]
    [InlineData("truncate a; insert into a values (null, 1)")]
    public async Task FailedTransaction_LeavesTheTableAsItWas(string sql)
    {
        Assert.Equal("23502", (await _own.FailsAsync(sql)).SqlState);
        await _own.ExecuteAsync("rollback");

        Assert.Equal("1|0; 2|0", await RowsAsync(_own));
    }

    [Fact]
    public async Task Changes_AreSeenByTheirSessionAlone_AndBecomeOneVersion()
    {
        var before = await VersionAsync();
        await _own.ExecuteAsync("begin; insert into a values (3, 0); update a set n = 1 where id > 1; delete from a where id = 1");
        await using (var copy = await _own.BeginTextImportAsync("copy a from stdin")) await copy.WriteAsync("4\t4\n");

        Assert.Equal(("2|1; 3|1; 4|4", "1|0; 2|0"), (await RowsAsync(_own), await RowsAsync(_other)));
        await _own.ExecuteAsync("create temp table copied as select * from a; commit");

        Assert.Equal(("2|1; 3|1; 4|4", "3"), (await RowsAsync(_other), await _own.TextAsync("select count(*) from copied")));
        Assert.Equal(before + 1, await VersionAsync());
    }

    [Fact]
    public async Task Drop_HidesTheTableFromItsSession_AndDeletesItOnlyAtCommit()
    {
        var listed = $"select count(*) from information_schema.tables where table_schema = '{_schema}'";
        await _own.ExecuteAsync("begin; drop table a");
        Assert.Equal(("0", "1|0; 2|0"), (await _own.TextAsync(listed), await RowsAsync(_other)));
        Assert.Equal("42P01", (await _own.FailsAsync("select * from a")).SqlState);
        await _own.ExecuteAsync("rollback");
        Assert.Equal(("1", "1|0; 2|0"), (await _own.TextAsync(listed), await RowsAsync(_own)));

        await _own.ExecuteAsync("begin; insert into a values (3, 0); drop table a; commit");

        await _other.ExecuteAsync("create table a (id int, n int)");
        Assert.Equal("", await RowsAsync(_other));
    }

    [Theory]
    [InlineData("update a set n = n + 1 where id = 1", "update a set n = n + 5 where id = 1", "40001", "1|5; 2|0")]
    [InlineData("alter table a rename to c", "insert into a values (3, 5)", "40001", "1|0; 2|0; 3|5")]
    [LongData("drop table a; create table a (id int primary key, n int)", "insert into a values (3, 5)", "40001", "1|0; 2|0; 3|5")]
    [InlineData("insert into a values (3, 1)", "insert into a values (3, 5)", "23505", "1|0; 2|0; 3|5")]
    [InlineData("insert into a values (3, 1)", "insert into a values (4, 5)", null, "1|0; 2|0; 3|1; 4|5")]
    public async Task Commit_AfterAnotherWriter_WritesAllTablesOrNone(string own, string other, string? state, string rows)
    {
        await _own.ExecuteAsync("create table b (id int)");
        await _own.ExecuteAsync($"begin; insert into b values (1); {own}");
        await _other.ExecuteAsync(other);

        var error = await Record.ExceptionAsync(() => _own.ExecuteAsync("commit"));

        Assert.Equal(state, error is null ? null : Assert.IsType<PostgresException>(error).SqlState);
        Assert.Equal((rows, state is null ? "1" : ""), (await RowsAsync(_own), await _other.TextAsync("select id from b")));
    }

    [Theory]
    [InlineData("table", "a")]
    [LongData("view", "v")]
    public async Task Swap_BesideAReader_NeverLeavesTheNameMissing(string kind, string name)
    {
        await _own.ExecuteAsync("create view v as select 0 as n");
        for (var round = 1; round <= TestTier.Count(1, 8); round++)
        {
            var swapping = _own.ExecuteAsync($"""
                create {kind} fresh as select {round} as n;
                alter table {name} rename to old_{round}; alter table fresh rename to {name}
                """);
            string[] either = [$"{round - 1}", $"{round}"];
            while (!swapping.IsCompleted) Assert.Contains(await _other.TextAsync($"select max(n) from {name}"), either);
            await swapping;

            Assert.Equal($"{round}|{round - 1}", await _other.TextAsync($"select max(x.n), max(y.n) from {name} x, old_{round} y"));
        }
    }

    [Fact]
    public async Task Identity_OfConcurrentTransactions_ContinuesAfterTheHighestValue_AndNeverRepeats()
    {
        await _own.ExecuteAsync("alter table a alter id add generated by default as identity");

        var own = await _own.TextAsync("begin; insert into a (n) values (1) returning id");
        var other = await _other.TextAsync("insert into a (n) values (2) returning id");
        await _own.ExecuteAsync("commit; delete from a; alter table a rename to b");

        Assert.Equal(("3", "4", "5"), (own, other, await _other.TextAsync("insert into b default values returning id")));
    }

    [Fact]
    public async Task Rollback_UndoesSchemasAndTemporaryTables_AndWhatItCouldNotUndoIsRefused()
    {
        var creations = $"create schema {_schema}_more; create temp table scratch as select 1 as n";
        await _own.ExecuteAsync($"begin; delete from a; {creations}");
        Assert.Equal("1", await _own.TextAsync($"select count(*) from pg_namespace where nspname = '{_schema}_more'"));
        foreach (var sql in (string[])["optimize a", "discard temp"])
        {
            await _own.ExecuteAsync("savepoint s");
            Assert.Equal("25001", (await _own.FailsAsync(sql)).SqlState);
            await _own.ExecuteAsync("rollback to s");
        }

        await _own.ExecuteAsync("rollback");

        Assert.Equal("1|0; 2|0", await RowsAsync(_other));
        await _own.ExecuteAsync(creations);
        await _own.ExecuteAsync("set default_transaction_isolation = 'serializable'");
        await _own.ExecuteAsync("optimize a");
    }

    [Theory]
    [InlineData("begin; select * from a", null)]
    [InlineData("begin; select * from a where id = 1 order by id for update of a limit 1", "40001")]
    [InlineData("begin; lock table a, b in share mode", "40001")]
    [InlineData("begin isolation level repeatable read; select * from a", "40001")]
    [InlineData("begin; set transaction isolation level serializable; savepoint s; select * from a; rollback to s", "40001")]
    public async Task Commit_AfterAnotherWriterHasChangedWhatItRead_FailsIfThatWasLocked(string read, string? state)
    {
        await _own.ExecuteAsync("create table b (id int)");
        await _own.ExecuteAsync($"{read}; insert into b values (1)");
        await _other.ExecuteAsync("update a set n = 1");

        var error = await Record.ExceptionAsync(() => _own.ExecuteAsync("commit"));

        Assert.Equal(state, error is null ? null : Assert.IsType<PostgresException>(error).SqlState);
        Assert.Equal("read committed", await _own.TextAsync("show transaction_isolation"));
        await _own.ExecuteAsync($"{read}; insert into b values (2); commit");
        Assert.Equal(state is null ? "1; 2" : "2", await _other.TextAsync("select id from b order by id"));
    }

    [Theory]
    [InlineData(false, "1|0; 2|0")]
    [InlineData(true, "")]
    public async Task Connection_ThatClosesWithoutCommit_IsRolledBackAndLogged_UnlessThePortCommitsEachStatement(bool isAuto, string rows)
    {
        var log = new ConcurrentQueue<string>();
        var options = new GatewayOptions(new(IPAddress.Loopback, 0), site.App.Http.BaseAddress!) { IsPostgres = true, Warn = log.Enqueue };
        await using (var server = new GatewayServer(options with { IsAutocommit = isAuto }))
        {
            await using var connection = await site.OpenAsync(server, "operator");
            await connection.ExecuteAsync($"begin; delete from {_schema}.a");
        }

        Assert.Equal((rows, isAuto ? 0 : 1), (await RowsAsync(_other), log.Count));
    }

    [Fact]
    public async Task Transaction_OfAnotherUser_CannotBeUsed()
    {
        using var begun = await SendAsync("operator", $"delete from {_schema}.a", "new");
        var id = begun.Headers.GetValues("Pipeline-Transaction").Single();

        using var foreign = await SendAsync("submitter", "ROLLBACK", id);
        using var own = await SendAsync("operator", "ROLLBACK", id);

        Assert.Equal((HttpStatusCode.BadRequest, HttpStatusCode.OK), (foreign.StatusCode, own.StatusCode));
        Assert.Equal("1|0; 2|0", await RowsAsync(_other));
    }

    private static Task<string> RowsAsync(NpgsqlConnection connection) => connection.TextAsync("select id, n from a order by id");

    private async Task<long> VersionAsync() =>
        (await site.App.Http.GetFromJsonAsync<JsonElement>($"api/datasets/{_schema}.a")).GetProperty("version").GetInt64();

    private async Task<HttpResponseMessage> SendAsync(string role, string query, string transaction)
    {
        using var http = PipelineClient.CreateHttp(site.App.Http.BaseAddress!, site.KeyOf(role));
        return await http.PostAsJsonAsync("api/query", new { query, transaction });
    }
}
