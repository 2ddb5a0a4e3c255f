using CsCheck;
using Pipeline.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>Whatever the planner is told of the sizes of tables, it gives DuckDB's answer, and no task reads a large table whole.</summary>
public sealed class LargeTablePropertyTests(ITestOutputHelper output)
{
    private const long TaskBytes = 10_000;

    private readonly FeatureCoverage _coverage = new(LargeTableQueryGen.Features.Append(RuntimeFilter.Title));

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Plan_RandomQueriesOverTablesOfAnySize_GiveDuckDbsAnswerInBoundedTasks()
    {
        var sizes = Gen.Frequency((1, Gen.Const(new[] { 100, 100, 100 })), (2, Gen.OneOf(1, 3, 100).Array[3]));
        var queries = Gen.Select(LargeTableQueryGen.Query, sizes, Gen.OneOf(3, 100_000)).Array[20];

        await Gen.Select(ShuffleTables.Any, queries).SampleAsync(20, output, c => CheckAsync(c.Item1, c.Item2), _coverage.Missing);
    }

    private async Task CheckAsync(ShuffleTables tables, (GeneratedQuery Query, int[] Tasks, int Values)[] cases)
    {
        using var folder = new TemporaryFolder();
        using var session = DuckDbSession.Open();
        var files = tables.Write(session, folder.Path);
        foreach (var (query, tasks, values) in cases)
        {
            var sizes = new TableSizes(tables.Schemas.Zip(tasks).ToDictionary(t => t.First.Name, t => Size(t.First, t.Second, values)),
                false)
            {
                OneTaskBytes = TaskBytes,
            };
            var plan = await new QueryPlanner().PlanAsync(query.Sql, tables.Schemas, "a", default, _ => Task.FromResult(sizes));
            try
            {
                await CheckAsync(new SplitRunner(folder.Path, tables.Schemas, files, session), query, plan, sizes);
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"{query.Sql}\ntasks {string.Join(' ', tasks)}, {values} values\n{e.Message}", e);
            }
        }
    }

    private async Task CheckAsync(SplitRunner runner, GeneratedQuery query, QueryPlan plan, TableSizes sizes)
    {
        if (plan.Split is not { } split)
        {
            Assert.Matches($"{QueryPlanner.TooSmall}|fits? in one task", plan.Reason);
            _coverage.Add(query.Features, isCovered: false);
            return;
        }

        var stages = split.Blocks.Select(block => block.Inputs).Concat(split.Derived.Select(table => table.Inputs))
            .Append(split.FinalInputs);
        Assert.All(stages, inputs => Assert.True(inputs.Sum(input => sizes.Of(input).Bytes) <= 3 * TaskBytes));
        RowSets.AssertSame(await runner.AloneAsync(plan), await runner.SplitAsync(plan, "", [], () => 2), query.InOrder);
        _coverage.Add(query.Features, isCovered: true);
        _coverage.Add(plan.Split.Blocks.SelectMany(block => block.Description).Select(line => line.Split(':')[0]), isCovered: true);
    }

    private static TableSize Size(TableSchema table, int tasks, int values) =>
        new(tasks * TaskBytes, tasks, table.Columns.ToDictionary(column => column.Name, _ => 2_500L), Rows: 1_000)
        {
            TotalRows = tasks * 1_000,
            Ranges = table.Columns.ToDictionary(column => column.Name, _ => (double)values),
        };
}
