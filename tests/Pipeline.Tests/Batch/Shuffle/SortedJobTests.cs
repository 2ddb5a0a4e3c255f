using System.Text;
using CsCheck;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Batch.Shuffle;

/// <summary>Jobs with a large ORDER BY: every task sorts a range, and the files of the result follow each other in DuckDB's own order.</summary>
[Trait("Tier", "Full")]
public sealed class SortedJobTests(ITestOutputHelper output)
{
    private const int Files = 4;

    private static Gen<string> Row => Gen.Select(
        OrNull(Gen.Frequency((3, Gen.Const(1)), (2, Gen.Int[-2, 40])).Select(k => $"{k}")),
        OrNull(Gen.OneOf("''", "'a'", "'A'", "'ä'", "'b'", "'Zoë'", "'日本'", "repeat('long ', 90)", "repeat('long ', 90) || 'x'")),
        OrNull(Gen.OneOf("0.0", "-0.0", "'nan'", "1.5", "'-inf'", "-7.25")),
        OrNull(Gen.Int[0, 300].Select(t => $"DATE '2026-01-01' + {t}")),
        (k, s, x, t) => $"({k}, {s}, {x}::DOUBLE, {t})");

    private static Gen<string> Item =>
        from key in Gen.OneOf("k", "s", "s", "x", "t", "k % 3", "s collate nocase", "s collate noaccent.nocase", "s collate de", "length(s)", "[k, 1]", "to_days(k::int)")
        from direction in Gen.OneOf("", "", " asc", " desc")
        from nulls in Gen.OneOf("", "", " nulls first", " nulls last")
        select key + direction + nulls;

    [Fact]
    public Task Run_RandomRowsAndOrders_GiveDuckDbsOrder() =>
        Gen.Select(Row.Array[0, 120], Item.Array[1, 3], Gen.OneOf("", " where n % 3 > 0")).SampleAsync(16, output, c => CheckAsync(c.Item1, string.Join(", ", c.Item2), c.Item3));

    [Fact]
    public async Task Run_MostRowsHaveOneKey_NoTaskHasThemAll()
    {
        using var bed = new BatchBed();
        for (var i = 0; i < Files; i++)
            bed.Add($"s/{i}.parquet", $"SELECT i::BIGINT AS n, CASE WHEN i % 10 > 0 THEN 7 ELSE i % 50 END AS k, sha256(i::text) AS t FROM range({i} * 1000, {i + 1} * 1000) r(i)");

        var (run, shape) = await bed.RunStagesAsync(Spec("select * from s order by k desc", "30KB"));
        var outcome = await bed.Activities.RunFinalTask(run, default);

        Assert.Equal(["scan 1", "sort 2"], shape.Stages.Select(s => s.Name));
        Assert.InRange(outcome.Files.Count, 4, 20);
        Assert.All(outcome.Files, f => Assert.InRange((long)bed.Duck.Value($"SELECT count(*) FROM '{bed.Folder[JobFiles.Results, f]}'")!, 1, 4000 / outcome.Files.Count * 2));
        Assert.Equal("4000 4000", bed.Duck.Value($"SELECT count(*) || ' ' || count(DISTINCT n) FROM read_parquet([{Paths(bed, outcome)}])"));
    }

    [Fact]
    public async Task Run_IntoADataset_ItsFilesAreInOrder()
    {
        using var bed = Bed([.. Enumerable.Range(0, 400).Select(i => $"({i * 7919 % 400}, 't', 1.5, NULL)")]);

        await bed.RunAsync(Spec("select k, n from s order by k", "2KB", """, "output": { "dataset": "o" }"""));

        Assert.Equal(Enumerable.Range(0, 400), bed.Duck.Rows($"SELECT k FROM '{bed.Folder["datasets", "o"]}/*.parquet'").Select(r => (int)r[0]!));
    }

