using System.Text.Json;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Colocation;

/// <summary>Joins of orders with their lines, which both lie in the order of the key, beside DuckDB.</summary>
[Trait("Tier", "Full")]
public sealed class ColocatedJoinTests : IDisposable
{
    private const int Orders = 48_000;
    private const int Files = 6;
    private const string TaskSize = "96KB";
    private const string Inner = "select count(*), sum(l.q * o.p) from l join o on l.k = o.k";

    private static readonly string[] s_queries =
    [
        Inner,
        "select count(*), count(o.p), sum(l.q) from l left join o on l.k = o.k and o.p > 300",
        "select count(*), sum(p) from o where exists (from l where l.k = o.k and l.q > o.p)",
        "select count(*), sum(p) from o where not exists (from l where l.k = o.k and l.q > o.p)",
        "select count(*), sum(q) from l where k in (select k from o where p > 100)",
        "select count(*), sum(q) from l anti join (from o where p > 100) o on l.k = o.k",
        "select sum((select max(q) from l where l.k = o.k)) from o",
        "select count(*) from l a where exists (from l b where b.k = a.k and b.q <> a.q)"
            + " and not exists (from l c where c.k = a.k and c.q > a.q + 500)",
        "select count(*), bit_xor(hash(g)) from (select o.p % 7, l.n, sum(l.q) from l, o where l.k = o.k group by all) g",
    ];

    // A task must have all rows for these, or they compare other values than the files have.
    private static readonly string[] s_otherQueries =
    [
        "select count(*), count(l.q) from l right join o on l.k = o.k and l.q > 900",
        "select count(*), count(l.q), count(o.p) from l full join o on l.k = o.k",
        "select count(*) from l join o on l.k is not distinct from o.k",
        "select count(*) from l join o on l.k = o.k + 9000",
        "select count(*) from l join (select 48000 - k as k from o) o on l.k = o.k",
        "select count(*) from l where k not in (select k from o)",
        "select count(*) from l join (from o order by p, k limit 20000) o on l.k = o.k",
        // The sum implies the bounds. Without them, DuckDB compares every pair of lines.
        "select count(*) from o where exists"
            + " (from l, l m where l.k = o.k and m.n = o.p and l.q + m.q > 1990 and l.q > 990 and m.q > 990)",
    ];

    private readonly BatchBed _bed = new(over: inner => StorageClient.Remote(inner));

    public static TheoryData<int> Seeds => TestTier.Seeds(12, gate: 1);

    public void Dispose() => _bed.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Join_OfNearlySortedTablesWithNullsAndGaps_IsColocatedAndHasTheRowsOfDuckDb(int seed)
    {
        var disorder = new Random(seed).Next(1, 600);
        Write("o", Orders, $"CASE WHEN hash(range, {seed}) % 999 > 0 THEN range + (hash(range) % {disorder})::BIGINT END");
        var line = $"(range // 3 + hash(range, {seed}) % {disorder})::INT";
        Write("l", 3 * Orders, $"CASE WHEN range NOT BETWEEN 30000 AND 37000 THEN {line} END");

        foreach (var sql in s_queries) Assert.True(IsColocated(await RunAsync(sql)), sql);
        foreach (var sql in s_otherQueries) await RunAsync(sql);
    }

    [Fact]
    public async Task Join_OfSortedTables_ReadsEachAboutOnce_InOneStage()
    {
        Write("o", Orders, "range");
        Write("l", 3 * Orders, "range // 3");

        var plan = await RunAsync(Inner);

        Assert.Null(Assert.Single(plan.Stages).Shuffle);
        Assert.InRange(_bed.Reports.Sum(ran => ran.Report.RowsRead), 4 * Orders, 4.5 * Orders);
    }

    [Theory]
    [InlineData("(hash(range) % 48000)::BIGINT")]
    [InlineData("(hash(range) % 48000)::BIGINT", "200KB")]
    [InlineData("CASE WHEN range = 70000 THEN 0 WHEN range = 70001 THEN 48000 ELSE range // 3 END")]
    public async Task Join_WithRowGroupsThatSpanAllKeys_IsNotColocated(string key, string taskSize = TaskSize)
    {
        Write("o", Orders, "range");
        Write("l", 3 * Orders, key);

        Assert.False(IsColocated(await RunAsync(Inner, taskSize)));
    }

    // Doubles cannot tell such keys apart.
    [Fact]
    public async Task Join_OnKeysAbove2To53_LosesNoRow()
    {
        Write("o", Orders, "(1::BIGINT << 60) + range");
        Write("l", 3 * Orders, "(1::BIGINT << 60) + range // 3");

        Assert.True(IsColocated(await RunAsync(Inner)));
    }

    [Fact]
    public async Task Join_OnADate_IsColocated()
    {
        Write("o", Orders, "DATE '1900-01-01' + range::INT");
        Write("l", 3 * Orders, "DATE '1900-01-01' + (range // 3)::INT");

        Assert.True(IsColocated(await RunAsync(Inner)));
    }

    private static bool IsColocated(BatchPlan plan) => plan.Stages.Any(stage => stage.Colocated is not null);

    private void Write(string table, int rows, string key)
    {
        Directory.CreateDirectory(_bed.Folder["datasets", table]);
        for (var file = 0; file < Files; file++)
        {
            var values = table == "o" ? "(hash(range, 2) % 1000)::INT AS p" : "(hash(range, 3) % 1000)::INT AS q, range AS n";
            _bed.Duck.Run($"COPY (SELECT {key} AS k, {values} FROM range({file * rows / Files}, {(file + 1) * rows / Files}))"
                + $" TO '{_bed.Folder["datasets", table, $"{file}.parquet"]}' (ROW_GROUP_SIZE 2048)");
        }

        _bed.Duck.Run($"CREATE VIEW {table} AS FROM '{_bed.Folder["datasets", table]}/*.parquet'");
    }

    private async Task<BatchPlan> RunAsync(string query, string taskSize = TaskSize)
    {
        var tables = new { l = "l", o = "o" };
        var spec = JsonSerializer.Serialize(new { kind = "batch", name = "test", tables, query, options = new { taskSize } });
        var expected = _bed.Duck.Rows($"SELECT coalesce(CAST(COLUMNS(*) AS VARCHAR), 'null') FROM ({query})");

        Assert.Equal(expected.Select(row => string.Join('|', row)), await _bed.RowsAsync(spec));

        var (run, _) = await _bed.PlanAsync(spec, $"plan{Guid.NewGuid():N}");
        return await _bed.Get<JobPlans>().ReadAsync<BatchPlan>(run, default);
    }
}
