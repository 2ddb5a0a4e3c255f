using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Streams;

/// <summary>The traffic sample follows its events on real members, of which one is killed. Nothing is flushed.</summary>
[Trait("Tier", "Long")]
public sealed class MemberViewTests
{
    private const string Changes = "select segment, window_start, "
        + "speed - lag(speed) over (partition by segment order by window_start) as change from speeds";

    private static readonly string[] s_triggers = ["StreamHub1", "StreamHub2", "StreamHub3", "StreamHub4", "StreamShuffle"];

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Traffic_WithAKillWhileEventsFlow_EqualsItsBatchQueries(bool scalesOut)
    {
        var disabled = s_triggers.Select(trigger => ($"AzureWebJobs.{trigger}.Disabled", "true"));
        // A cluster has hubs only for its enabled triggers, unless they are declared.
        var hubs = ((string[])["events", "pipeline-shuffle"]).Select(hub => ($"Pipeline__EventHubs__Hubs__{hub}__Partitions", "2"));
        await using var cluster = await EqualMembers.StartAsync(
            scalesOut ? [.. hubs] : [.. hubs, ("PipelineStreamScaleOut", "false"), .. disabled]);
        await cluster.Members[2].Process.KillAsync();
        var script = Sample("traffic.sql").Replace("hub = 'readings'", "hub = 'events'", StringComparison.Ordinal);
        var events = Sample("readings.sql");
        await cluster.ValuesAsync(0, $"{script} create materialized view changes as {Changes}; create table sent as {events}; select 1");
        var parts = await cluster.ValuesAsync(
            0, "select strftime(min(time), '%M') || hex(to_json(list(sent order by time))::text) from sent group by minute(time) // 5");

        foreach (var (number, part) in parts.Index())
        {
            using var body = new ByteArrayContent(Convert.FromHexString(part[2..]));
            using var posted = await cluster.Members[0].Http.PostAsync("api/hubs/events/events?partitionKey=sensor", body);
            posted.EnsureSuccessStatusCode();
            if (number != parts.Count / 2) continue;
            await cluster.UntilAsync(() => cluster.ValuesAsync(0, "select count(*) > 0 from speeds"), has => has is ["true"]);
            await cluster.Members[1].Process.KillAsync();
        }

        const string Minutes = "select segment, date_trunc('minute', time) as start, avg(speed), count(*) from sent group by all";
        await ExpectAsync("from speeds", Minutes);
        await ExpectAsync("from changes", Changes);
        await ExpectAsync("from visits", "select zone, count(*) from entries group by zone");
        await ExpectAsync("from silent where minute(last_seen) < 50", "select 3, max(time) from sent where sensor = 3");

        Task ExpectAsync(string view, string batch) => cluster.UntilAsync(
            () => cluster.ValuesAsync(0, $"with a as ({view}), b as ({batch}) "
                + "select exists (from b) and not exists ((from a except all from b) union all (from b except all from a))"),
            isSame => isSame is ["true"], view);
    }

    private static string Sample(string file) => File.ReadAllText(Path.Combine(Repository.Root, "samples", "traffic", file));
}
