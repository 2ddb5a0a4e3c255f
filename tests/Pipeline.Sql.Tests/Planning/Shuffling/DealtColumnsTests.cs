using Pipeline.Sql;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>What is dealt out: all large tables, and of each only the columns that the query uses.</summary>
public sealed class DealtColumnsTests
{
    [Theory]
    [InlineData("select k, v from (select *, row_number() over (partition by k order by v) as place from t) where place = 1", "t k v")]
    [InlineData("select k from t where exists (select * from u where u.k = t.k)", "t k; u k")]
    [InlineData("select k, n from (select *, count(*) over (partition by k) as c from t) as x(k, v, m, n, c) where c > 1", "t k b")]
    [InlineData("select * from t join u using (k)", "t k v a b; u k v a b")]
    public async Task Plan_QueryHasAStar_DealsOutWhatIsUsed(string sql, string dealt)
    {
        var plan = await PlanAsync(sql);

        Assert.Equal(dealt, string.Join("; ", plan.Split!.Blocks.Where(b => b.Shuffled.Count == 0)
            .Select(b => $"{b.Large.Table} {string.Join(' ', b.Large.Columns)}")));
    }

    [Theory]
    [InlineData("select a from t where k in (select k from u where v > 0)")]
    [InlineData("select a from t where k not in (select k from u)")]
    [InlineData("select a from u where k in (select k from t)")]
    [InlineData("select a from t where v > (select avg(v) from u)")]
    [InlineData("select t.v from t join u on lower(t.a) = lower(u.b)")]
    [InlineData("select t.v from t left join u on t.k = u.a::int")]
    [InlineData("select rank() over (partition by left(a, 3) order by v) from t")]
    [InlineData("select distinct a, b from t")]
    [InlineData("select distinct on (k) * from t order by k, v desc")]
    public async Task Plan_LargeTables_NoTaskReadsOneWholeOrMakesAllRows(string sql)
    {
        var plan = await PlanAsync(sql);

        Assert.Empty(plan.Split!.Blocks.SelectMany(b => b.Inputs).Concat(plan.Split.FinalInputs).Intersect(["t", "u"]));
        Assert.Equal(ScanBlockKind.Rows, plan.Split.Blocks.Last(b => b.Kind != ScanBlockKind.Aggregate).Kind);
    }

    [Theory]
    [InlineData("select u, sum(v) from (select u.a as u, t.v from t join u using (k)) group by u", "t k v a; u k v a b")]
    [InlineData("select x from t join u x using (k)", "t k; u k v a b")]
    [InlineData("with c as (from t) select c from c join u using (k)", "t k v a b; u k v a b")]
    [InlineData("with u as (from t) select x from u x", "t k v a b; u k v a b")]
    [InlineData("select s from (from t) s", "t k v a b")]
    public async Task Plan_NameOfARelationAsAColumn_ReadsAllColumnsOnlyOfTablesThatItMayBeARowOf(string sql, string read)
    {
        var plan = await new QueryPlanner().PlanAsync(sql, [Table("t"), Table("u")], null, default);

        Assert.Equal(read, string.Join("; ", plan.Reads.Select(r => $"{r.Table} {string.Join(' ', r.Columns)}")));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("where u.v > 0", 1)]
    public async Task Plan_TaskReadsSeveralTablesWhole_HasAStageOnlyForOneThatItFilters(string filter, int derived)
    {
        var sizes = new TableSizes(
            new Dictionary<string, TableSize>
            {
                ["t"] = new(100_000_000, 10, new Dictionary<string, long>()),
                ["u"] = new(1_000_000, 1, new Dictionary<string, long>()),
                ["w"] = new(1_000_000, 1, new Dictionary<string, long>()),
            },
            FitOneTask: true)
        { BroadcastBytes = 1_500_000 };
        var sql = $"select sum(v) from t union all select sum(v) from w union all select sum(v) from u {filter}";

        var plan = await new QueryPlanner().PlanAsync(sql, [Table("t"), Table("u"), Table("w")], "t", default, _ => Task.FromResult(sizes));

        Assert.Equal(derived, plan.Split!.Derived.Count);
    }

    private static Task<QueryPlan> PlanAsync(string sql) => new QueryPlanner().PlanAsync(sql, [Table("t"), Table("u")], "t", default, reads =>
        Task.FromResult(new TableSizes(reads.ToDictionary(r => r.Table, _ => new TableSize(1_000_000, 100, new Dictionary<string, long>())), FitOneTask: false)));

    private static TableSchema Table(string name) => new(name, [new("k", "INTEGER"), new("v", "INTEGER"), new("a", "VARCHAR"), new("b", "VARCHAR")]);
}
