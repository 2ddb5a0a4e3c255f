using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.Gateway;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>Settings, cursors, parameters and the life of a connection.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class SessionTests(GatewaySite site)
{
    private const string Instant = "select timestamptz '2026-07-01 02:00:00+00'";
    private const string Cursor = "begin; declare c cursor for select id from sales order by id";

    [Theory]
    [InlineData($"{Instant}; {Instant}::date", "2026-06-30 22:00:00-04; 2026-06-30")]
    [InlineData($"set time zone 'asia/kolkata'; {Instant}; show timezone", "2026-07-01 07:30:00+05:30; Asia/Kolkata")]
    [InlineData($"set time zone -7; {Instant}; set timezone = 'UTC-3'; {Instant}", "2026-06-30 19:00:00-07; 2026-07-01 05:00:00+03")]
    [InlineData("begin; set local time zone 'UTC'; show time zone; commit; show time zone", "UTC; America/New_York")]
    [InlineData("begin; set search_path = a, \"B\"; show search_path; rollback; show search_path", "a, \"B\"; public")]
    [InlineData("select set_config('a.b', 'c', false); select current_setting('a.b') from sales limit 1", "c; c")]
    [InlineData("select current_schema(), current_database(), upper(current_user), user from sales limit 1",
        "public|pipeline|ANALYST|analyst")]
    [InlineData("select 1e20::float8, 1e-5::float8, 1234567::real, 123456::real", "1e+20|1e-05|1.234567e+06|123456")]
    [InlineData($"{Cursor}; fetch 2 from c; move 3 in c; fetch c; fetch absolute 8 c; fetch all c; fetch c", "0; 1; 5; 7; 8; 9")]
    [InlineData("begin; declare c cursor with hold for select 1; commit; fetch c; close c", "1")]
    public async Task Statements_InNewYork_GiveTheseRows(string sql, string rows)
    {
        await using var connection = await site.OpenPostgresAsync(options: "Timezone=America/New_York");

        Assert.Equal(rows, await connection.TextAsync(sql));
    }

    [Fact]
    public async Task View_ThatIsGranted_FiltersByTheKeysUser()
    {
        await using var owner = await site.OpenPostgresAsync("submitter");
        await using var analyst = await site.OpenPostgresAsync(options: "Username=submitter");

        await owner.TextAsync("""
            create table notes_by_user as select * from (values ('analyst', 1), ('submitter', 2)) t(who, n);
            revoke all on notes_by_user from public;
            create view own_notes as select n from notes_by_user where who = current_user or is_member('leads');
            grant select on public.own_notes to user analyst
            """);

        Assert.Equal("analyst|1", await analyst.TextAsync("select current_user, n from own_notes"));
        Assert.Contains("user:analyst|SELECT", await analyst.TextAsync("show grants on own_notes"));
        var denied = await Assert.ThrowsAsync<PostgresException>(() => analyst.TextAsync("select * from notes_by_user"));
        Assert.Equal("42501", denied.SqlState);
    }

    [Theory]
    [InlineData("set time zone 'Mars/Olympus'", "22023")]
    [InlineData("set client_encoding = 'LATIN1'; select chr(8364)", "22P05")]
    [InlineData("declare c cursor for select 1", "25P01")]
    [InlineData($"{Cursor}; fetch 2 from c; fetch prior from c", "55000")]
    [InlineData($"{Cursor}; fetch 2 from c; fetch first from c", "55000")]
    [InlineData($"{Cursor}; commit; fetch c", "34000")]
    [InlineData("create view mine as select current_schema()", "0A000")]
    [InlineData("select 'nowhere'::regclass", "42P01")]
    [InlineData("select make_interval(hours := 3000000)", "22003")]
    [InlineData("create table sales (n int)", "42P07")]
    [InlineData("create table nowhere.t (n int)", "3F000")]
    [InlineData("update sales set id = 1 / id", "22012")]
    public async Task Statement_ThatFails_HasItsSqlState(string sql, string state)
    {
        await using var connection = await site.OpenPostgresAsync("submitter");

        Assert.Equal(state, (await connection.FailsAsync(sql)).SqlState);
    }

    [Theory]
    [InlineData("select id from sales where id = @a and day < @b and amount > @c limit @d", "integer date numeric bigint")]
    [InlineData("insert into sales (id, tags) values (@a, @b)", "integer text[]")]
    [InlineData("select relname from pg_class where relhasindex = @a and oid = any(@b::oid[])", "boolean oid[]")]
    public async Task Parameters_WithoutTypes_AreDescribedOnBothPorts(string sql, string types)
    {
        foreach (var server in new[] { site.Server, site.PostgresServer })
        {
            await using var connection = await site.OpenAsync(server, "submitter");
            await using var command = connection.Command(sql);

            NpgsqlCommandBuilder.DeriveParameters(command);

            Assert.Equal(types, string.Join(' ', command.Parameters.Select(parameter => parameter.PostgresType!.Name)));
        }
    }

    [Fact]
    public async Task SqlPort_WherePostgresDiffers_KeepsItsMeaningAndWarnsOnce()
    {
        await using var connection = await site.OpenAsync();
        var warnings = new List<string>();
        connection.Notice += (_, e) => warnings.Add(e.Notice.MessageText);

        Assert.Equal("3.5; 4.5", await connection.TextAsync("select 7 / 2; select 9 / 2"));
        Assert.Contains("integer", Assert.Single(warnings), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task TemporaryTable_IsOnlyOfItsConnection_AndEndsWithIt()
    {
        await using var other = await site.OpenPostgresAsync("submitter");
        await using (var owner = await site.OpenPostgresAsync("submitter"))
        {
            Assert.Equal("7", await owner.TextAsync("create temp table fleeting as select 7 as n; select n from fleeting"));
            Assert.Equal("42P01", (await other.FailsAsync("select n from fleeting")).SqlState);
            Assert.True(await IsStoredAsync());
        }

        await Poll.UntilAsync(IsStoredAsync, isStored => !isStored);

        async Task<bool> IsStoredAsync() => await site.App.Services.GetRequiredService<IObjectStore>().ListAsync("datasets", "", default)
            .AnyAsync(file => file.Path.Contains("fleeting") && file.Path.EndsWith(".parquet", StringComparison.Ordinal));
    }

    [Fact]
    public async Task FullEndpoint_ClosesAnIdleConnection_ForAValidKeyOnly()
    {
        await using var server =
            new GatewayServer(new GatewayOptions(new(IPAddress.Loopback, 0), site.App.Http.BaseAddress!) { MaxConnections = 2 });
        await using var inTransaction = await site.OpenAsync(server, "analyst");
        await inTransaction.ExecuteAsync("begin");
        await using var idle = await site.OpenAsync(server, "analyst");
        await Assert.ThrowsAsync<PostgresException>(() => site.OpenAsync(server, "no-key-at-all"));
        Assert.Equal(1, await idle.ScalarAsync("select 1"));

        await using var late = await site.OpenAsync(server, "operator");

        Assert.Equal(1, await late.ScalarAsync("select 1"));
        Assert.Equal(1, await inTransaction.ScalarAsync("select 1"));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => idle.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task Refresh_OfAStackedView_SucceedsOrHasTheCodeOfItsStep()
    {
        await using var connection = await site.OpenAsync("submitter");

        Assert.Equal("3", await connection.TextAsync("""
            create table raw as select '1' as n;
            create materialized view bronze as select n::int as n from raw;
            create materialized view silver as select sum(n) as n from bronze;
            insert into raw values ('2'); refresh materialized view silver; from silver
            """));
        Assert.Equal("22P02", (await connection.FailsAsync("insert into raw values ('x'); refresh materialized view silver")).SqlState);
        var jobs = (await site.App.Http.GetFromJsonAsync<JobPage>("api/jobs?top=20", Responses.Json))!.Jobs;
        Assert.Equal("invalid-text", jobs.First(job => job.Kind == "workflow").Error!.Code);
    }

    [Fact]
    public async Task Updates_OfOneRowAtOnce_AllCount()
    {
        await using var connection = await site.OpenAsync("submitter");
        await connection.ExecuteAsync("create table counter as select 0 as n");

        await Task.WhenAll(Enumerable.Range(0, 3).Select(async _ =>
        {
            await using var writer = await site.OpenAsync("submitter");
            await writer.ExecuteAsync("update counter set n = n + 1");
        }));

        Assert.Equal(3, await connection.ScalarAsync("from counter"));
    }

    [Fact]
    public void SqlState_FollowsTheCode_AndTheTextOnlyWithoutOne()
    {
        var stored = new JobError("Write conflict: dataset 't' changed.");

        Assert.Equal("40001", SqlState.Of(stored));
        Assert.Equal("23514", SqlState.Of(stored with { Code = "check-violation" }));
        Assert.False(new JobError(JobError.Cancelled) { Code = "invalid-data" }.IsCancellation);
    }
}
