using Pipeline.Storage;
using Pipeline.Tests.Sql.Shuffling;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>No task's disk grows with the table: jobs over tables of 30 times that disk have DuckDB's rows.</summary>
[Trait("Tier", "Full")]
public sealed class SmallDiskTests : IDisposable
{
    private const string Checksum = "select count(*), bit_xor(hash(t)), max(typeof(n)) from t";

    // A third of the rows have one key. They come late in each file, after many that are unique.
    private const string Columns = "i AS id, md5(i::text) || md5((-i)::text) || md5(i::text || 'x') AS note,"
        + " (i * 7919 % 100003)::INT AS n, CASE WHEN i % 450 < 300 THEN md5(i::text) END AS skewed, (i * 31 % 200)::INT AS day";

    private readonly SmallInstance _instance = new();

    public void Dispose() => _instance.Dispose();

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("select day % 2 as tie, note from t order by 1 desc, n, id", "sort 4 repartition")]
    [InlineData("select note from t order by day > 20, id", "sort 4 repartition")]
    [InlineData("select count(*), max(note) from (select distinct * from t)", "reduce 2 repartition")]
    [InlineData("select count(*), max(c), sum(s) from (select skewed, count(*) c, sum(n) s, max(note) m from t group by 1) where m > ''",
        "reduce 2 repartition")]
    [InlineData("select count(*), max(a.note), min(b.note) from t a join t b on a.n = b.id", "reduce 3 repartition")]
    [InlineData("select count(*), max(a.note), max(b.note) from t a left join t b on a.skewed = left(b.note, 32)", "reduce 3 repartition")]
    [InlineData("select count(*), count(distinct note) from t using sample 5", "scan 1")]
    [InlineData("select sum(r), max(c), max(note) from (select note, rank() over w r, sum(id) over w c from t window w as (order by n))",
        "scan 1")]
    [InlineData("select median(n), approx_count_distinct(note) from t", "scan 1")]
    public async Task Query_HasDuckDbsRows(string sql, string stage)
    {
        AddTable();

        await _instance.AssertSameAsync(sql);

        Assert.InRange(_instance.Tasks.GetValueOrDefault(stage), 20, 1_000);
        Assert.True(_instance.Kills > 0);
    }

    [Theory]
    [InlineData("alter table t rename column day to week")]
    [LongData("alter table t alter n type bigint")]
    [LongData("alter table t add column z int default 7")]
    [LongData("merge into t using (select id * 2 as id, note from t where id % 3 > 0) s on t.id = s.id"
        + " when matched then update set note = s.note when not matched then insert (id, note) values (s.id, s.note)")]
    public async Task Statement_ChangesTheTableAsInDuckDb(string sql)
    {
        AddTable();

        Assert.Null((await _instance.RunAsync(sql)).Report.Error);

        Assert.InRange(_instance.Tasks.Last().Value, 20, 1_000);
        _instance.Duck.Execute(sql);
        await _instance.AssertSameAsync(Checksum);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task PartitionedOutput_HasFewFilesForEachPartition()
    {
        AddTable();

        Assert.Null((await _instance.RunAsync("create table u partitioned by (day) as from t")).Report.Error);

        Assert.InRange((await _instance.Bed.Get<DatasetCatalog>().FindAsync("u", default)).Files.Count, 200, 1_000);
        _instance.Duck.Execute("create table u as from t");
        await _instance.AssertSameAsync("select day, count(*), bit_xor(hash(id, note)) from u group by day order by day");
    }

    [Theory]
    [InlineData("id, n", null)]
    [LongData("n", "more than one row has n = ")]
    public async Task Key_IsCheckedOverAllFiles(string columns, string? error)
    {
        AddTable();

        var outcome = await _instance.RunAsync($"alter table t add unique ({columns})");

        if (error is null) Assert.Null(outcome.Report.Error);
        else Assert.Contains(error, outcome.Report.Error!.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_instance.Bed.Folder["datasets", "t", "_parts"]));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Key_OfManyNewRows_IsComparedWithTheOldOnes()
    {
        AddTable();
        await _instance.RunAsync("create table u (id bigint primary key, note text)");
        Assert.Null((await _instance.RunAsync("insert into u select id, note from t where id % 2 = 0")).Report.Error);

        var outcome = await _instance.RunAsync("insert into u select id, note from t where id % 2 = 1 or id = 70000");

        Assert.Contains("more than one row has id = 70000", outcome.Report.Error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Tpch_HasDuckDbsRows()
    {
        _instance.Duck.Execute("CREATE MACRO pick(i, n) AS (hash(i * 100 + n) % 1000000007)::BIGINT");
        var bytes = TpchTables.Tables(suppliers: 800, customers: 12_000, parts: 16_000, orders: 80_000)
            .Sum(table => _instance.Add(table.Name, table.Rows, table.Columns.Replace("draw(", "pick(i, ", StringComparison.Ordinal)));
        Assert.InRange(bytes, 30L * SmallInstance.DiskBytes, long.MaxValue);

        foreach (var sql in TpchQueries.All.Values) await _instance.AssertSameAsync(sql);
    }

    private void AddTable() => Assert.InRange(_instance.Add("t", 110_000, Columns), 30L * SmallInstance.DiskBytes, long.MaxValue);
}
