using Npgsql;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>Random sessions write, fail and roll back beside PostgreSQL. The writer and a reader get the same answers.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class SessionDifferentialTests(GatewaySite site, ITestOutputHelper output)
{
    private const string Read = "select * from both_tables order by 1, 2, 3";

    [Fact]
    public async Task Session_AtRandom_HasPostgresErrorsAndRows()
    {
        var (random, schema) = (new Random(Seeds.Next(output)), $"s{Guid.NewGuid():n}"[..12]);
        await using var postgres = await ScratchPostgres.CreateAsync();
        await using var theirReader = await postgres.OpenAsync();
        await using var writer = await site.OpenPostgresAsync("operator");
        await using var reader = await site.OpenPostgresAsync("operator");
        await CompareAsync(postgres.Connection, writer, $"""
            create schema {schema}; set search_path = {schema};
            create table a (id int primary key, n int check (n < 8)); create table b (id int not null, n int);
            create view both_tables as select 'a' as t, * from a union all select 'b', * from b
            """);
        await CompareAsync(theirReader, reader, $"set search_path = {schema}");

        for (var round = 0; round < TestTier.Count(4, 60); round++)
        {
            await CompareAsync(postgres.Connection, writer, $"{Write(random)}; {Write(random)}");
            // After a TRUNCATE in the transaction, PostgreSQL would make its reader wait.
            var committed = await theirReader.TextAsync(Read);
            await CompareAsync(postgres.Connection, writer, "begin; savepoint s");
            for (var step = 0; step < 5; step++)
            {
                var sql = random.Next(4) == 0 ? random.GetItems(["savepoint s", "rollback to s"], 1)[0] : Write(random);
                var hasFailed = !await CompareAsync(postgres.Connection, writer, sql);
                if (hasFailed && random.Next(4) > 0) await CompareAsync(postgres.Connection, writer, "rollback to s");
                await CompareAsync(postgres.Connection, writer, Read);
            }

            Assert.Equal(committed, await reader.TextAsync(Read));
            await CompareAsync(postgres.Connection, writer, random.Next(3) == 0 ? "rollback" : "commit");
            await CompareAsync(theirReader, reader, Read);
        }
    }

    [Fact]
    public async Task Definitions_AtRandom_AreSeenAsInPostgres()
    {
        var (random, schema) = (new Random(Seeds.Next(output)), $"s{Guid.NewGuid():n}"[..12]);
        await using var postgres = await ScratchPostgres.CreateAsync();
        await using var writer = await site.OpenPostgresAsync("submitter");
        await using var reader = await site.OpenPostgresAsync("operator", $"Search Path={schema}");
        await CompareAsync(postgres.Connection, writer, $"create schema {schema}; set search_path = {schema}");
        await CompareAsync(postgres.Connection, writer, "create table a as select 1 as n; create view b as select 2 as n");

        for (var round = 0; round < TestTier.Count(1, 25); round++)
        {
            // PostgreSQL would make a reader wait for the transaction's locks.
            var committed = await ReadAllAsync(postgres.Connection);
            await CompareAsync(postgres.Connection, writer, "begin; savepoint s");
            for (var step = 0; step < 8; step++)
            {
                var sql = Define(random);
                output.WriteLine(sql);
                var hasFailed = await Record.ExceptionAsync(() => postgres.Connection.ExecuteAsync(sql)) is not null;
                if (hasFailed) await writer.FailsAsync(sql);
                else await writer.ExecuteAsync(sql);
                await CompareAsync(postgres.Connection, writer, hasFailed || random.Next(8) == 0 ? "rollback to s" : "savepoint s");
            }

            Assert.Equal(await ReadAllAsync(postgres.Connection, "rollback to s"), await ReadAllAsync(writer, "rollback to s"));
            Assert.Equal(committed, await ReadAllAsync(reader));
            await CompareAsync(postgres.Connection, writer, random.Next(4) == 0 ? "rollback" : "commit");
            Assert.Equal(await ReadAllAsync(postgres.Connection), await ReadAllAsync(reader));
        }
    }

    [Fact]
    public async Task Identities_UpsertsAndReturning_HavePostgresRows()
    {
        var schema = $"s{Guid.NewGuid():n}"[..12];
        await using var postgres = await ScratchPostgres.CreateAsync();
        await using var ours = await site.OpenPostgresAsync("submitter");
        string[] statements =
        [
            $"create schema {schema}; set search_path = {schema}; create sequence u_seq start with 1 increment by 1 no maxvalue cache 1",
            "create table t (id serial primary key, code text unique, n numeric(6, 2) default 1)",
            "create table u (id bigint default nextval('u_seq'::regclass) not null, t int)",
            "insert into t (code) values ('a'), ('b') returning *, id / 2",
            "insert into t values (default, 'c', 2.005), (default, null, default) returning id, n",
            "insert into t (code, n) values ('a', 5), ('d', 6), ('d', 7), (null, 8), (null, 9) on conflict do nothing",
            "insert into t values (2, 'x', 0), (90, 'c', 0), (91, 'y', 0), (91, 'y', 1) on conflict do nothing returning id, n",
            "insert into t as old (code, n) values ('a', 3), ('c', 3) on conflict (code) do update set n = old.n / excluded.n "
                + "where old.n < 2 returning old.id, n",
            "insert into u (t) select id from t where id < 4 order by id desc returning u.id, t",
            "insert into t select t, 'u' || id, 0 from u on conflict on constraint t_pkey do update set n = t.n + 1, code = excluded.code",
            "update t set n = n * 1.1 where id = 1 returning code, n; update t set n = 0 where false returning 1",
            "select t.*, sum(u.id) from t join u on u.t <= t.id group by t.id order by code nulls last, id",
            "delete from t using u where t.id = 2 returning t.*",
            "truncate u; alter table u drop column t, add column note text default 'x', add primary key (id)",
            "insert into u default values returning *",
        ];
        string[] failures =
        [
            "delete from t returning 1 / (id - 1)", "alter table t add column extra int, drop column nowhere",
            "insert into t (id, code) values (92, 'y') on conflict (id) do nothing",
        ];

        foreach (var sql in statements) Assert.True(await CompareAsync(postgres.Connection, ours, sql));
        foreach (var sql in failures) Assert.False(await CompareAsync(postgres.Connection, ours, sql));

        Assert.True(await CompareAsync(postgres.Connection, ours, "select * from t order by id"));
        Assert.True(await CompareAsync(postgres.Connection, ours, "truncate t restart identity"));
        Assert.True(await CompareAsync(postgres.Connection, ours, "insert into t default values returning id"));
        var unowned = await Assert.ThrowsAsync<PostgresException>(() => ours.TextAsync("truncate u restart identity"));
        Assert.Contains("Leave out RESTART IDENTITY", unowned.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Assignments_AndTheFormsOfDumps_StorePostgresValues()
    {
        var schema = $"s{Guid.NewGuid():n}"[..12];
        await using var postgres = await ScratchPostgres.CreateAsync();
        await using var ours = await site.OpenPostgresAsync("operator");
        string[] statements =
        [
            $"create schema {schema}; set search_path = {schema}; create table towns (name varchar(9) primary key)",
            "insert into towns values (N'Leeds'), (N'York ')",
            "create table t (price numeric(10, 2), n int, r real, d float8, town text references towns on delete no action not deferrable)",
            "insert into t values (19.995, 2.5, 7.69999981, 0.12345678901234567891, 'York'), ('-0.005', 2.5::float8, 16777217, 1.5, null)",
            "update t set price = price * 1.1, n = n * 1.5, r = r * 1.1",
            "insert into t select avg(price), avg(n), avg(d), avg(n), min(town) from t",
            "insert into t (price) values (1.005::float8), (2.01 / 2)",
            "alter table only t add constraint again foreign key (town) references towns (name) on update cascade",
            "alter table t drop constraint t_town_fkey; alter table t rename town to city",
        ];

        foreach (var sql in statements) Assert.True(await CompareAsync(postgres.Connection, ours, sql));

        Assert.True(await CompareAsync(postgres.Connection, ours, "select * from t left join towns on name = city order by 1"));
        Assert.False(await CompareAsync(postgres.Connection, ours, "insert into t (price) values (99999999.995)"));
        Assert.Contains(
            """CONSTRAINT "again" FOREIGN KEY ("city") REFERENCES "towns" ("name") ON UPDATE CASCADE NOT ENFORCED""",
            await ours.TextAsync("show create table t"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task DomainsEnumsAndPartitions_OfADump_TakePostgresRows()
    {
        var schema = $"s{Guid.NewGuid():n}"[..12];
        await using var postgres = await ScratchPostgres.CreateAsync();
        await using var ours = await site.OpenPostgresAsync("submitter");
        const string Columns = "(born year, died year, size size, words tsvector)";
        string[] statements =
        [
            $"create schema {schema}; set search_path = {schema}",
            "create domain year as integer default 2000 constraint plausible check (value between 1901 and 2155)",
            $"create type {schema}.size as enum ('small', 'it''s large')",
            $"create table whole {Columns} partition by range (born)",
            $"create table early {Columns}",
            $"create table late (died year, born year default 2010, size {schema}.size default 'small'::{schema}.size, words tsvector)",
            "alter table only whole attach partition early for values from (1901) to (2000)",
            "alter table whole attach partition late default",
            "insert into early values (1950, null, 'it''s large', $$'a':1$$); insert into late default values",
            "select born, died, size::text, words::text from whole order by born",
            "select min(size), max(size) from whole",
            "create domain unused as text; drop domain unused; drop type if exists unused",
        ];
        string[] failures = ["insert into late (died) values (1800)", "insert into late (size) values ('huge')", "drop domain unused"];

        foreach (var sql in statements) Assert.True(await CompareAsync(postgres.Connection, ours, sql));
        foreach (var sql in failures) Assert.False(await CompareAsync(postgres.Connection, ours, sql));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("begin;", "; commit")]
    public async Task Partitions_AttachedAtTheSameTime_AreAllKeptOrConflict(string begin, string commit)
    {
        var schema = $"s{Guid.NewGuid():n}"[..12];
        await using var owner = await site.OpenPostgresAsync("submitter", $"Search Path={schema}");
        await owner.ExecuteAsync($"create schema {schema}");
        await owner.ExecuteAsync("create table whole (n int) partition by list (n)");
        int[] parts = [1, 2, 4];
        foreach (var n in parts) await owner.ExecuteAsync($"create table p{n} as select {n} as n");

        var attached = await Task.WhenAll(parts.Select(AttachAsync));
        foreach (var n in parts.Except(attached)) Assert.Equal(n, await AttachAsync(n));

        Assert.Equal("7", await owner.TextAsync("select sum(n) from whole"));

        async Task<int> AttachAsync(int n)
        {
            await using var session = await site.OpenPostgresAsync("submitter", $"Search Path={schema}");
            try
            {
                await session.ExecuteAsync($"{begin} alter table whole attach partition p{n} for values in ({n}) {commit}");
                return n;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.SerializationFailure)
            {
                return 0;
            }
        }
    }

    [Fact]
    public async Task FunctionsOfADump_AreNotReplacedSilently()
    {
        await using var ours = await site.OpenPostgresAsync("submitter");

        var error = await ours.FailsAsync("select public.group_concat(x) from (values ('a')) v (x)");

        Assert.Contains("Remove public.", error.MessageText, StringComparison.Ordinal);
        Assert.Contains("highest value", (await ours.FailsAsync("select pg_catalog.setval('public.s', 5, true)")).MessageText);
    }

    private static string Define(Random random)
    {
        var (name, other, n) = ("abc"[random.Next(3)], "abc"[random.Next(3)], random.Next(100));
        return random.Next(12) switch
        {
            < 2 => $"create table {name} as select n + {n} as n from {other}",
            2 => $"create table {name} (n int check (n < 90))",
            3 => $"create or replace view {name} as select {n} as n",
            < 8 => $"alter table {name} rename to {other}",
            8 => $"drop table {name}",
            9 => $"drop view if exists {name}",
            10 => $"alter table {name} drop column if exists m, add column m int default {n}",
            _ => $"insert into {name} (n) values ({n})",
        };
    }

    private static async Task<List<string>> ReadAllAsync(NpgsqlConnection connection, string? afterEach = null)
    {
        var answers = new List<string>();
        foreach (var name in "abc")
        {
            answers.Add(await AnswerAsync(connection, $"select * from {name} order by n"));
            if (afterEach is not null) await connection.ExecuteAsync(afterEach);
        }

        return answers;
    }

    private static string Write(Random random)
    {
        var (table, other) = random.Next(2) == 0 ? ("a", "b") : ("b", "a");
        var (id, n) = (random.Next(8), random.Next(9));
        return random.Next(12) switch
        {
            0 => $"insert into a values ({id}, 0) on conflict (id) do update set n = a.n + {n} returning *",
            < 5 => $"insert into {table} values ({id}, {n}), ({id + 8}, 0)",
            < 7 => $"update {table} set n = n + 1 where id % 3 = {id % 3}",
            < 9 => $"delete from {table} where id % 4 = {id % 4}",
            9 => $"insert into {table} select id, max(n) % 8 from {other} where id not in (select id from {table}) group by id",
            10 => $"truncate {table}",
            _ => $"insert into b values (nullif({id % 2}, 0), {n})",
        };
    }

    private static async Task<string> AnswerAsync(NpgsqlConnection connection, string sql)
    {
        try
        {
            return await connection.TextAsync(sql);
        }
        catch (PostgresException e)
        {
            // A row may break several constraints, which are checked in no defined order.
            return $"error {(e.SqlState.StartsWith("23", StringComparison.Ordinal) ? "23" : e.SqlState)}";
        }
    }

    // Returns whether the statement has succeeded.
    private async Task<bool> CompareAsync(NpgsqlConnection theirs, NpgsqlConnection ours, string sql)
    {
        output.WriteLine(sql);
        var expected = await AnswerAsync(theirs, sql);
        Assert.Equal(expected, await AnswerAsync(ours, sql));
        return !expected.StartsWith("error", StringComparison.Ordinal);
    }
}
