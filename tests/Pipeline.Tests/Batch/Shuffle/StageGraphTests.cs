using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Batch;
using Pipeline.Jobs;

namespace Pipeline.Tests.Batch.Shuffle;

/// <summary>Jobs over three fact tables and their dimensions, in the shapes of TPC-DS.</summary>
[Trait("Tier", "Full")]
public sealed class StageGraphTests : IDisposable
{
    private const int TaskBytes = 16 << 10;
    private const int Files = 8;

    private static readonly string[] s_facts = ["shop", "web", "mail"];
    private static readonly JsonSerializerOptions s_json = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    private readonly BatchBed _bed = new();
    private readonly Dictionary<string, string> _tables = [];

    public StageGraphTests()
    {
        foreach (var fact in s_facts)
        {
            for (var file = 0; file < Files; file++)
            {
                Add(fact, $"{file}.parquet", $"""
                    SELECT i // 100 AS day, (hash('{fact}', i) % 3000)::BIGINT AS buyer, (hash(i, '{fact}') % 1000000007)::BIGINT AS cents
                    FROM range({file * 1000}, {(file + 1) * 1000}) r(i)
                    """);
            }
        }

        Add("days", "0.parquet", "SELECT range AS day, range // 10 AS week FROM range(80)");
        Add("buyers", "0.parquet", "SELECT range AS buyer, range % 100 AS town FROM range(3200)");
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("""
        with s as (select buyer, sum(cents) as a from shop group by 1), w as (select buyer, sum(cents) as b from web group by 1),
          m as (select buyer, sum(cents) as c from mail group by 1)
        select town, count(*) as n from s join w using (buyer) join m using (buyer) join buyers using (buyer) where a > b + c group by 1
        """)]
    [LongData("""
        with sold as (select 's' as way, buyer, max(cents) as m from shop group by 2
          union all select 'w', buyer, max(cents) from web group by 2)
        select a.buyer from sold a, sold b where a.buyer = b.buyer and a.way = 's' and b.way = 'w' and a.m > 20 * b.m
        """)]
    [LongData("""
        select town, count(*) as n from buyers b where exists (from shop s where s.buyer = b.buyer and cents % 2 = 0)
          and (exists (from web w where w.buyer = b.buyer and cents % 3 = 0)
            or exists (from mail m where m.buyer = b.buyer and cents % 5 = 0))
        group by 1
        """)]
    [InlineData("select buyer from buyers b where town < 50 and not exists (from web w where w.buyer = b.buyer and cents > buyer)")]
    [LongData(
        "select buyer, day, max(cents) as m, grouping(buyer) as g from (from shop union all from mail) group by rollup (buyer, day)")]
    [LongData("select count(distinct buyer) as a, count(distinct cents) as b, max(day) as c from web")]
    [InlineData("select s.cents, w.day from shop s asof join web w on s.buyer = w.buyer and s.cents >= w.cents")]
    [LongData("select cents from web where day < 50 union all select max(cents) from mail")]
    public async Task Run_SeveralLargeTables_NoTaskReadsMoreThanFourTimesTheTaskSize(string query)
    {
        await AssertSameAsync(query);

        var plan = await _bed.Get<JobPlans>().ReadAsync<BatchPlan>(new JobRun("job", "0123456789ab"), default);
        Assert.Empty(plan.FinalInputs.Intersect(s_facts));
        Assert.All(_bed.Reports, task => Assert.InRange(task.Report.BytesRead, 0, 4 * TaskBytes));
    }

    [Theory]
    [InlineData("week = 3", 1)]
    [InlineData("week in (0, 7)", 2)]
    [InlineData("week = 99", 0)]
    public async Task Run_AFilteredDimension_PrunesTheFilesOfADeltaTable(string condition, int files)
    {
        var copy = new { dataset = "sales" };
        await _bed.RunAsync(Spec("from shop", copy), "copy");
        _tables["shop"] = "sales";
        _bed.Reports.Clear();

        await AssertSameAsync($"select count(*) as n, max(cents) as m, max(buyer) as b from shop join days using (day) where {condition}");

        Assert.Equal(files * 1000, _bed.Reports.Where(task => task.Task.Stage > 0).Sum(task => task.Report.RowsRead));
    }

    [Fact]
    public async Task Run_AFilteredDimension_FiltersTheRowsOfAnotherTableBeforeItsShuffle()
    {
        await AssertSameAsync("""
            select count(*) as n from shop s join buyers b using (buyer)
            where town = 7 and cents > (select min(cents) from web w where w.buyer = b.buyer)
            """);

        Assert.InRange(_bed.Reports.Sum(task => task.Report.Rows), 1, Files * 1000 / 10);
    }

