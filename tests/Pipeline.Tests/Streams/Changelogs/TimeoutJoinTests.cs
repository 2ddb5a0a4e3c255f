using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A join that looks for events without a match before a deadline waits for that deadline, or is rejected.</summary>
[Trait("Tier", "Full")]
public sealed class TimeoutJoinTests : IAsyncLifetime
{
    private const string Source =
        "create source desk (kind text, id int, time timestamp) with (hub = 'events', event_time = 'time', watermark.idle = '1d')";

    private const string Orders = "select id, time from desk where kind = 'order'";
    private const string Fills = "select id, time from desk where kind = 'fill'";
    private const string InTime = "f.id = o.id and f.time between o.time and o.time + interval '10 minutes'";
    private const string OverViews = $"select o.id from orders o left join fills f on {InTime} where f.id is null";

    private const string Direct =
        $"select o.id from desk o left join desk f on {InTime} and f.kind = 'fill' where o.kind = 'order' and f.id is null";

    private static readonly string[] s_cannotWait =
    [
        $"select o.id from desk o anti join desk f on {InTime}",
        $"select id from desk o where not exists (from desk f where {InTime} and f.kind = 'fill')",
        $"select id from orders o where not exists (from fills f where {InTime})",
        $"select id from orders o where (select count(*) from fills f where {InTime}) = 0",
        $"select count(*) as n from desk o left join desk f on {InTime} where f.id is null",
        "select o.id from orders o left join fills f on f.id = o.id and f.time - o.time < interval '10 minutes'",
        "select o.id from orders o left join fills f on f.id = o.id and f.time - interval '10 minutes' <= o.time",
        "select o.id from (select *, time + interval 1 hour as due from orders) o left join fills f "
            + "on f.id = o.id and f.time between o.time and o.due",
    ];

    private readonly StreamCluster _app = new();

    public async ValueTask InitializeAsync()
    {
        await _app.InitializeAsync();
        await _app.RunAsync(Source, $"create materialized view orders as {Orders}", $"create materialized view fills as {Fills}");
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Timeout_ThatCannotWait_IsRejected()
    {
        var statements = s_cannotWait.Select(query => $"create materialized view unfilled as {query}")
            .Append($"create sink late with (alert.name = 'late', alert.when = 'true') as {s_cannotWait[0]}");
        foreach (var statement in statements)
        {
            var reply = await new ClusterSession(_app.Cluster).TryAsync(statement);
            Assert.True(reply is Reply.Failed failed && failed.Message.Contains("Join the two sources"), $"{statement}: {reply}");
        }
    }

    [Theory]
    [InlineData("keyed")]
    [InlineData("firsts")]
    [InlineData("(select id, min(time) as time from desk group by id)")]
    public async Task Timeout_OverChangingRows_IsRejected_AndTheAdvisedCountRuns(string rows)
    {
        await _app.RunAsync(
            "create source keyed (id int primary key, time timestamp) with (hub = 'events', event_time = 'time')",
            "create materialized view firsts as select id, min(time) as time from desk group by id");

        var reply = await new ClusterSession(_app.Cluster).TryAsync(
            $"create materialized view unfilled as select o.id from {rows} o left join fills f on {InTime} where f.id is null");

        Assert.True(reply is Reply.Failed failed && failed.Message.Contains("changing table or an aggregate"), $"{reply}");
        Send("order", 1, minute: 0);
        Assert.Equal("1:0", await _app.RunAsync(
            $"create materialized view n as select o.id, count(*) filter ({InTime}) as n from {rows} o left join fills f "
                + "on f.id = o.id group by o.id",
            "flush", "from n"));
    }

    [Theory]
    [InlineData(Direct)]
    [InlineData(OverViews)]
    [InlineData($"select o.id from ({Orders}) o left join ({Fills}) f on {InTime} where f.id is null")]
    [LongData($"select o.id from desk o left join fills f on {InTime} where o.kind = 'order' and f.id is null")]
    [LongData($"select o.id from fills f right join plain o on {InTime} where f.id is null")]
    public async Task Timeout_HoweverItIsCut_WaitsForItsDeadline(string query)
    {
        await _app.RunAsync(
            $"create view plain as {Orders}", $"create materialized view unfilled as {query}",
            $"create materialized view total as select count(*) as n from ({query})",
            "create sink late from unfilled with (alert.name = 'late', alert.when = 'true')");
        Send("order", 1, minute: 0);
        Send("order", 2, minute: 0);
        Assert.Empty(await _app.RunAsync("flush", "from unfilled"));
        Send("fill", 1, minute: 9);
        Send("fill", 4, minute: 9);
        Assert.Empty(await _app.RunAsync("flush", "from unfilled"));

        Send("fill", 2, minute: 11);
        Send("fill", 3, minute: 11);

        Assert.Equal("2:1", await _app.RunAsync("flush", "from unfilled, total"));
        var alert = Assert.Single(await _app.Cluster.AnyHost().Get<AlertStore>().LatestAsync("unfilled", 10, default));
        Assert.Equal(2, alert.Row.GetProperty("id").GetInt32());
    }

    [Theory]
    [InlineData("select o.id from orders o left join fills f on f.id = o.id and f.time >= o.time where f.id is null", "2")]
    [LongData($"select id from orders o where exists (from fills f where {InTime})", "1")]
    public async Task Join_ThatNeedNotWait_StoresTheViews_AndAdvisesARetention(string query, string rows)
    {
        Send("order", 1, minute: 0);
        Send("order", 2, minute: 0);
        Send("fill", 1, minute: 1);

        Assert.Equal(rows, await _app.RunAsync($"create materialized view joined as {query}", "flush", "from joined"));

        var warnings = (await _app.Cluster.AnyHost().Get<StreamService>().FindAsync("joined", default))!.Warnings!;
        Assert.All(warnings, warning => Assert.EndsWith("give that view a retention.", warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task StoredTimeout_OverViews_StillRuns_WithAnAlarm()
    {
        List<ColumnSchema> columns = [new("id", "BIGINT"), new("time", "TIMESTAMP")];
        await _app.StoreEarlierViewAsync("unfilled", OverViews, new StreamPart(StreamPartKind.View)
        {
            InlinesViews = true,
            Columns = columns[..1],
            ViewInputs = [new("orders", columns, IsAppendOnly: true), new("fills", columns, IsAppendOnly: true)],
        });
        Send("order", 1, minute: 0);
        Assert.Equal("1", await _app.RunAsync("flush", "from unfilled"));

        await _app.RunAsync("create sink late from unfilled with (alert.name = 'late', alert.when = 'true')");
        Send("fill", 1, minute: 1);

        Assert.Empty(await _app.RunAsync("flush", "from unfilled"));
        _app.Cluster.ExpireCaches();
        Assert.Equal(StreamAlarm.OutdatedPlan, Assert.Single((await _app.StateAsync("unfilled")).Alarms).Kind);
    }

    private void Send(string kind, int id, int minute) =>
        _app.Hubs.Append("events", id % 2, $$"""{"kind": "{{kind}}", "id": {{id}}, "time": {{1_767_600_000 + (60 * minute)}}}""");
}
