using CsCheck;
using Pipeline.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>Queries whose values depend on all rows of a table give DuckDB's answer, although no task gets all rows.</summary>
public sealed class WholeTablePropertyTests(ITestOutputHelper output)
{
    private const long TaskBytes = 1_000_000;
    private const int Tasks = 100;

    private readonly FeatureCoverage _coverage = new(WholeTableQueryGen.Features);

    [Fact]
    [Trait("Tier", "Full")]
    public Task Plan_WindowsQuantilesAndPivotsOverALargeTable_GiveDuckDbsAnswerInBoundedTasks() =>
        Gen.Select(ShuffleTables.Any, WholeTableQueryGen.Query.Array[12])
            .SampleAsync(30, output, c => CheckAsync(c.Item1, c.Item2), TestTier.IsLong ? _coverage.Missing : null);

    [Fact]
    public Task Plan_SortOfMoreThanOneLevelHolds_KeepsTheOrderOverItsRanges() =>
        Gen.Select(ShuffleTables.Any, Gen.Int)
            .SampleAsync(TestTier.Count(6, 60), output, c => CheckSortAsync(c.Item1, new Random(c.Item2)));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("SELECT quantile_cont(i, 3e-1), quantile_disc(n, [1e-1, 7e-1]) FROM a")]
    [InlineData("SELECT i * 1e-1, sum(d * 1e3), any_value(typeof(d + 1e0)) FROM a WHERE n > -2.5e0 GROUP BY i * 1e-1")]
    [InlineData("SELECT \"(i * 1000.0)\" FROM (SELECT i * 1e3 FROM a)")]
    public Task Plan_LiteralWithAnExponent_IsSplitAndStaysADouble(string sql) =>
        ShuffleTables.Any.SampleAsync(3, output, tables => CheckAsync(tables, [new GeneratedQuery(sql, false, [])]));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("first(any1 ORDER BY t, n), string_agg(s), list(any2), count(DISTINCT i)", 1, 0)]
    [InlineData("covar_pop(i, n), first(any1), last(s), arg_max(n, i)", 1, 0)]
    [InlineData("covar_pop(i, n), first(any1), last(s), arg_max(n, i)", 5, 1)]
    [InlineData("list(any2), arg_min_nulls_last(n, i), arg_max_nulls_last(s, i) FILTER (n > 0)", 1, 0)]
    public Task Plan_StatesThatDoNotShrink_ShufflesRowsInTheirOrderButForSkewedKeys(string calls, int scale, int stagesWithStates) =>
        Gen.Select(ShuffleTables.Any, Gen.OneOf("k", "x", "s, li", "iv", "n"))
            .SampleAsync(TestTier.Count(6, 100), output, async c =>
            {
                var (tables, keys) = c;
                using var folder = new TemporaryFolder();
                using var session = DuckDbSession.Open();
                var runner = new SplitRunner(folder.Path, tables.Schemas, tables.Write(session, folder.Path), session);
                var size = Size(tables.Schemas[0]) with { TotalRows = scale * 6e6, Ranges = new Dictionary<string, double>() };
                var sizes = new TableSizes(new Dictionary<string, TableSize> { ["a"] = size }, false);

                var sql = $"SELECT {keys}, {calls} FROM a GROUP BY ALL";
                var plan = await new QueryPlanner().PlanAsync(sql, tables.Schemas, "a", default, _ => Task.FromResult(sizes));

                Assert.Null(plan.Reason);
                Assert.Equal(stagesWithStates, plan.Split!.Blocks.Count(block => block.Kind == ScanBlockKind.Aggregate));
                Assert.Contains(plan.Split.Blocks, block => block.Shuffled is [{ HasOrder: false }]);
                RowSets.AssertSame(await runner.AloneAsync(plan), await runner.SplitAsync(plan, "", [], () => 2), inOrder: false);
            });

    private static async Task CheckSortAsync(ShuffleTables tables, Random random)
    {
        using var folder = new TemporaryFolder();
        using var session = DuckDbSession.Open();
        var runner = new SplitRunner(folder.Path, tables.Schemas, tables.Write(session, folder.Path), session);
        var sizes = new TableSizes(tables.Schemas.ToDictionary(table => table.Name, table => Size(table) with { Tasks = 5 }), false)
        {
            TaskBytes = TaskBytes,
            MaxDirectPartitions = 2,
        };
        string[] directions = ["ASC", "DESC", "ASC NULLS FIRST", "DESC NULLS FIRST"];
        var keys = tables.Schemas[0].Columns.Where(column => column.Type is not ("DOUBLE" or "FLOAT") && Ordering.HasPlace(column.Type))
            .Select(column => column.Name).OrderBy(_ => random.Next()).Take(1 + random.Next(3)).ToList();
        var rows = random.Next(3) == 0 ? "(FROM a UNION ALL FROM a)" : "a";
        var sql = $"SELECT {string.Join(", ", keys)} FROM {rows}"
            + $" ORDER BY {string.Join(", ", keys.Select(key => $"{key} {directions[random.Next(directions.Length)]}"))}";

        var plan = await new QueryPlanner().PlanAsync(sql, tables.Schemas, "a", default, _ => Task.FromResult(sizes));

        Assert.True(plan.Split?.Blocks[^1].Shuffled is [{ Ranges: > 0 }], $"{sql}: {plan.Reason}");
        RowSets.AssertSame(await runner.AloneAsync(plan), await runner.SplitAsync(plan, "", [], mergeWidth: null), inOrder: true);
    }

    private async Task CheckAsync(ShuffleTables tables, GeneratedQuery[] queries)
    {
        using var folder = new TemporaryFolder();
        using var session = DuckDbSession.Open();
        var files = tables.Write(session, folder.Path);
        var sizes = new TableSizes(tables.Schemas.ToDictionary(table => table.Name, Size), false) { OneTaskBytes = TaskBytes };
        foreach (var query in queries)
        {
            try
            {
                var plan = await new QueryPlanner().PlanAsync(query.Sql, tables.Schemas, "a", default, _ => Task.FromResult(sizes));
                Assert.Null(plan.Reason);
                Assert.DoesNotContain(plan.Bottlenecks, bottleneck => bottleneck.Bytes > 2 * TaskBytes);
                var runner = new SplitRunner(folder.Path, tables.Schemas, files, session);
                RowSets.AssertSame(await runner.AloneAsync(plan), await runner.SplitAsync(plan, "", [], () => 2), inOrder: false);
                _coverage.Add(query.Features, isCovered: true);
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"{query.Sql}\n{e.Message}", e);
            }
        }
    }

    private static TableSize Size(TableSchema table) =>
        new(Tasks * TaskBytes, Tasks, table.Columns.ToDictionary(column => column.Name, _ => 2_500L), Rows: 1_000)
        {
            TotalRows = Tasks * 100_000,
            Ranges = table.Columns.ToDictionary(column => column.Name, column => column.Name == "n" ? Tasks * 100_000 : 3d),
        };
}
