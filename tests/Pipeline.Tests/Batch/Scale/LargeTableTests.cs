using System.Text.Json;
using Pipeline.Batch;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>Over a store that must be fetched from, a query reads what its answer needs, and no task gets the whole table.</summary>
[Trait("Tier", "Full")]
public sealed class LargeTableTests(LargeTableApp app) : IClassFixture<LargeTableApp>
{
    [Theory]
    [InlineData("select * from t where 1 = 0", 0)]
    [InlineData("select count(*), max(note) from (select * from t order by n limit 0)", 0)]
    [InlineData("select column_name, column_type from (describe t)", 0)]
    [InlineData("select * from t limit 10", 1)]
    [InlineData("select (select o.k from (select n + 1 from t) order by 1 limit 1) from (select 5 as k) o", LargeTableApp.Files)]
    [InlineData("select count(*), max(note) from (select * from t limit 10 offset 9995)", 2)]
    [InlineData("select * from t order by at_time desc limit 10", 1)]
    [InlineData("select id, p from t order by p desc, id limit 3", 1)]
    [InlineData("select id from t order by id limit 5 offset 10000", 2)]
    [InlineData("select min(at_time), max(at_time) from t", 2)]
    [InlineData("select max(x), min(x) from t", LargeTableApp.Files)]
    public async Task Query_ThatNeedsFewRows_ReadsOnlyTheirFiles(string sql, int files)
    {
        var expected = await app.ExpectAsync(sql);

        var direct = await app.QueryAsync(sql);
        var job = await app.RunJobAsync(sql);

        RowSets.AssertSame(expected, direct.Rows, inOrder: true);
        RowSets.AssertSame(expected, job.Rows, inOrder: true);
        Assert.InRange(direct.Files, 0, files);
        Assert.InRange(job.Files, 0, files);
    }

    [Theory]
    [InlineData("select p, count(*), count(x), min(id), max(n) from t where p % 2 = 1 group by p order by 2, 1 desc")]
    [InlineData("select count(*) as c, count(distinct p), max(p), max(id) + 1 from t having c > 5")]
    [InlineData("select count(*), min(n) from t where p = 99")]
    [InlineData("select p // 10 as tens, count(*) from t group by rollup (tens) order by 1")]
    public async Task Query_OfCountsAndExactBounds_IsAnsweredFromTheLog(string sql)
    {
        var (rows, files) = await app.QueryAsync(sql);

        RowSets.AssertSame(await app.ExpectAsync(sql), rows, inOrder: true);
        Assert.Equal(0, files);
    }

    [Theory]
    [InlineData("from late limit 50", 50, 1)]
    [InlineData("from late limit 250", 250, 7)]
    [InlineData("select a.id from late a join (select 7 as seven) on seven < a.id limit 120 offset 20", 120, 7)]
    [InlineData("select id from t where note like '0000%' limit 1000", 3, LargeTableApp.Files)]
    public async Task Limit_UnderAFilter_WidensUntilItHasEnough(string sql, int minRows, int maxFiles)
    {
        var all = (await app.ExpectAsync(sql[..sql.IndexOf(" limit ", StringComparison.Ordinal)])).Rows.ToHashSet();
        var count = (await app.ExpectAsync(sql)).Rows.Count;
        Assert.True(count >= minRows);

        var (direct, job) = (await app.QueryAsync(sql), await app.RunJobAsync(sql));

        foreach (var (rows, files) in new[] { direct, (job.Rows, job.Files) })
        {
            Assert.Equal(count, rows.Rows.Distinct().Count(all.Contains));
            Assert.InRange(files, 1, maxFiles);
        }

        Assert.Equal(job.Job.Progress!.TasksTotal, job.Job.Progress.TasksDone);
    }

    [Theory]
    [InlineData("select sum(r), max(r), sum(c) from (select rank() over (order by note) r, sum(id) over (order by note) c from t)")]
    [InlineData("select count(*) from (select note < lag(note) over (order by at_time) as down, x / sum(x) over () s from t) where down")]
    [InlineData("select median(x), quantile_cont(x, 0.99), approx_count_distinct(note) from t")]
    [InlineData("select * exclude (std, q25, q50, q75) replace (left(avg, 12) as avg)"
        + " from (summarize select id, x, at_time, p > 3 from t)")]
    [InlineData("from (select p % 3 as g, n % 2 as odd, x from t) pivot (max(x), count(*) for odd in (0, 1, 2)) order by g")]
    [InlineData("select count(*), count(distinct id) from t using sample 5")]
    [InlineData("select count(distinct u), max(note) from (select uuid() as u, note from t)")]
    [InlineData("select count(note) between 39000 and 41000 from t tablesample 10% (bernoulli)")]
    [InlineData("select count(*), sum(c) from (select floor(random() * 3) g, count(note) c, avg(random()) a from t group by g)"
        + " where a < 0.6")]
    [InlineData("with r as (select id, random() as v from t) select count(*) from r a join r b using (id) where a.v = b.v")]
    [InlineData("select count(*) from (select id, random() v from t) a join (select id, random() v from t) b using (id) where a.v = b.v")]
    [InlineData("select abs(approx_quantile(id, 0.5) / 200000 - 1) < 0.05, reservoir_quantile(x % 100, 0.9) between 87 and 93 from t")]
    public async Task Job_OverAllRows_GivesNoTaskAllOfThem(string sql)
    {
        var (rows, _, job) = await app.RunJobAsync(sql, "256KB");

        RowSets.AssertSame(await app.ExpectAsync(sql), rows, inOrder: true);
        var stages = job.Tasks!.Stages;
        Assert.True(stages.Count > 1);
        Assert.All(stages.Where(stage => stage.TasksTotal == 1), stage => Assert.True(
            stage.Figures!.RowsRead < LargeTableApp.Rows / 2, JsonSerializer.Serialize(stage)));
    }

    [Theory]
    [InlineData("select count(*), sum(c), max(first) from (select n, count(*) c, first(id) as first from t where p < 9 group by n)")]
    [InlineData("select count(*), sum(a.id - b.id) from t a join t b on a.id = b.n and a.p = b.p % 10 where a.note <> b.note")]
    [InlineData("select count(*), max(a.note) from t a full join t b on case when a.id % 2 = 0 then 5 else a.id end = b.id")]
    public async Task Shuffle_InTwoLevels_GivesDuckDbsRows(string sql)
    {
        var planner = app.App.Get<BatchPlanner>();
        planner.MaxDirectPartitions = 2;
        try
        {
            var (rows, _, job) = await app.RunJobAsync(sql, sql.Contains("join", StringComparison.Ordinal) ? "1MB" : "64KB");

            RowSets.AssertSame(await app.ExpectAsync(sql), rows, inOrder: true);
            Assert.Contains(
                job.Tasks!.Stages, stage => stage.Name.EndsWith("repartition", StringComparison.Ordinal) && stage.TasksDone > 1);
        }
        finally
        {
            planner.MaxDirectPartitions = RelayLayout.MaxDirectPartitions;
        }
    }
}
