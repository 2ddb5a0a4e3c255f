using Npgsql;
using Pipeline.EndToEnd.Faults;
using Xunit.Abstractions;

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
            await CompareAsync(postgres.Connection, writer, "begin; savepoint s");
            for (var step = 0; step < 5; step++)
            {
                var sql = random.Next(4) == 0 ? random.GetItems(["savepoint s", "rollback to s"], 1)[0] : Write(random);
                var hasFailed = !await CompareAsync(postgres.Connection, writer, sql);
                if (hasFailed && random.Next(4) > 0) await CompareAsync(postgres.Connection, writer, "rollback to s");
                await CompareAsync(postgres.Connection, writer, Read);
            }

            await CompareAsync(theirReader, reader, Read);
            await CompareAsync(postgres.Connection, writer, random.Next(3) == 0 ? "rollback" : "commit");
            await CompareAsync(theirReader, reader, Read);
        }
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

    private static string Write(Random random)
    {
        var (table, other) = random.Next(2) == 0 ? ("a", "b") : ("b", "a");
        var (id, n) = (random.Next(8), random.Next(9));
        return random.Next(12) switch
        {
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
