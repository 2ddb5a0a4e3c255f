using Npgsql;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Postgres;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Tables;

/// <summary>Random changes to rows and constraints succeed exactly if they do in PostgreSQL, and leave the same rows.</summary>
[Trait("Tier", "Full")]
public sealed class RandomConstraintTests(TestDatabase postgres, ITestOutputHelper output) : IClassFixture<TestDatabase>
{
    // PostgreSQL checks a key at the end of the statement, as the standard has it, only if the key is deferrable.
    private const string Deferrable = "/* deferrable */";
    private const string Rows = "select concat(id, '|', a, '|', s, '|', p) from t";
    private const int MaxStatements = 1_000;

    public static TheoryData<int> Seeds => TestTier.Seeds(4, gate: 1);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Statements_OneAfterAnother_EndAsInPostgres(int seed)
    {
        var random = new Random(TestTier.Seed(61) + seed);
        using var bed = new BatchBed(over: seed % 4 < 2 ? store => StorageClient.Remote(store) : null);
        const string Create = $"create table t (id int primary key {Deferrable}, a int default 2 check (a <> 4), s text, p int default 0)";
        Assert.True(Succeeds($"drop table if exists t; {Create}"));
        await bed.ExecuteAsync(seed % 2 == 1 ? $"{Create} partitioned by (p)" : Create);
        var codes = new HashSet<string?>();
        HashSet<string?> expected = [null, ErrorCodes.UniqueViolation, ErrorCodes.CheckViolation];

        // Some seeds need more statements to reach each outcome.
        for (var i = 0; i < TestTier.Count(40, 100) || (i < MaxStatements && !codes.IsSupersetOf(expected)); i++)
        {
            var sql = Statement(random);
            var outcome = await bed.TryAsync(sql);
            output.WriteLine($"{sql} -- {outcome}");
            codes.Add(outcome.Code);

            Assert.Equal(Succeeds(sql), outcome.Code is null);
            Assert.Equal(string.Join(' ', postgres.Run(Rows).Order(StringComparer.Ordinal)), await bed.SqlAsync(Rows));
        }

        Assert.Superset(expected, codes);
    }

    private static string Statement(Random random)
    {
        return random.Next(14) switch
        {
            < 4 => $"insert into t values {string.Join(", ", Enumerable.Range(0, random.Next(1, 3)).Select(_ => Row()))}",
            4 => $"insert into t (id, s) select id + {random.Next(1, 9)}, s from t where {Condition()} and id < 9",
            5 or 6 => $"update t set {Pick("id = id + 1", "id = 9 - id", "a = a + 1", $"a = {Number()}", $"s = {Text()}", "p = 1 - p")} "
                + $"where {Condition()}",
            7 => $"delete from t where {Condition()}",
            8 => $"merge into t using (select {random.Next(12)} as k) x on id = k when matched then update set a = {Number()} "
                + $"when not matched then insert (id, s) values (k, {Text()})",
            9 => $"alter table t add constraint c{random.Next(3)} unique ({Pick("a", "s", "a, s", "p, a", "s, p")}) {Deferrable}",
            10 => $"alter table t add constraint c{random.Next(3)} check ({Condition()})",
            11 => $"alter table t drop constraint c{random.Next(3)}",
            12 => $"alter table t alter {Pick("a", "s", "p", "id")} {Pick("set", "drop")} not null",
            _ => $"alter table t alter {Pick("a set default 1 + 2", "a set default 4", "a drop default", "s set default 'b'")}",
        };

        string Row() => $"({random.Next(12)}, {Number()}, {Text()}, {Pick("0", "1", "null", "default")})";
        string Number() => Pick("0", "1", "2", "3", "4", "5", "null", "default");
        string Text() => Pick("'a'", "'A'", "'b'", "'a '", "''", "'é'", $"'{new string('z', 70)}{random.Next(2)}'", "null", "default");
        string Condition() => Pick("a < 5", "id % 2 = 0", "s <> ''", "a + p <> 3", "(s is not null or a > 0)", "p = 1", "id > a");
        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
    }

    private bool Succeeds(string sql)
    {
        try
        {
            postgres.Run(sql.Replace(Deferrable, "deferrable", StringComparison.Ordinal));
            return true;
        }
        catch (PostgresException)
        {
            return false;
        }
    }
}
