using CsCheck;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>For random joins, correlated subqueries and windows over random tables, partitions give DuckDB's own answer.</summary>
public sealed class ShufflePropertyTests(ITestOutputHelper output)
{
    private const string ShuffledAgain = "joined rows shuffled again";

    private readonly FeatureCoverage _coverage = new(ShuffleQueryGen.Features.Append(ShuffledAgain));
    private int _queries;
    private int _shuffled;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Shuffle_RandomQueriesOverRandomTables_GiveDuckDbsAnswer()
    {
        await Gen.Select(ShuffleTables.Any, ShuffleQueryGen.Query.Array[20], Gen.Int[1, 4])
            .SampleAsync(80, output, c => CheckAsync(c.Item1, c.Item2, c.Item3), TestTier.IsLong ? _coverage.Missing : null);

        output.WriteLine($"{_shuffled} of {_queries} queries were shuffled:\n{_coverage}");
        // A planner that never shuffles would give the right answers, too.
        Assert.True(_shuffled >= _queries / 2, $"Only {_shuffled} of {_queries} queries were shuffled.");
    }

    private async Task CheckAsync(ShuffleTables tables, GeneratedQuery[] queries, int partitions)
    {
        var folder = Directory.CreateTempSubdirectory("pipeline-sql-").FullName;
        try
        {
            using var session = DuckDbSession.Open();
            var files = tables.Write(session, folder);
            foreach (var query in queries)
                await CheckAsync(new SplitRunner(folder, tables.Schemas, files, session) { Partitions = partitions }, query, tables, files);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task CheckAsync(SplitRunner runner, GeneratedQuery query, ShuffleTables tables, Dictionary<string, IReadOnlyList<string>> files)
    {
        var plan = await new QueryPlanner().PlanAsync(query.Sql, tables.Schemas, "a", default,
            reads => Task.FromResult(new TableSizes(reads.ToDictionary(r => r.Table, _ => new TableSize(1_000, 100, new Dictionary<string, long>())), FitOneTask: false)));
        var expected = await runner.AloneAsync(plan);
        var isShuffled = plan.Split?.Blocks.Any(b => b.Shuffled.Count > 0) == true;
        var isDealtAgain = plan.Split?.Blocks.Any(b =>
            b.Shuffled.Any(s => plan.Split.Blocks.Any(o => o.Name == s.Read.Table && o.Shuffled.Count > 0))) == true;
        _coverage.Add(isDealtAgain ? query.Features.Append(ShuffledAgain) : query.Features, isShuffled);
        _queries++;
        _shuffled += isShuffled ? 1 : 0;
        if (!isShuffled)
        {
            output.WriteLine($"not shuffled, {plan.Reason}:\n  {query.Sql}");
            return;
        }

        try
        {
            var large = plan.Split!.Blocks[0].Large.Table;
            RowSets.AssertSame(expected, await runner.SplitAsync(plan, large, [.. files[large].Select(f => new[] { f })], () => 2), query.InOrder);
        }
        catch (Exception e)
        {
            var steps = plan.Split!.Blocks.Select(b => $"partial: {b.PartialSql}\n  {string.Join("\n  ", b.Shuffled.Select(s => $"{string.Join(", ", s.Names)}: {s.Sql}"))}");
            throw new InvalidOperationException($"{query.Sql}\nover {string.Join(", ", tables.Columns.Select(c => $"{c.Name} {c.Type}"))}\n{e.Message}\n{string.Join('\n', steps)}\nfinal: {plan.Split.FinalSql}", e);
        }
    }
}
