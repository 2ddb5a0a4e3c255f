using System.Data;
using Npgsql;
using Pipeline.Governance;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>The SQL endpoint as Npgsql sees it.</summary>
[Trait("Tier", "Quick")]
[Collection(GatewayTests.Name)]
public sealed class NpgsqlTests(GatewaySite site)
{
    private const string Endless = "select count(*) from range(100000000000000) where hash(range) = 7";

    [Fact]
    public async Task Schema_TablesAndColumns_AreListed()
    {
        await using var connection = await site.OpenAsync();

        using var tables = await connection.GetSchemaAsync("Tables");
        using var views = await connection.GetSchemaAsync("Views");
        using var columns = await connection.GetSchemaAsync("Columns", [null, "public", "sales"]);

        Assert.Contains("sales", Values(tables, "table_name"));
        Assert.Equal(["north", "totals"], Values(views, "table_name").Order());
        Assert.Equal(["id", "region", "amount", "day", "tags"], Values(columns, "column_name"));
        Assert.Equal(["integer", "text", "numeric", "date", "text[]"], Values(columns, "data_type"));

        static IEnumerable<string> Values(DataTable table, string column) =>
            table.Select("", table.Columns.Contains("ordinal_position") ? "ordinal_position" : "").Select(row => (string)row[column]);
    }

    [Fact]
    public async Task PreparedQuery_WithParameters_GivesTheRowsOfEachRun()
    {
        await using var connection = await site.OpenAsync();
        await using var command = connection.Command(
            """select sum("public"."sales"."amount") from "public"."sales" where region = $1 and id = any($2)""",
            "north", (int[])[2, 3, 4]);
        await command.PrepareAsync();

        Assert.Equal(7.5m, await command.ExecuteScalarAsync());
        command.Parameters[0].Value = "south";
        Assert.Equal(3.75m, await command.ExecuteScalarAsync());
        command.Parameters[0].Value = "x' or true or '' = '";
        Assert.Equal(DBNull.Value, await command.ExecuteScalarAsync());
    }

    [Fact]
    public async Task PreparedQuery_WhoseColumnWasWidened_FailsInsteadOfSendingOtherBytes()
    {
        await using var connection = await site.OpenAsync("submitter");
        await connection.ExecuteAsync("create table widened as select 1::int as n");
        await using var command = connection.Command("from widened");
        await command.PrepareAsync();
        await connection.ExecuteAsync("alter table widened alter column n type bigint");

        Assert.Equal("0A000", (await Assert.ThrowsAsync<PostgresException>(() => command.ExecuteScalarAsync())).SqlState);
    }

    [Fact]
    public async Task Query_OfManyBatchesAndRepeatedNames_IsWhole()
    {
        await using var connection = await site.OpenAsync();
        await using var command = connection.Command("select range as n, 'x'::enum('x', 'y') as n from range(200000) order by 1");
        await using var reader = await command.ExecuteReaderAsync();

        var count = 0L;
        for (; await reader.ReadAsync(); count++) Assert.Equal((count, "x"), (reader.GetInt64(0), reader.GetString(1)));

        Assert.Equal((200_000, "n", "n"), (count, reader.GetName(0), reader.GetName(1)));
    }

    [Theory]
    [InlineData("selec 1", "42601")]
    [InlineData("from nowhere", "42P01")]
    [InlineData("select nothing from sales", "42703")]
    [InlineData("select nothing(1)", "42883")]
    [InlineData("select region::int from sales", "22P02")]
    [InlineData("select 2147483647 + id from sales", "22003")]
    [InlineData("from read_text('host.json')", "42000")]
    [InlineData("from pg_class, read_text('host.json')", "42000")]
    [InlineData("from pg_class, sales", "42P01")]
    [InlineData("begin isolation level serializable", "0A000")]
    [InlineData("set time zone 'Europe/Berlin'", "0A000")]
    [InlineData("copy sales to stdout (on_error ignore)", "0A000")]
    [InlineData("begin read only; delete from sales", "25006")]
    [InlineData("set statement_timeout = 100; " + Endless, "57014")]
    public async Task Statement_ThatFails_HasItsSqlState(string sql, string state)
    {
        await using var connection = await site.OpenAsync("submitter");

        Assert.Equal(state, (await connection.FailsAsync(sql)).SqlState);

        await connection.ExecuteAsync("rollback; reset all");
        Assert.Equal(10L, await connection.ScalarAsync("select count(*) from sales"));
    }