    [Theory]
    [InlineData("select n from s order by k limit 5", "1KB")]
    [InlineData("select n from s order by k", "1MB")]
    [InlineData("select k % 3 as r, count(*) as c from s group by 1 order by 1", "1KB")]
    public async Task Plan_OneTaskSortsFaster_ItDoes(string query, string taskSize)
    {
        using var bed = Bed([.. Enumerable.Range(0, 400).Select(i => $"({i}, 't', 1.5, NULL)")]);

        var (_, shape) = await bed.PlanAsync(Spec(query, taskSize));

        Assert.DoesNotContain(shape.Stages, s => s.Name.StartsWith("sort", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Plan_Sorted_SaysSo()
    {
        using var bed = Bed([.. Enumerable.Range(0, 400).Select(i => $"({i}, 't', 1.5, NULL)")]);
        var spec = JobSpec.Parse(Encoding.UTF8.GetBytes(Spec("select n from s order by k", "1KB")), null);

        var plan = PlanExplanation.Of(spec, await bed.Get<BatchPlanner>().CheckAsync(spec, default));

        Assert.Equal(["scan 1", "sort 2", "final"], plan.Stages.Select(s => s.Name));
        Assert.Equal([[], ["scan 1"], ["sort 2"]], plan.Stages.Select(s => s.DependsOn));
        Assert.StartsWith("sorts the result", plan.Stages[1].Details[0], StringComparison.Ordinal);
        Assert.EndsWith("Strategy: range-partitioned sort.", plan.Summary, StringComparison.Ordinal);
    }

    private async Task CheckAsync(string[] rows, string orders, string where)
    {
        using var bed = Bed(rows);
        var query = $"select * from s{where} order by {orders}";
        var (shape, outcome) = await bed.RunAsync(Spec(query, "1KB"));
        output.WriteLine($"{string.Join(", ", shape.Stages.Select(s => s.Name))}, {outcome.Files.Count} files: {query}");

        bed.Duck.Run($"CREATE VIEW s AS FROM '{bed.Folder["datasets", "s"]}/*.parquet'");
        bed.Duck.Run($"CREATE VIEW result AS FROM read_parquet([{Paths(bed, outcome)}])");
        // Rows that ORDER BY does not tell apart may come in any order.
        var keys = $"row({System.Text.RegularExpressions.Regex.Replace(orders, " (asc|desc|nulls first|nulls last)", "").Replace("s collate nocase", "lower(s)", StringComparison.Ordinal).Replace("s collate noaccent.nocase", "lower(strip_accents(s))", StringComparison.Ordinal)
            .Replace("s collate de", "icu_sort_key(s, 'de')", StringComparison.Ordinal)})::VARCHAR";
        Assert.Equal(bed.Duck.Rows($"SELECT {keys} FROM ({query})").Select(r => r[0]), bed.Duck.Rows($"SELECT {keys} FROM result").Select(r => r[0]));
        // DuckDB gives zero for minus zero where it sorts by the column.
        Assert.Equal(bed.Duck.Rows($"SELECT replace(r::VARCHAR, '-0.0', '0.0') FROM ({query}) r ORDER BY n").Select(r => r[0]), bed.Duck.Rows("SELECT replace(r::VARCHAR, '-0.0', '0.0') FROM result r ORDER BY n").Select(r => r[0]));
    }

    private static BatchBed Bed(string[] rows)
    {
        var bed = new BatchBed();
        foreach (var (file, part) in rows.Chunk(Math.Max(1, (rows.Length + Files - 1) / Files)).DefaultIfEmpty([]).Index())
        {
            bed.Add($"s/{file}.parquet",
                $"SELECT ({file} * 1000 + row_number() OVER ())::INT AS n, k::INT AS k, s::VARCHAR AS s, x::DOUBLE AS x, t::DATE AS t FROM (VALUES {string.Join(", ", part.DefaultIfEmpty("(0, '', 0, NULL)"))}) v(k, s, x, t){(part.Length == 0 ? " WHERE false" : "")}");
        }

        return bed;
    }

    private static string Paths(BatchBed bed, BatchOutcome outcome) => string.Join(", ", outcome.Files.Select(f => $"'{bed.Folder[outcome.Container!, f]}'"));

    private static string Spec(string query, string taskSize, string more = "") =>
        $$"""{ "kind": "batch", "name": "n", "tables": { "s": "s" }, "query": "{{query}}", "options": { "taskSize": "{{taskSize}}" }{{more}} }""";

    private static Gen<string> OrNull(Gen<string> values) => Gen.Frequency((6, values), (1, Gen.Const("NULL")));
}
