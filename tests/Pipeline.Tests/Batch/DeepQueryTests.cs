using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch;

/// <summary>Queries that make the planner recurse are answered, or fail by themselves.</summary>
public sealed class DeepQueryTests : IDisposable
{
    private static readonly object s_shuffled = new { options = new { taskSize = "1KB", shufflePartitions = 3 } };

    private readonly BatchBed _bed = new();

    public DeepQueryTests()
    {
        _bed.Add("part/a.parquet", "from (values (1, null), (2, 1), (3, 1)) t(id, parent)");
        _bed.Add("part/b.parquet", "from (values (4, 2), (5, 4), (6, 9)) t(id, parent)");
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("with w as (from r) select p.id from part p join w on p.parent = w.id")]
    [InlineData("with w as (from r), v as (from w) select p.id from part p join v on p.parent = v.id where p.parent in (from w)")]
    [InlineData("with kids as (from part where id > 1), w as (from r) select k.id from kids k join w on k.parent = w.id")]
    [InlineData("select id from part where parent in (with w as (from r) from w)")]
    [InlineData("with recursive i(id) as (from r union select id from i) select p.id from part p join i on p.parent = i.id")]
    public async Task RecursiveCte_WithACteThatReadsItsWorkingTable_IsAnswered(string step)
    {
        var sql = $"with recursive r as (select id from part where parent is null union all ({step})) select sum(id) from r";

        Assert.Equal("15", await _bed.SqlAsync(sql));
        Assert.Equal("15", await _bed.SqlAsync(sql, s_shuffled));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Walk_ThatNeverEnds_FailsAsAQueryError()
    {
        var tree = new JsonObject { ["type"] = "SELECT_NODE" };
        var plan = new FilterNode(OpaqueNode.OneRow, []);

        Assert.Equal(SqlErrorKind.TooLarge, Assert.Throws<SqlException>(() => Endless(() => tree.Type())).Kind);
        Assert.Equal(SqlErrorKind.TooLarge, Assert.Throws<SqlException>(() => Endless(() => _ = plan.Inputs)).Kind);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Recursion_ThatExhaustsTheStack_IsABadRequestAndNotRetried()
    {
        Exception[] errors =
        [
            Assert.Throws<InsufficientExecutionStackException>(() => Endless(Nesting.EnsureStack)),
            Assert.Throws<SqlException>(() => Endless(SqlNesting.EnsureStack)),
        ];

        Assert.All(errors, error => Assert.Equal(400, Assert.IsType<ContentResult>(Responses.ProblemOf(error)).StatusCode));
        Assert.All(errors, error => Assert.Equal(error.Message, JobFaults.Describe(error, "task")?.Message));
    }

    private static int Endless(Action step)
    {
        step();
        return Endless(step) + 1;
    }
}
