using Pipeline.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>TPC-H with every table too large for one task.</summary>
[Trait("Tier", "Full")]
public sealed class TpchTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Plan_EveryQuery_IsDistributedAndGivesDuckDbsAnswer()
    {
        var folder = Directory.CreateTempSubdirectory("pipeline-sql-").FullName;
        var empty = new List<int>();
        try
        {
            using var session = DuckDbSession.Open();
            using var duckDb = new DuckDb();
            var (tables, files) = await Tpch.WriteAsync(session, folder);
            foreach (var (number, sql) in TpchQueries.All)
            {
                var plan = await new QueryPlanner().PlanAsync(sql, tables, LargestOf(sql), default,
                    reads => Task.FromResult(new TableSizes(reads.ToDictionary(r => r.Table, r => new TableSize(files[r.Table].Sum(f => new FileInfo(f).Length), 100, new Dictionary<string, long>())), FitOneTask: false)));
                output.WriteLine($"{number}: {plan.Reason ?? string.Join("; ", plan.Split!.Blocks.Select(b => b.Shuffled.Count == 0 ? b.Large.Table : string.Join(" + ", b.Shuffled.Select(s => $"{s.Read.Table} by {s.Key}"))))}");
                Assert.True(plan.Split is not null, $"query {number}: {plan.Reason}");
                var runner = new SplitRunner(folder, tables, files, session);
                var expected = await runner.AloneAsync(plan);
                if (expected.Rows.Count == 0)
                    empty.Add(number);
                var large = plan.Split.Blocks[0].Large.Table;
                RowSets.AssertSame(expected, await runner.SplitAsync(plan, large, [.. files[large].Select(f => new[] { f })], () => 2), inOrder: true);
                // The stages have done the filtering, joining and grouping: the final step gets no more rows than it returns.
                var finalRows = runner.FinalFiles(plan.Split).Sum(file => (long)duckDb.Value($"SELECT count(*) FROM '{file}'")!);
                Assert.True(finalRows <= expected.Rows.Count, $"query {number}: the final step, one task, gets {finalRows} rows");
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        Assert.Empty(empty);
    }

    private static string LargestOf(string sql) => new[] { "lineitem", "orders", "partsupp" }.First(t => sql.Contains(t, StringComparison.Ordinal));
}
