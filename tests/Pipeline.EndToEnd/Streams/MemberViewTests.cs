using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Streams;

/// <summary>The stream samples follow their events on real members, of which one is killed. Nothing is flushed.</summary>
[Trait("Tier", "Long")]
public sealed class MemberViewTests
{
    private const string Changes = "select segment, window_start, "
        + "speed - lag(speed) over (partition by segment order by window_start) as change from speeds";

    private static readonly string[] s_triggers = ["StreamHub1", "StreamHub2", "StreamHub3", "StreamHub4", "StreamShuffle"];

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task Traffic_WithAKillWhileEventsFlow_EqualsItsBatchQueries(bool scalesOut, bool isOnDemand)
    {
        await using var cluster = await StartAsync(scalesOut, isOnDemand);
        var script = Sample("traffic/traffic.sql").Replace("hub = 'readings'", "hub = 'events'", StringComparison.Ordinal);
        var events = Sample("traffic/readings.sql");
        await cluster.ValuesAsync(0, $"{script} create materialized view changes as {Changes}; create table sent as {events}; select 1");

        await SendWithAKillAsync(cluster, key: "sensor", startedView: "speeds");

        const string Minutes = "select segment, date_trunc('minute', time) as start, avg(speed), count(*) from sent group by all";
        await ExpectAsync(cluster, "from speeds", Minutes);
        await ExpectAsync(cluster, "from changes", Changes);
        await ExpectAsync(cluster, "from visits", "select zone, count(*) from entries group by zone");
        await ExpectAsync(cluster, "from silent where minute(last_seen) < 50", "select 3, max(time) from sent where sensor = 3");
    }

    [Fact]
    public async Task Desk_WithAKillWhileEventsFlow_EqualsItsBatchQueries()
    {
        await using var cluster = await StartAsync(scalesOut: true);
        var script = Sample("trading/desk.sql").Replace("hub = 'desk'", "hub = 'events'", StringComparison.Ordinal);
        await cluster.ValuesAsync(0, $"{script} create table sent as {Sample("trading/desk-events.sql")}; select 1");

        await SendWithAKillAsync(cluster, key: "symbol", startedView: "exposure");

        await ExpectAsync(cluster, "from exposure", """
            select symbol, sum(size) filter (kind = 'fill') * arg_max(price, time) filter (kind = 'tick') from sent group by symbol
            """);
        await ExpectAsync(cluster, "select id from unfilled", "select id from sent group by id having count(*) filter (kind = 'fill') = 0");
        await ExpectAsync(cluster, "select symbol, start_time, end_time, start_price, bottom, end_price from rebounds", """
            with moves as (from sent where kind = 'tick'
                qualify price is distinct from lag(price) over (partition by symbol order by time)),
            turns as (from moves window w as (partition by symbol order by time)
                qualify lag(price) over w is null or (price - lag(price) over w) * (lead(price) over w - price) < 0)
            select symbol, lag(time) over w, lead(time) over w, lag(price) over w, price, lead(price) over w
            from turns window w as (partition by symbol order by time) qualify price < lag(price) over w and price < lead(price) over w
            """);
    }

    private static async Task<EqualMembers> StartAsync(bool scalesOut, bool isOnDemand = false)
    {
        var disabled = s_triggers.Select(trigger => ($"AzureWebJobs.{trigger}.Disabled", "true"));
        // A cluster has hubs only for its enabled triggers, unless they are declared.
        var hubs = ((string[])["events", "pipeline-shuffle"]).Select(hub => ($"Pipeline__EventHubs__Hubs__{hub}__Partitions", "2"));
        if (isOnDemand) hubs = hubs.Append(("WEBSITE_SITE_NAME", "as-on-azure"));
        var cluster = await EqualMembers.StartAsync(scalesOut ? [.. hubs] : [.. hubs, ("PipelineStreamScaleOut", "false"), .. disabled]);
        await cluster.Members[2].Process.KillAsync();
        return cluster;
    }

    private static async Task SendWithAKillAsync(EqualMembers cluster, string key, string startedView)
    {
        var parts = await cluster.ValuesAsync(0, "select strftime(min(time), '%H%M') || hex(to_json(list(sent order by time))::text) "
            + "from sent group by time_bucket(interval 5 minutes, time)");
        foreach (var (number, part) in parts.Index())
        {
            using var body = new ByteArrayContent(Convert.FromHexString(part[4..]));
            using var posted = await cluster.Members[0].Http.PostAsync($"api/hubs/events/events?partitionKey={key}", body);
            posted.EnsureSuccessStatusCode();
            if (number != parts.Count / 2) continue;
            await cluster.UntilAsync(() => cluster.ValuesAsync(0, $"select count(*) > 0 from {startedView}"), has => has is ["true"]);
            await cluster.Members[1].Process.KillAsync();
        }
    }

    private static Task ExpectAsync(EqualMembers cluster, string view, string batch) => cluster.UntilAsync(
        () => cluster.ValuesAsync(0, $"with a as ({view}), b as ({batch}) "
            + "select exists (from b) and not exists ((from a except all from b) union all (from b except all from a))"),
        isSame => isSame is ["true"], view);

    private static string Sample(string path) => File.ReadAllText(Path.Combine(Repository.Root, "samples", path));
}
