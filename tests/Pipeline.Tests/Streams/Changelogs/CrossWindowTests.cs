using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>An OVER that is ordered by the window's time runs across windows, and any other within each, in batch and in streams.</summary>
[Trait("Tier", "Full")]
public sealed class CrossWindowTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Source =
        "create source ticks (k text, n int, t timestamp) with (hub = 'events', event_time = 't', watermark.idle = '1d')";

    private const string Moves = "select k, window_start, lag(sum(n)) over (partition by k order by window_start) as before "
        + "from ticks group by k, tumble(t, '1 minute')";

    private const long Start = 1_767_600_000;

    private readonly StreamCluster _app = new();

    public static TheoryData<int> Seeds => TestTier.Seeds(6, gate: 1);

    public async ValueTask InitializeAsync() => await _app.InitializeAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task BatchQuery_EqualsDuckDb(int seed)
    {
        var random = new Random(TestTier.Seed(seed));
        using var duck = new DuckDb();
        var table = TableOf(Events(random));
        duck.Run(table);
        await _app.RunAsync(table);

        for (var turn = 0; turn < 60; turn++)
        {
            var query = CrossWindowQuery.Make(turn % 36, isBounded: turn < 36, random);
            output.WriteLine(query.Sql);
            // The SQL endpoint translates windows in FROM like this.
            Assert.Equal(Expected(duck, query), await _app.RunAsync(Show(WindowTables.Translate(query.Sql))));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task LiveView_EqualsDuckDb_AndIsCutIfItsStateCanBeBounded(int seed)
    {
        var random = new Random(TestTier.Seed(seed));
        using var duck = new DuckDb();
        var events = Events(random);
        duck.Run(TableOf(events));
        var queries = Enumerable.Range(seed, 11).Select((turn, i) => CrossWindowQuery.Make(turn, isBounded: i < 6, random)).ToList();
        await _app.RunAsync([Source, .. queries.Select((query, i) => $"create materialized view v{i} as {query.Sql}")]);

        // The last events close all windows, and the queries filter them out.
        foreach (var batch in events.Chunk(events.Count / 2).Append([("a", -1, 5_000), ("a", -1, 5_001)]))
        {
            foreach (var (i, (k, n, second)) in batch.Index()) Send(i % 2, k, n, second);
            await _app.RunAsync("flush");
        }

        foreach (var (i, query) in queries.Index())
        {
            output.WriteLine(query.Sql);
            Assert.Equal(Expected(duck, query), await _app.RunAsync(Show($"from v{i}")));
            var stream = (await _app.Cluster.AnyHost().Get<StreamService>().FindActiveAsync($"v{i}", default))!;
            Assert.Equal(query.IsBounded, stream.Spec.Rules.HasViewWatermark);
            Assert.Equal(query.IsBounded, stream.Query.Plan.Warnings.Count == 0);
            Assert.Empty((await _app.StateAsync($"v{i}")).Alarms);
        }
    }

    [Fact]
    public async Task LiveView_WithOtherSpellings_EqualsItsBatchQuery_AndCanBeReplaced()
    {
        const string Query = """
            with known as (select upper(k) as k, n, t from ticks where n >= 0)
            select lag(sum(n)) over (partition by lower(known.k) order by window_end), lower(known.k) as key, window_end as value1,
                case when count(*) > lag(count(*)) over (partition by lower(known.k) order by window_end) then {n: sum(n)}::text end as up
            from known group by 2, tumble(t, '1 minute')
            """;
        var events = Events(new Random(1));
        foreach (var (i, (k, n, second)) in events.Append(("a", -1, 5_000)).Append(("a", -1, 5_001)).Index()) Send(i % 2, k, n, second);
        var view = $"create or replace materialized view moves as {Query}";
        await _app.RunAsync(TableOf(events).Replace("ticks", "sent"), Source, view, "flush", view, "flush");

        Assert.Equal(await _app.RunAsync(Query.Replace("ticks", "sent")), await _app.RunAsync("from moves"));
        Assert.NotEmpty(await _app.RunAsync("from moves_step1"));
        Assert.Contains(Query, await _app.RunAsync("show create view moves"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task LiveView_WhoseStreamIsFlushed_HasTheOpenWindowsOfItsStep()
    {
        await _app.RunAsync(Source, $"create materialized view moves as {Moves}");
        foreach (var second in (int[])[10, 70, 130]) Send(0, "a", 1, second);

        Assert.True(await _app.Cluster.AnyHost().Get<StreamStatements>().EmitOpenWindowsAsync("moves", default));

        Assert.Equal("3:2", await _app.RunAsync("select count(*), count(before) from moves"));
    }

    [Fact]
    public async Task LiveView_WithALimitForEachWindow_IsRejectedWithTheFormThatWorks()
    {
        await _app.RunAsync(Source);
        foreach (var query in (string[])[$"{Moves} order by sum(n) limit 1", Moves.Replace("select k,", "select unnest([1, 2]), k,")])
        {
            var reply = await new ClusterSession(_app.Cluster).TryAsync($"create materialized view moves as {query}");
            Assert.Contains("apply OVER in a SELECT around it", Assert.IsType<Reply.Failed>(reply).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task LiveView_OfClosedWindows_CannotGainACallAcrossThem()
    {
        await _app.RunAsync(Source, "create materialized view moves as select k, window_start from ticks group by k, tumble(t, '1m')");

        var reply = await new ClusterSession(_app.Cluster).TryAsync($"create or replace materialized view moves as {Moves}");

        Assert.Contains("Drop it, and create it again", Assert.IsType<Reply.Failed>(reply).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task StoredView_StillSeesOneWindow_WithAnAlarm_UntilItIsCreatedAgain()
    {
        var view = $"create or replace materialized view moves as {Moves}";
        await _app.RunAsync(Source);
        await _app.StoreEarlierViewAsync("moves", Moves, new StreamPart(StreamPartKind.View)
        {
            InlinesViews = true,
            Columns = [new("k", "VARCHAR"), new("window_start", "TIMESTAMP"), new("before", "HUGEINT")],
        });
        foreach (var second in (int[])[10, 70, 130, 190]) Send(0, "a", 1, second);
        Send(1, "a", 1, 190);

        // Neither a script that runs again nor a further sink changes the plan.
        await _app.RunAsync("flush", view, "create sink seen from moves with (alert.name = 'seen', alert.when = 'true')", "flush");

        Assert.Equal("3:0", await _app.RunAsync("select count(*), count(before) from moves"));
        _app.Cluster.ExpireCaches();
        Assert.Equal(StreamAlarm.OutdatedPlan, Assert.Single((await _app.StateAsync("moves")).Alarms).Kind);
        await _app.RunAsync("drop materialized view moves cascade", view, "flush");
        Assert.Equal("3:2", await _app.RunAsync("select count(*), count(before) from moves"));
    }

    // Times differ, and leave some windows of a key empty.
    private static List<(string K, int N, int Second)> Events(Random random) =>
        [.. Enumerable.Range(0, 60).Select(i => ($"{"aabbc"[random.Next(5)]}", random.Next(10), (i * 9) + random.Next(9)))];

    private static string TableOf(List<(string K, int N, int Second)> events) =>
        $"create table ticks as select k, n::bigint as n, make_timestamp(({Start} + s)::bigint * 1000000) as t "
        + $"from (values {string.Join(", ", events.Select(one => $"('{one.K}', {one.N}, {one.Second})"))}) v(k, n, s)";

    private static string Show(string query) => $"select concat_ws('/', k, epoch(w)::bigint, coalesce(a::text, 'null'), b) from ({query})";

    private static string Expected(DuckDb duck, CrossWindowQuery query) =>
        string.Join(' ', duck.Rows(Show(query.Plain)).Select(row => (string)row[0]!).Order(StringComparer.Ordinal));

    private void Send(int partition, string k, int n, int second) =>
        _app.Hubs.Append("events", partition, JsonSerializer.Serialize(new { k, n, t = Start + second }));
}
