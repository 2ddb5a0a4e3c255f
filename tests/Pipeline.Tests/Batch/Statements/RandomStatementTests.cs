using System.Globalization;
using CsCheck;
using Pipeline.Storage;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>Random statements leave the same rows as in DuckDB, in one task and in many, on a local and on a remote store.</summary>
[Trait("Tier", "Full")]
public sealed class RandomStatementTests(ITestOutputHelper output)
{
    private const string Rows = "select n as id, n % 7 as v, 'x' || n as s, n % 3 as p from range({0}, {1}, {2}) r(n)";
    private const string Checksum = "select count(*), sum(hash(id, v, s, p) % 1000003)::BIGINT from t";

    [Theory]
    [LongData(false, false)]
    [LongData(true, false)]
    [InlineData(true, true)]
    public async Task Statements_OneAfterAnother_EqualDuckDb(bool isSplit, bool isPartitioned)
    {
        var seed = int.Parse(Environment.GetEnvironmentVariable("PIPELINE_SEED") ?? "37", CultureInfo.InvariantCulture);
        var random = new Random(seed + (isPartitioned ? 1 : 0));
        using var bed = new BatchBed(over: isSplit ? store => StorageClient.Remote(store) : null);
        Directory.CreateDirectory(bed.Folder["datasets", "t"]);
        for (var file = 0; file < 3; file++)
            bed.Duck.Write(Range(file * 6_000, (file + 1) * 6_000, 1), bed.Folder["datasets", $"t/{file}.parquet"], "ROW_GROUP_SIZE 2048");
        bed.Duck.Run($"create table t as {Range(0, 18_000, 1)}");
        if (isPartitioned) await bed.SqlAsync("create or replace table t partitioned by (p) as from t");
        var fields = new { options = isSplit ? new { taskSize = "24KB" } : new object() };

        for (var i = 0; i < 6; i++)
        {
            var sql = Statement(random, i);
            output.WriteLine(sql);
            bed.Duck.Run(sql);

            Assert.Matches(@"^\d+,\d+,\d+,\d+$", await bed.SqlAsync(sql, fields));
            Assert.Equal(string.Join(',', bed.Duck.Rows(Checksum)[0]), await bed.SqlAsync(Checksum));
        }

        Assert.Equal(isSplit, bed.Reports.Exists(report => report.Task is { StageName: "rewrite", Index: > 0 }));
        Assert.Equal(isSplit, bed.Reports.Exists(report => report.Task is { StageName: not "rewrite", Index: > 0 }));
        Assert.Equal(isPartitioned, (await bed.Get<DatasetCatalog>().FindAsync("t", default)).PartitionColumns.Count > 0);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Statements_WithAllClausesAndConditions_EqualDuckDb()
    {
        var histories = Gen.Select(Gen.Bool, Gen.Bool, StatementGen.Statement(1_000), StatementGen.Statement(2_000), StatementGen.Statement(3_000));

        await histories.SampleAsync(30, output, async history =>
        {
            var (isSplit, isPartitioned, first, second, third) = history;
            using var bed = new BatchBed();
            Create(bed, "t", "select n::int as id, nullif(n % 7, 5)::int as v, 't' || n as s, 'p' || n % 4 as p from range(120) r(n)");
            Create(bed, "u", "select 3 * n::int as id, nullif(n % 5, 4)::int as v, 'u' || n as s, 'p' || n % 3 as p from range(60) r(n)");
            if (isPartitioned) await bed.SqlAsync("create or replace table t partitioned by (p) as from t");
            var options = isSplit ? new { taskSize = "1KB", shufflePartitions = 3 } : new object();
            foreach (var sql in (string[])[first, second, third])
            {
                var fields = new { tables = new { t = "t", u = "u" }, options };
                if (Record.Exception(() => bed.Duck.Run(sql)) is { } rejected)
                {
                    // Neither can run a subquery in the ON of a MERGE that needs an outer join.
                    Exception?[] errors = [rejected, await Record.ExceptionAsync(() => bed.SqlAsync(sql, fields))];
                    Assert.All(errors, error => Assert.Contains("non-inner join on subquery", error?.Message, StringComparison.Ordinal));
                    continue;
                }

                var counts = await bed.SqlAsync(sql, fields);

                var expected = bed.Duck.Rows("select coalesce(columns(*)::varchar, '-') from t").Select(row => string.Join(',', row));
                Assert.True(
                    char.IsAsciiDigit(counts[0]) && string.Join(' ', expected.Order(StringComparer.Ordinal)) == await bed.SqlAsync("select id, v, s, p from t"),
                    $"{sql}\nsplit: {isSplit}, partitioned: {isPartitioned}, result: {counts}");
            }
        });
    }

    [Fact]
    public async Task Merge_ThatDoesNothingOnOneSide_StillReadsTheWholeSourceForAnother()
    {
        using var bed = new BatchBed();
        Create(bed, "t", "select n::int as id, 0 as v from range(120) r(n)");
        Create(bed, "u", "select 3 * n::int as id from range(60) r(n)");

        await bed.SqlAsync(
            "merge into t using u on t.id = u.id when not matched then do nothing when not matched by source then delete",
            new { tables = new { t = "t", u = "u" }, options = new { taskSize = "1KB", shufflePartitions = 3 } });

        Assert.Equal("40", await bed.SqlAsync("select count(*) from t"));
    }

    private static void Create(BatchBed bed, string table, string rows)
    {
        bed.Duck.Run($"create table {table} as {rows}");
        for (var part = 0; part < 3; part++) bed.Add($"{table}/{part}.parquet", $"from {table} where id // 60 = {part}");
    }

    private static string Statement(Random random, int number)
    {
        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
        var first = random.Next(15_000);
        var range = $"id between {first} and {first + random.Next(9_000)}";
        if (number == 1) return $"update t set {Pick("v = v + 1", "s = null, p = (p + v) % 3")} where {range} and v <> 3";
        if (number == 3) return $"delete from t where {range} and {Pick("v = 2", "p = 1", "id % 5 in (select v from t)")}";
        var source = Pick($"({Range(first, first + 12_000, 1 + random.Next(40))})", "(select * replace (id * 2 as id) from t where v = 1)");
        return $"merge into t using {source} x on t.id = x.id "
            + Pick("", "when matched and t.v = 4 then delete ", "when matched and x.p = 0 then update set v = t.v + x.v ")
            + Pick("when matched then update set s = x.s || '!', p = x.v % 3 ", "when matched and x.id % 2 = 0 then update set v = null ")
            + Pick("when not matched then insert values (x.id, x.v, x.s, x.p) ",
                "when not matched and x.v > 2 then insert (id) values (x.id) ")
            + Pick("", "when not matched by source and t.id % 11 = 0 then delete", "when not matched by source then update set v = 1");
    }

    private static string Range(int first, int end, int step) =>
        Rows.Replace("{0}, {1}, {2}", FormattableString.Invariant($"{first}, {end}, {step}"), StringComparison.Ordinal);
}
