using System.Net;
using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>After every FLUSH, a view equals its query over the stored tables below it, and a subscriber's copy equals its view.</summary>
[Trait("Tier", "Full")]
public sealed class ChangelogTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Source = "create source ticks (k text, n int, t timestamp) with (hub = 'events', event_time = 't')";
    private const string Held = "create materialized view held with (key = 'k') as select k, sum(n) as n from ticks group by k";

    private static readonly (string Name, string Query)[] s_upper =
    [
        ("steps", "select k, window_start, n, lag(n) over (partition by k order by window_start) as before from bars"),
        ("takings", "select k, sum(amount) as amount, max(amount) as most from paid group by k"),
        ("worth", "select k, n * most as worth from held left join takings using (k)"),
        ("large", "select k, amount from paid where amount > 4"),
        ("volume", "select count(*) as bars, sum(n) as n from bars"),
        ("leader", "select k, worth from worth order by worth desc, k limit 2"),
        ("ranks", "select k, amount, count(*) over (partition by k) as n from large"),
    ];

    private readonly StreamCluster _app = new();

    private enum Mishap
    {
        Kill,
        Expire,
        Erase,
        Replace,
        Compact,
    }

    private TestCluster Cluster => _app.Cluster;

    public async ValueTask InitializeAsync() => await _app.InitializeAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Views_WithOpenWindowsLateEventsAndMishaps_EqualTheirQueries()
    {
        var (random, upper) = (new Random(TestTier.Seed(1)), s_upper[..TestTier.Count(3, s_upper.Length)]);
        await _app.RunAsync(
            Source, Held, Paid(1), "create materialized view bars with (late.allowed = '1m', partition_by = 'day') as "
                + "select k, window_start, sum(n) as n from ticks group by k, tumble(t, '1 minute')");
        Send(random, minute: 2);
        foreach (var (name, query) in upper) await _app.RunAsync($"create materialized view {name} as {query}");
        var subscriber = new Subscriber(Cluster, "held");

        for (var step = 0; step < TestTier.Count(3, 15); step++)
        {
            var mishap = (Mishap)(step % Enum.GetValues<Mishap>().Length);
            output.WriteLine($"{step}: {mishap}");
            Send(random, minute: 3 + step);
            await CauseAsync(mishap, random);
            await _app.RunAsync("flush");

            foreach (var (name, query) in upper)
                Assert.Equal((name, await _app.RunAsync(query)), (name, await _app.RunAsync($"from {name}")));
            Assert.Equal(await _app.RunAsync("from held"), await subscriber.CatchUpAsync());
        }

        Assert.NotEmpty(await _app.RunAsync("from steps"));
        Assert.True(subscriber.Resets > 1);
        Assert.True((await _app.StateAsync("worth")).Generation > 1);
    }

    [Fact]
    public async Task Alert_ThatFiresOnce_BeginsAndEnds_BeforeTheTableCommits_AndOnlyGranteesSubscribe()
    {
        await _app.RunAsync(Source, Held, "create sink big from held with (alert.name = 'big', alert.when = 'n > 5', alert.once = true)");
        foreach (var n in (int[])[6, 1, -4, 9])
        {
            _app.Hubs.Append("events", 0, $$"""{"k": "a", "n": {{n}}, "t": "2026-01-05T08:00:00Z"}""");
            Cluster.Storage.TakeRequests();
            await _app.RunAsync("flush");
        }

        var written = Cluster.Storage.TakeRequests().Where(request => request.IsChange).Select(request => request.FullPath.Split('/')[0]);
        Assert.Equal([AlertStore.Container, "datasets"], written.Intersect(["datasets", AlertStore.Container]));
        var alerts = await Cluster.AnyHost().Get<AlertStore>().LatestAsync("held", 10, default);
        Assert.Equal(["firing 12", "resolved 3", "firing 6"], alerts.Select(alert => $"{alert.Status} {alert.Row.GetProperty("n")}"));

        var analyst = await Cluster.AddUserAsync("analyst", "analyst");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(""));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync("1.5.2.0.0"));
        await _app.RunAsync("revoke all on held from public");
        Cluster.ExpireCaches();
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(""));

        async Task<HttpStatusCode> StatusAsync(string cursor) =>
            (await Cluster.AnyHost().SendAsync(HttpMethod.Get, $"datasets/held/changes?cursor={cursor}", key: analyst)).Status;
    }

    [Fact]
    public async Task Subscriber_WhoseGrantIsRevoked_GetsNoPublishedChange()
    {
        await _app.RunAsync(Source, Held, "flush");
        var analyst = await Cluster.AddUserAsync("analyst", "analyst");
        foreach (var host in Cluster.Hosts) await host.Get<ViewFollowers>().SubscribeAsync("held", default);
        var first = await Cluster.AnyHost().SendAsync(HttpMethod.Get, "datasets/held/changes?wait=0", key: analyst);
        var next = $"datasets/held/changes?wait=0&cursor={JsonElement.Parse(first.Body).GetProperty("cursor")}";
        _app.Hubs.Append("events", 0, """{"k": "secret", "n": 1, "t": 1767600000}""");
        await _app.RunAsync("flush");
        Assert.Contains("secret", (await Cluster.AnyHost().SendAsync(HttpMethod.Get, next, key: analyst)).Body, StringComparison.Ordinal);

        await _app.RunAsync("revoke all on held from public");
        Cluster.ExpireCaches();

        Assert.Equal(HttpStatusCode.Forbidden, (await Cluster.AnyHost().SendAsync(HttpMethod.Get, next, key: analyst)).Status);
    }

    [Fact]
    public async Task Refresh_OfAViewOverAClosedSource_NeedsOnlyPrivilegesOnTheView()
    {
        var user = new ClusterSession(Cluster, await Cluster.AddUserAsync("trader", "submitter"));
        await _app.RunAsync(Source, Held, "revoke all on ticks from public", "grant select, modify on held to trader");
        Cluster.ExpireCaches();
        _app.Hubs.Append("events", 0, """{"k": "a", "n": 3, "t": "2026-01-05T08:00:00Z"}""");

        Assert.Equal("a:3", await user.RunAsync("refresh materialized view held", "from held"));
    }

    [Fact]
    public async Task Values_OfAnyType_ReachTheUpperViewUnchanged_AndItCanBeReplaced()
    {
        _app.Hubs.Append("events", 0, """{"k": "a, \"b\"", "n": 3, "t": "2026-01-05T08:00:00.000001Z"}""");
        await _app.RunAsync(Source, """
            create materialized view typed as select k, n::int as "Small n", 0.1::double * n as d, 'nan'::double as nan, t as window_end,
                12345678901234567890.123456789 as exact, t::date as day, t::timestamptz as zoned, [k, null, 'NULL'] as list,
                {k: k, t: t} as record, encode(k) || '\x00'::blob as bytes, null::text as nothing, n > 1 as flag, (n / 7)::float as f
            from ticks
            """, "create materialized view copy as from typed");

        Assert.Equal(await _app.RunAsync("from typed"), await _app.RunAsync("from copy"));
        Assert.Equal("1:7", await _app.RunAsync(
            "create or replace materialized view copy as select *, 7 as more from typed", "select count(*), max(more) from copy"));
    }

    [Fact]
    public async Task Join_OfTwoViewsOf500Rows_KeepsItsStateAtTenTimesTheEvents()
    {
        await _app.RunAsync(
            Source, Held, "create materialized view high as select k, max(n) as price from ticks group by k",
            "create materialized view worth as select k, n * price as worth from held join high using (k)");
        for (var round = 1; round <= 10; round++)
        {
            for (var i = 0; i < 2_000; i++)
                _app.Hubs.Append("events", i % 2, $$"""{"k": "{{i % 500}}", "n": {{round}}, "t": 1767600000}""");
            await _app.RunAsync("flush");
            Assert.Equal(1_000, (await _app.StateAsync("worth")).Keys);
        }

        Assert.Equal("500:2200:2200", await _app.RunAsync("select count(*), min(worth), max(worth) from worth"));
        Assert.Equal(1_000, await CountCompactedStatesAsync("worth"));
    }

    [Theory]
    [InlineData("select k, n from held")]
    [InlineData("select k, max(held.n) + count(*) as n from ticks join held using (k) group by k")]
    [InlineData("select k, sum(amount) as n from paid group by k")]
    public async Task Erasure_BelowAKeyedView_ReachesItAndItsState_AndRepeatsNoAlert(string query)
    {
        Send(new Random(1), minute: 1);
        await _app.RunAsync(
            Source, Held, Paid(1), $"create materialized view upper with (key = 'k') as {query}",
            "create sink seen from upper with (alert.name = 'seen', alert.when = 'true')", "flush");
        var (others, alerts) = (await _app.RunAsync("from upper where k <> 'key1'"), await CountAlertsAsync());
        Assert.NotEqual(others, await _app.RunAsync("from upper"));

        await CauseAsync(Mishap.Erase, new Random(1));

        Assert.Equal(others, await _app.RunAsync("flush", "from upper"));
        Assert.Equal(alerts - 1, await CountAlertsAsync());
        var subject = new DataSubject([new SubjectKey("k", "key1")]);
        Assert.Equal(0, await Cluster.AnyHost().Get<StateSubjects>().FindAsync("upper", subject, null, default));

        async Task<int> CountAlertsAsync() => (await Cluster.AnyHost().Get<AlertStore>().LatestAsync("upper", 100, default)).Count;
    }

    [Fact]
    public async Task Erasure_WhoseFilesAreNotYetDeleted_ResetsASubscriber_InsteadOfRetractingTheRows()
    {
        Send(new Random(1), minute: 1);
        await _app.RunAsync(Source, Paid(1), "flush");
        var subscriber = new Subscriber(Cluster, "paid");
        Assert.Contains("key1", await subscriber.CatchUpAsync(), StringComparison.Ordinal);
        var version = (await Cluster.AnyHost().Get<ViewTables>().GetAsync("paid", default)).Version;
        var isCommitted = false;
        using var held = Cluster.Storage.Hold(sent =>
        {
            if (!sent.IsChange || !sent.FullPath.StartsWith("datasets/paid/", StringComparison.Ordinal)) return false;
            if (isCommitted) return true;
            isCommitted = sent.FullPath == $"datasets/paid/_delta_log/{version + 1:D20}.json";
            return false;
        });

        var erasing = CauseAsync(Mishap.Erase, new Random(1));
        Assert.NotSame(erasing, await Task.WhenAny(held.Sent, erasing));
        Cluster.ExpireCaches();
        var rows = await subscriber.CatchUpAsync();
        held.Release();
        await erasing;

        Assert.DoesNotContain("key1", rows, StringComparison.Ordinal);
        Assert.Equal(2, subscriber.Resets);
    }

    [Fact]
    public async Task Readers_ThatAreMoreCommitsBehindThanOneReadTakes_GetAllRows()
    {
        Send(new Random(1), minute: 1);
        await _app.RunAsync(Source, Paid(1), "create materialized view copy as from paid", "flush");
        var subscriber = new Subscriber(Cluster, "paid");
        await subscriber.CatchUpAsync();
        var tables = Cluster.AnyHost().Get<TableCommitter>();
        for (var commit = 0; commit < ViewTables.MaxCommits; commit++)
            await tables.CommitAsync("paid", _ => new TableChange("OPTIMIZE") { DataChange = false }, default);

        Send(new Random(2), minute: 2);
        var rows = await _app.RunAsync("flush", "from paid");

        Assert.Equal(rows, await _app.RunAsync("from copy"));
        Assert.Equal(rows, await subscriber.CatchUpAsync());
        Assert.Equal((1, 1), (subscriber.Resets, (await _app.StateAsync("copy")).Generation));
    }

    [Fact]
    public async Task Column_OfASource_WidensWithItsViews_UnlessAChangelogHasIt()
    {
        var wider = Source.Replace("create", "create or replace").Replace("n int", "n double");
        _app.Hubs.Append("events", 0, """{"k": "a", "n": 10, "t": 1767600000}""");
        await _app.RunAsync(
            Source, Held, Paid(1), "create materialized view total as select sum(n) as n from ticks",
            "create materialized view top as select max(n) from held",
            "create materialized view keys as select count(k) from held", "flush");
        Assert.Contains("'top' has its column n", $"{await new ClusterSession(Cluster).TryAsync(wider)}");

        await _app.RunAsync("drop materialized view top", wider);
        _app.Hubs.Append("events", 1, """{"k": "a", "n": 9.5, "t": 1767600001}""");

        Assert.Equal("a:19.5:19.5:19.5:1", await _app.RunAsync("flush", "from held, total, (select sum(amount) from paid), keys"));
    }

    [Fact]
    public async Task Alert_OnKeyedTotals_IsAtMostTenRequestsBehindItsEvent()
    {
        await _app.RunAsync(Source, Held, "create sink big from held with (alert.name = 'big', alert.when = 'n > 5')", "flush");
        var (sender, receiver) = (Cluster.Hosts[0].Get<StreamRuntime>(), Cluster.Hosts[1].Get<StreamRuntime>());
        var sequences = new List<int>();
        for (var i = 0; i < 5; i++)
        {
            // Longer than definitions and policies are cached. The scheduler's loop would have listed the definitions meanwhile.
            Cluster.Clock.Advance(TimeSpan.FromSeconds(3));
            foreach (var host in Cluster.Hosts) await host.Get<StreamCatalog>().StreamsAsync(default);
            Cluster.Storage.Latency = TimeSpan.FromMilliseconds(20);
            Cluster.Storage.TakeRequests();
            _app.Hubs.Append("events", 0, """{"k": "a", "n": 6, "t": 1767600000}""");
            await sender.ProcessAsync("events", 0, [_app.Hubs.Log("events", 0)[^1]], default);
            await Task.WhenAll(Enumerable.Range(0, 2).Select(partition =>
                receiver.ShuffleAsync(partition, [_app.Hubs.Log(FakeHubs.Shuffle, partition)[^1]], default)));

            var requests = Cluster.Storage.TakeRequests();
            var alert =
                requests.Single(request => request.IsChange && request.FullPath.StartsWith(AlertStore.Container, StringComparison.Ordinal));
            requests.RemoveAll(request => request.Span.End > alert.Span.End);
            output.WriteLine(string.Join('\n', requests));
            sequences.Add(StorageRequest.InSequence(requests));
        }

        // Cold caches and stalls can only lengthen a sequence.
        Assert.InRange(sequences.Min(), 1, 10);
    }

    private static string Paid(int rate) => $"create or replace materialized view paid as select k, n * {rate} as amount from ticks";

    private void Send(Random random, int minute)
    {
        for (var i = 0; i < 12; i++)
        {
            var time = 1_767_600_000 + (60 * minute) - random.Next(i % 3 == 0 ? 200 : 30);
            _app.Hubs.Append("events", i % 2, $$"""{"k": "key{{random.Next(5)}}", "n": {{random.Next(10)}}, "t": {{time}}}""");
        }
    }

    private async Task CauseAsync(Mishap mishap, Random random)
    {
        var session = new ClusterSession(Cluster);
        switch (mishap)
        {
            case Mishap.Kill:
                await _app.KillInFlushAsync(random.Next(2) == 0 ? "stream-state/takings/" : "datasets/takings/_delta_log/");
                break;
            case Mishap.Expire:
                await _app.RunAsync("refresh materialized view held");
                await Cluster.PassDaysAsync(1);
                break;
            case Mishap.Replace:
                await _app.RunAsync(Paid(random.Next(2, 9)));
                if (random.Next(2) == 0) await session.SendAsync(HttpMethod.Post, "streams/paid/rewind", """{ "to": "earliest" }""");
                break;
            case Mishap.Compact:
                await _app.RunAsync("refresh materialized view paid", "refresh materialized view bars", "optimize paid", "optimize bars");
                break;
            default:
                Assert.IsType<Reply.Done>(await session.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["k=key1"] }"""));
                break;
        }
    }

    // The rows that a stream has of its sources after a restart or a compaction.
    private async Task<long> CountCompactedStatesAsync(string name)
    {
        var host = _app.Cluster.AnyHost();
        var (states, stream) = (host.Get<StateStore>(), (await host.Get<StreamService>().FindActiveAsync(name, default))!);
        using var folder = TaskFolder.Create();
        var (options, rows) = (new StreamTaskOptions { Folder = folder.Path }, 0L);
        foreach (var place in await states.PlacesAsync(name, stream.Definition.Generation, default))
        {
            var (state, _) = await states.LoadAsync(place, default);
            if (!state.RowFiles().Any()) continue;
            var snapshot = await host.Get<StateCompactor>().SnapshotAsync(place, state, stream.Query, options, default);
            var file = await states.CopyAsync(snapshot!, folder, default);
            using var session = DuckDbSession.Open(new DuckDbSessionOptions());
            rows += session.Read(
                $"SELECT count({WindowSql.Batch}) FROM read_parquet({SqlText.File(file)})", row => row.Read() ? row.GetInt64(0) : 0);
        }

        return rows;
    }
}