    [Theory]
    [InlineData("reader", "42501")]
    [InlineData("no-key-at-all", "28P01")]
    public async Task SignIn_WithoutTheRightToQuery_IsRejected(string role, string state) =>
        Assert.Equal(state, (await Assert.ThrowsAsync<PostgresException>(() => site.OpenAsync(role))).SqlState);

    [Theory]
    [InlineData("insert into sales (id) values (10)")]
    [InlineData("with old as (select 1) delete from sales")]
    [InlineData("update sales set id = 0")]
    [InlineData("merge into sales using north using (id) when matched then delete")]
    [InlineData("create table more as from sales")]
    [InlineData("create or replace view north as select 1 as id")]
    [InlineData("drop view north")]
    [InlineData("alter table sales add column more int")]
    [InlineData("truncate sales")]
    [InlineData("optimize sales")]
    [InlineData("refresh materialized view totals")]
    [InlineData("copy sales to 'lake:sales.csv'")]
    public async Task Analyst_AnyChange_IsForbidden(string sql)
    {
        await using var connection = await site.OpenAsync();

        Assert.Equal("42501", (await connection.FailsAsync(sql)).SqlState);
    }

    [Fact]
    public async Task Query_IsAudited_UnderTheUsersName()
    {
        await using var connection = await site.OpenAsync();
        await connection.ExecuteAsync("from totals");

        var page = await site.App.Http.GetFromJsonAsync<AuditPage>("api/audit?top=5", Responses.Json);

        Assert.Contains(page!.Records, record => record.Entry.Who == "user:analyst" && record.Entry.Subjects.Contains("datasets/totals"));
    }

    [Fact]
    public async Task Changes_CommitOneByOne_AndARollbackSaysSo()
    {
        await using var connection = await site.OpenAsync("submitter");
        await connection.ExecuteAsync("create table public.notes (id int, text varchar)");

        await connection.ExecuteAsync("begin; select 1; rollback; begin");
        Assert.Equal(2, await connection.ExecuteAsync("insert into notes values ($1, $2), (2, 'b')", 1, "it's {today}"));
        await connection.ExecuteAsync("savepoint s; rollback to s");
        Assert.Equal(1, await connection.ExecuteAsync("delete from notes where id = $1", 2));
        Assert.Equal("2 statements have committed before this error.", (await connection.FailsAsync("from nowhere")).Detail);
        Assert.Equal("25P02", (await connection.FailsAsync("delete from notes")).SqlState);
        var rollback = await connection.FailsAsync("rollback");
        Assert.Equal("42P01", rollback.SqlState);
        Assert.Matches("^There is no dataset 'nowhere'.*\nROLLBACK cannot undo changes: 2 statements", rollback.MessageText);

        Assert.Equal("it's {today}", await connection.ScalarAsync("select string_agg(text) from notes"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    [Trait("Tier", "Long")]
    public async Task LargeQuery_BecomesAJob_WhichItsAnalystCanCancel()
    {
        await using (var writer = await site.OpenAsync("submitter"))
            await writer.ExecuteAsync("create table large as select range as id, hash(range) a, hash(range, 1) b from range(4500000)");
        await using var connection = await site.OpenAsync();
        var before = (await JobsAsync()).Select(job => job.Id).ToHashSet();
        const string All = "from public.large where public.large.a <> b or id = 0";

        Assert.Equal(4_500_000L, await connection.ScalarAsync($"select count(*) {All}"));
        var done = Assert.Single(await JobsAsync(), job => before.Add(job.Id));
        await using var command = connection.Command($"select count(*), ({Endless}) {All}");
        var running = command.ExecuteScalarAsync();
        await Poll.UntilAsync(JobsAsync, jobs => !before.Contains(jobs[0].Id) && jobs[0].Status == JobStatus.Running);
        command.Cancel();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal((JobStatus.Completed, JobStatus.Canceled), (done.Status, (await JobsAsync())[0].Status));
        Assert.Equal(1, await connection.ScalarAsync("select 1"));

        async Task<IReadOnlyList<JobView>> JobsAsync() =>
            (await site.App.Http.GetFromJsonAsync<JobPage>("api/jobs?top=1000", Responses.Json))!.Jobs;
    }
}
