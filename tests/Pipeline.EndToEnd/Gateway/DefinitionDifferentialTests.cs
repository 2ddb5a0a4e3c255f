using Npgsql;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>After a definition that the app stores in another form, each statement has PostgreSQL's answer, or is rejected.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class DefinitionDifferentialTests(GatewaySite site) : IAsyncLifetime
{
    private readonly string _schema = $"s{Guid.NewGuid():n}"[..12];
    private readonly List<string> _differences = [];
    private ScratchPostgres? _postgres;
    private NpgsqlConnection _ours = null!;

    public async ValueTask InitializeAsync() => _ours = await site.OpenPostgresAsync("submitter");

    public async ValueTask DisposeAsync()
    {
        await _ours.DisposeAsync();
        if (_postgres is not null) await _postgres.DisposeAsync();
    }

    [Fact]
    public async Task Enums_SortByTheirLabels_AlsoInViewsAndCopies()
    {
        await CompareAsync(
            "create type rank as enum ('low', 'medium', 'high', 'it''s over')",
            "create table t (id int, r rank default 'low', bound rank check (bound > 'low'))",
            "insert into t values (1, 'low', 'high'), (2, 'medium', 'high'), (3, 'high', 'medium'), (4, null, null)",
            "insert into t values (5, 'it''s over', null)",
            "insert into t values (6, 'none', null)",
            "update t set bound = 'low'",
            "select id, r > 'low', r between 'low' and 'high', r < bound, r > all (select bound from t where id < 3) from t order by id",
            "select r, greatest(r, 'medium'), coalesce(r, 'high') < 'high', (r, id) > ('medium', 2), r::text < 'm' from t order by 1",
            "select min(r), max(r), array_agg(distinct r), array_agg(id order by r), percentile_disc(0.5) within group (order by r) from t",
            "select id, rank() over (order by r), max(r) over (order by id) from t order by id",
            "select distinct bound from t order by bound desc",
            "select r from t union select 'high' order by 1",
            "select bound, count(*) from t group by 1 having max(r) >= 'medium' order by bound",
            "select id from t where r > 'none'",
            "create view v (n, level) as select id, r from t; create table c as select n, level from v; alter table c rename level to l",
            "select max(level), (select min(l) from c) from v",
            "create or replace view v (n, level) as select id, coalesce(r, 'low') from t; select n from v order by level, n");
        await RejectsAsync("create materialized view m as select r from t", "Cast \"r\" to text");
        await RejectsAsync("select array_agg(r) from t group by bound order by 1", "arrays of an enum");
    }

    [Fact]
    public async Task LengthsAndPrecisions_ApplyToWritesComparisonsAndResults()
    {
        await CompareAsync(
            "create table t (id int, c char(5) unique, d char(2) default 'x ', v varchar(3), at timestamp(0), tz timestamptz(2))",
            "insert into t (id, c, v) values (1, 'ab   ', 'ab '), (2, 'é', 'abc  '), (3, null, null) returning *",
            "insert into t (id, c) values (4, 'ab')",
            "insert into t (id, c) values (4, 'abcdef')",
            "update t set v = v || 'xy'",
            "update t set at = '2026-01-31 23:59:59.5', tz = '1999-01-01 00:00:00.125+00' where id = 1 returning c, at, tz",
            "select c, c = 'ab', c = 'ab ', c in ('ab  ', 'q'), c like 'ab', c ~ ' $', length(c), octet_length(c) from t order by 1",
            "select c || '|', concat(c, '|'), c::text, upper(d), to_json(c), coalesce(d, 'no'), array[c], c = rtrim(v) from t order by id",
            "select d, max(c), count(*) from t group by 1 having d = 'x' order by 1",
            "select c from t union select c from t order by 1",
            "create view w as select c from t; create table u as select c from w; select c from u join w using (c) where c <> 'é '",
            "alter table t alter v type varchar(5); update t set v = v || 'xy'; select v from t order by id",
            "drop view w; alter table t alter c type text; select c from t order by id",
            "select ('2026-01-31T23:30:00' || z)::timestamp, '2026-01-31 23:30:00-05'::timestamp from (values ('-05:00'), ('.5Z')) v (z)");
        await using (var copy = await _ours.BeginTextImportAsync("copy u from stdin")) await copy.WriteAsync("cd   \n");
        Assert.Equal("cd   |2", await _ours.TextAsync("select c, length(c) from u where c = 'cd'"));
        Assert.Contains("\"c\" VARCHAR POSTGRES TYPE 'char(5)'", await _ours.TextAsync("show create table u"), StringComparison.Ordinal);
        await RejectsAsync("select coalesce(d, 'none') from t", "Cast them to text");
        await RejectsAsync("select d = v || ' ' from t", "ends in a space");
        await RejectsAsync("alter table t alter v type char(9)", "Add a column of that type");
    }

    [Fact]
    public async Task Column_ThatAViewComputesWith_KeepsItsType()
    {
        await CompareAsync("create table m (a int, b int); insert into m values (7, 1); create view scaled as select a * 1.5 as x from m");

        var error = await _ours.FailsAsync("alter table m alter a type numeric(12,2)");

        Assert.Contains("scaled", error.MessageText, StringComparison.Ordinal);
        await CompareAsync("alter table m alter b type bigint", "select x::float from scaled");
    }

    [Theory]
    [InlineData("urgent,ab", "no label of its enum")]
    [InlineData("low,\"ab   \"", "padded, or too long for char(5)")]
    public async Task Upload_OfAValueThatWouldCompareWrongly_IsRejected(string row, string words)
    {
        await CompareAsync("create type rank as enum ('low', 'high'); create table t (r rank, c char(5))");
        await site.App.UploadAsync($"{_schema}.t", "a.csv", "r,c\nhigh,ab\n"u8.ToArray());
        await site.App.UploadAsync($"{_schema}.t", "b.csv", System.Text.Encoding.UTF8.GetBytes($"r,c\n{row}\n"));

        using var answer = await site.App.Http.PostAsync($"api/datasets/{_schema}.t/complete", null);

        Assert.Contains(words, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ForeignKeys_RejectOnlyTheStatementsThatWouldCascade()
    {
        await CompareAsync(
            "create table orders (id int primary key, note text); insert into orders values (1), (2), (3), (4), (5)",
            "create table lines (o int references orders on delete cascade on update set null); insert into lines values (1), (2), (null)",
            "create table tree (id int primary key, up int references tree (id) on delete cascade)",
            "insert into tree values (1, null), (2, 1), (3, 2)",
            "update orders set note = 'a', id = id; delete from orders where id = 3; update orders set id = 40 where id = 4",
            "begin; delete from lines where o = 2; delete from orders where id = 2; commit",
            "alter table lines rename to items; delete from tree where id > 1; insert into tree values (2, 1)");

        await RejectsAsync("delete from orders where id < 9", "ON DELETE CASCADE");
        await RejectsAsync("merge into orders using (select 1 as n) s on id = n when matched then delete", "ON DELETE CASCADE");
        await RejectsAsync("update orders set id = 10 where id = 1", "ON UPDATE SET NULL");
        await RejectsAsync("delete from tree where id = 1", "ON DELETE CASCADE");
        await RejectsAsync("truncate orders cascade", "Truncate that one first");
        await RejectsAsync("alter table orders rename to sales", "would not follow");
        await CompareAsync("select * from orders order by id", "truncate items; truncate orders cascade; select count(*) from orders");
    }

    [Fact]
    public async Task Sequences_OfSeveralColumns_GiveNoNumberTwice()
    {
        await CompareAsync(
            "create sequence doc; create table invoices (id int default nextval('doc'), t text)",
            "insert into invoices (t) values ('a') returning id",
            $"create table credits (id int default nextval('{_schema}.doc'), t text); insert into credits values (7, 'b')",
            "create table all_notes (id serial); create table drafts (id int default nextval('all_notes_id_seq'))",
            "insert into all_notes default values returning id");

        await RejectsAsync("insert into credits (t) values ('b')", "invoices");
        await RejectsAsync("insert into invoices values (default, 'c')", "credits");
        await RejectsAsync("insert into drafts default values", "all_notes");
        await _ours.ExecuteAsync("alter table credits alter column id add generated by default as identity");
        await CompareAsync("insert into invoices (t) values ('c') returning id");
    }

    private static async Task<string> AnswerAsync(NpgsqlConnection connection, string sql)
    {
        try
        {
            return await connection.TextAsync(sql);
        }
        catch (PostgresException e)
        {
            return $"error {e.SqlState}\n{e.MessageText}";
        }
    }

    private async Task CompareAsync(params string[] statements)
    {
        if (_postgres is null) statements = [$"create schema {_schema}; set search_path = {_schema}; set time zone 'UTC'", .. statements];
        _postgres ??= await ScratchPostgres.CreateAsync();
        foreach (var sql in statements)
        {
            var (expected, actual) = (await AnswerAsync(_postgres.Connection, sql), await AnswerAsync(_ours, sql));
            var isInvalid = expected.StartsWith("error 42", StringComparison.Ordinal);
            if (isInvalid || expected.Split('\n')[0] != actual.Split('\n')[0]) _differences.Add($"{sql}\n  {actual}\n  not {expected}");
        }

        Assert.True(_differences.Count == 0, string.Join('\n', _differences));
    }

    private async Task RejectsAsync(string sql, string words)
    {
        var error = await _ours.FailsAsync(sql);
        Assert.Contains(words, error.MessageText, StringComparison.Ordinal);
        Assert.Equal(PostgresErrorCodes.FeatureNotSupported, error.SqlState);
    }
}
