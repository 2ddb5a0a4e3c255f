using CsCheck;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>For random queries over random partitioned data, the split query's answer is DuckDB's own.</summary>
public sealed class SplitPropertyTests(ITestOutputHelper output)
{
    private readonly FeatureCoverage _coverage = new(QueryGen.Features);
    private readonly Dictionary<string, int> _notSplit = [];
    private List<string> _parts = [];
    private int _failedAlone;
    private int _queries;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Split_RandomQueriesOverRandomParts_GiveDuckDbsAnswer()
    {
        await Gen.Select(TableGen.Parts, QueryGen.Query.Array[20], Gen.Int[2, 4])
            .SampleAsync(80, output, c => CheckAsync(c.Item1, c.Item2, c.Item3), TestTier.IsLong ? _coverage.Missing : null);

        output.WriteLine($"{_queries} queries, of which DuckDB itself refused {_failedAlone}");
        output.WriteLine($"{_coverage}");
        foreach (var (reason, count) in _notSplit)
        {
            output.WriteLine($"{count,5} not split: {reason}");
        }

        // Falling back to one task always gives the right answer, so it must not hide that nothing was tested.
        Assert.True(_notSplit.Values.Sum() <= _queries / 50, $"{_notSplit.Values.Sum()} of {_queries} queries were not split: {string.Join("; ", _notSplit.Keys)}");
        Assert.True(_failedAlone <= _queries / 20, $"DuckDB refused {_failedAlone} of {_queries} queries");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Split_QueriesWithStarsAndPositions_GiveDuckDbsAnswer()
    {
        await Gen.Select(TableGen.Parts, SpellingGen.Query.Array[20], Gen.Int[2, 3])
            .SampleAsync(12, output, c => CheckAsync(c.Item1, c.Item2, c.Item3));

        Assert.True(_notSplit.Values.Sum() <= _queries / 5, $"Not split: {string.Join("; ", _notSplit)}");
        Assert.Equal(0, _failedAlone);
    }

    private async Task CheckAsync(string[][] parts, GeneratedQuery[] queries, int width)
    {
        var folder = Directory.CreateTempSubdirectory("pipeline-sql-").FullName;
        try
        {
            using var session = DuckDbSession.Open();
            var files = TableGen.Write(session, folder, parts);
            _parts = parts.Select(p => string.Join('\n', p)).ToList();
            foreach (var query in queries)
            {
                await CheckAsync(new SplitRunner(folder, TableGen.Schemas, files, session), files["big"], query, width);
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task CheckAsync(SplitRunner runner, IReadOnlyList<string> files, GeneratedQuery query, int width)
    {
        _queries++;
        QueryPlan plan;
        QueryRows expected;
        try
        {
            // Where tables may be dealt out, groups are.
            plan = await new QueryPlanner().PlanAsync(query.Sql, TableGen.Schemas, "big", CancellationToken.None, width == 2 ? null
                : reads => Task.FromResult(new TableSizes(reads.ToDictionary(r => r.Table, _ => new TableSize(1_000, 100, new Dictionary<string, long>())), FitOneTask: false)));
            expected = await runner.AloneAsync(plan);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            // The planner and its checks are ours, so only the query as it was written tells what DuckDB makes of it.
            var refusal = await Record.ExceptionAsync(() => runner.AsWrittenAsync(query.Sql));
            Assert.True(refusal is SqlException or SqlExecutionException, $"DuckDB answers {query.Sql}\nbut we refuse it: {e.Message}");
            output.WriteLine($"DuckDB refused: {refusal.Message}\n  {query.Sql}");
            _failedAlone++;
            return;
        }

        _coverage.Add(query.Features, isCovered: plan.Split is not null);
        if (plan.Split is null)
        {
            output.WriteLine($"not split, {plan.Reason}:\n  {query.Sql}");
            _notSplit[plan.Reason!] = _notSplit.GetValueOrDefault(plan.Reason!) + 1;
            return;
        }

        try
        {
            RowSets.AssertSame(expected, await runner.SplitAsync(plan, "big", [.. files.Select(f => new[] { f })], () => width), query.InOrder);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{query.Sql}\n{e.Message}\nparts:\n{string.Join("\n", _parts)}\npartial: {string.Join('\n', plan.Split.Blocks.Select(b => b.PartialSql))}\nfinal: {plan.Split.FinalSql}", e);
        }
    }
}