    [Theory]
    [InlineData("row_number() over (partition by buyer % 7 order by cents desc) <= 2")]
    [InlineData("rank() over (partition by buyer % 7 order by buyer) between 2 and 4")]
    [InlineData("3 = dense_rank() over (partition by buyer % 7 order by buyer desc)")]
    [InlineData("rank() over (order by buyer) < 9")]
    public async Task Run_TopNPerGroup_ShufflesOnlyEachTasksTop(string condition)
    {
        await AssertSameAsync($"from shop qualify {condition}");

        Assert.InRange(_bed.Reports.Where(task => task.Task.Stage == 0).Sum(task => task.Report.Rows), 1, Files * 1000 / 20);
    }

    [Fact]
    public async Task Run_MediansOfFloats_ShuffleRowsInsteadOfLists()
    {
        await AssertSameAsync("select buyer % 50 as k, median(cents / 4) as m, max(day) as d from shop group by 1");

        Assert.Equal(Files * 1000, _bed.Reports.Where(task => task.Task.Stage == 0).Sum(task => task.Report.Rows));
    }

    [Theory]
    [InlineData("cents between 1000 and 9000000", false)]
    [InlineData("cents >= 1000 and cents < 990000000", true)]
    public async Task Plan_ARangeFilter_IsEstimatedFromMinimumAndMaximum(string condition, bool isShuffled)
    {
        var (_, shape) = await _bed.PlanAsync(Spec($"select count(*) from shop join (from web where {condition}) using (buyer)"));

        Assert.Equal(isShuffled, shape.Stages.Any(stage => stage.Deals));
    }

    [Fact]
    public async Task Plan_ARepeatedSubqueryAndTwoOthers_AreThreeIndependentScans()
    {
        const string Query = """
            select (select avg(cents) from shop) - (select sum(cents) from web) as a,
              (select count(cents) from mail where cents < (select avg(cents) from shop)) as b
            """;

        var (_, shape) = await _bed.PlanAsync(Spec(Query));

        var scans = shape.Stages.Where(stage => stage.Name.StartsWith("scan", StringComparison.Ordinal));
        Assert.Equal([0, 0, 1], scans.Select(stage => stage.DependsOn!.Count).Order());
    }

    [Theory]
    [InlineData("select max(id) over (order by id rows 2 preceding) as r, h from wide where h > 0", "a window function needs all rows")]
    [InlineData("select id, h from wide using sample 90% (bernoulli, 1)", "the query is not split")]
    public async Task Plan_OneTaskGetsMoreThanItsMemory_Warns(string query, string reason)
    {
        Add("wide", "0.parquet", "SELECT hash(range, 1) AS id, hash(range) AS h FROM range(1500000)");
        var text = JsonSerializer.Serialize(new
        {
            kind = "batch",
            name = "n",
            tables = new { wide = "wide" },
            query,
            options = new { taskSize = "4MB", memoryPerTask = "16MB" },
        });

        var plan = await _bed.Get<BatchPlanner>().CheckAsync(JobSpec.Parse(Encoding.UTF8.GetBytes(text), null), default);

        Assert.Contains(plan.Notes, note =>
            note.StartsWith("Warning", StringComparison.Ordinal) && note.Contains(reason, StringComparison.Ordinal));
    }

    private void Add(string table, string file, string sql)
    {
        _bed.Add($"{table}/{file}", sql);
        _bed.Duck.Run($"CREATE OR REPLACE VIEW {table} AS FROM '{_bed.Folder["datasets", table]}/*.parquet'");
        _tables[table] = table;
    }

    private string Spec(string query, object? output = null) => JsonSerializer.Serialize(
        new { kind = "batch", name = "n", tables = _tables, query, output, options = new { taskSize = TaskBytes } }, s_json);

    private async Task AssertSameAsync(string query)
    {
        var (_, outcome) = await _bed.RunAsync(Spec(query));
        var files = string.Join(", ", outcome.Files.Select(file => $"'{_bed.Folder[outcome.Container!, file]}'"));
        var expected = _bed.Duck.Rows($"SELECT r::VARCHAR FROM ({query}) r ORDER BY ALL").Select(row => row[0]).ToList();
        Assert.NotEmpty(expected);
        Assert.Equal(expected,
            _bed.Duck.Rows($"SELECT r::VARCHAR FROM (FROM read_parquet([{files}])) r ORDER BY ALL").Select(row => row[0]));
    }
}
