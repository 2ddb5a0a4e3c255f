using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.DataLineage;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Streams;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Sinks;

namespace Pipeline.EndToEnd.Operations;

public sealed class NotificationTests
{
    private const string Secret = "shared-secret";

    [Fact]
    public async Task FailedJob_IsSentSignedAndOnce_AlsoAfterARestart()
    {
        using var root = new TemporaryFolder();
        await using var receiver = await Receiver.StartAsync();
        await using (var app = await StartAsync(receiver, root.Path))
        {
            await app.RunAsync("good", MonitoredApp.Passing);
            await app.RunAsync("first", MonitoredApp.Failing);
            await app.TickAsync();
            await app.RunAsync("second", MonitoredApp.Failing);
        }

        await using var restarted = await StartAsync(receiver, root.Path);
        await restarted.TickAsync();
        await restarted.TickAsync();

        Assert.Equal(
            [("job.failed", "first", "boom"), ("job.failed", "second", "boom")],
            Sent(receiver).Select(n => (n.Type, n.Subject, n.Message!)));
        Assert.All(receiver.Calls, call => Assert.True(WebhookSignature.IsValid(
            call.Signature, Secret, Encoding.UTF8.GetBytes(call.Body), DateTimeOffset.UtcNow, TimeSpan.FromHours(1))));
    }

    [Fact]
    public async Task Drift_OfAJobAndOfAStream_IsSentOnce()
    {
        const string Score = """ "score": { "model": "m", "onDrift": "notify" } """;
        await using var receiver = await Receiver.StartAsync();
        await using var app = await StartAsync(receiver);
        await app.RunAsync(
            "rows", """{ "kind": "batch", "name": "r", "query": "create table d as select range as n, n / 3 as y from range(99)" }""");
        await app.RunAsync("model", """{ "kind": "training", "name": "m", "data": { "dataset": "d", "label": "y" }, "model": "linear" }""");
        await app.RunAsync("sound", $$"""{ "kind": "batch", "name": "s", "query": "from d", {{Score}} }""");
        var job = await app.RunAsync("broken", $$"""{ "kind": "batch", "name": "s", "query": "select null::int as n", {{Score}} }""");
        await app.StreamAsync($"{Score},", state => state.Drift is [{ Kind: "out-of-range", Share: 0.5 }], "50", "5000");

        await app.TickAsync();
        await app.TickAsync();

        Assert.Equal(JobStatus.Completed, job.Status);
        Assert.Equal(
            [
                ("stream.alarm", "numbers", "1 of 2 rows had a value of 'n' outside the training range (50 %; 0 % in training)."),
                ("job.drift", "broken", "The row had no value for 'n' (100 %; 0 % in training)."),
            ],
            Sent(receiver).Select(n => (n.Type, n.Subject, n.Message!)));
    }

    [Fact]
    public async Task StaleView_IsInLineageAndMetrics_AndIsSentOnceEachTime()
    {
        await using var receiver = await Receiver.StartAsync();
        await using var app = await StartAsync(receiver);
        await RunAsync("create", "create table t (n int); create materialized view v freshness '1ms' as from t");

        for (var round = 1; round <= 2; round++)
        {
            await RunAsync($"insert{round}", "insert into t values (1)");
            await Poll.UntilAsync(() => app.GetAsync<LineageView>("api/lineage"), all => all.Nodes[^1].Freshness!.Alarm is not null);
            await app.TickAsync();
            await app.TickAsync();
            await Poll.UntilAsync(
                () => app.Http.GetStringAsync(new Uri("api/metrics", UriKind.Relative)),
                metrics => metrics.Contains("table=\"v\"} 1", StringComparison.Ordinal));
            await RunAsync($"refresh{round}", "refresh materialized view v");
            await app.TickAsync();

            Assert.Equal(Enumerable.Repeat("table.stale v", round), Sent(receiver).Select(n => $"{n.Type} {n.Subject}"));
        }

        Task RunAsync(string id, string query) => app.RunAsync(id, JsonSerializer.Serialize(new { kind = "batch", name = id, query }));
    }

    [Fact]
    public async Task ReceiverThatIsDown_GetsTheSameCallLater()
    {
        await using var receiver = await Receiver.StartAsync();
        receiver.Status = _ => 503;
        await using var app = await StartAsync(receiver);
        await app.RunAsync("j", MonitoredApp.Failing);

        await app.TickAsync();
        Assert.Empty(receiver.Taken);
        receiver.Status = _ => 200;
        await app.TickAsync();

        Assert.Equal(Assert.Single(Sent(receiver)).Id, Assert.Single(receiver.Calls.Select(call => call.Key).Distinct()));
    }

    [Fact]
    public async Task ScheduleThatCannotStart_AndStreamAlarm_AreSentOnce()
    {
        await using var receiver = await Receiver.StartAsync();
        await using var app = await StartAsync(receiver);
        await app.SendAsync(HttpMethod.Post, "api/jobs", """{ "kind": "batch", "name": "yearly", "schedule": "0 0 1 1 *", "query": "select 1" }""");
        await app.Test.Host.Services.GetRequiredService<ScheduleStore>().ChangeAsync(
            "yearly",
            schedule => schedule! with { Last = new ScheduledRun(DateTimeOffset.UtcNow, null, JobStatus.Failed, "No dataset.") },
            default);
        // The sink cannot add numbers to this column.
        await app.SendAsync(HttpMethod.Put, "api/datasets/numbers/files/a.json", """{"n":{"a":1}}""");
        await app.SendAsync(HttpMethod.Post, "api/datasets/numbers/complete");
        await app.StreamAsync(state => state.Alarms.Count > 0, "1", "2", "3");

        await app.TickAsync();
        await app.TickAsync();

        Assert.Equal([("schedule.failed", "yearly"), ("stream.alarm", "numbers")], Sent(receiver).Select(n => (n.Type, n.Subject)).Order());
    }

    [Fact]
    public async Task ScheduleAndSubscription_OfARemovedUser_AreSentOnce()
    {
        const string Spec = """ "kind": "batch", "name": "yearly", "tables": { "t": "t" }, "query": "from t" """;
        await using var receiver = await Receiver.StartAsync();
        await using var app = await StartAsync(receiver);
        var services = app.Test.Host.Services;
        await app.RunAsync("create", """{ "kind": "batch", "name": "t", "query": "create table t as select 1 as n" }""");
        UseKey((await services.GetRequiredService<UserKeys>().AddAsync("anna", "submitter", null, default)).Key);
        await app.SendAsync(HttpMethod.Post, "api/jobs", $$"""{ {{Spec}}, "schedule": "0 0 1 1 *" }""");
        await app.SendAsync(HttpMethod.Put, "api/subscriptions/watch", $$"""{ {{Spec}} }""");
        UseKey(app.Test.Host.FunctionKey);

        await app.SendAsync(HttpMethod.Delete, "api/users/anna");
        // It must start no job, so it needs no task hub.
        await services.GetRequiredService<ScheduleService>().StartDueAsync(client: null!, default);
        await app.TickAsync();
        await app.TickAsync();

        Assert.Equal(["schedule.paused yearly", "subscription.paused watch"], Sent(receiver).Select(n => $"{n.Type} {n.Subject}").Order());
        Assert.All(Sent(receiver), sent => Assert.Equal("Its owner user:anna was removed.", sent.Message));

        void UseKey(string key)
        {
            app.Http.DefaultRequestHeaders.Remove("x-functions-key");
            app.Http.DefaultRequestHeaders.Add("x-functions-key", key);
        }
    }

    [Fact]
    public async Task StreamAlarm_ThatEndsBetweenTwoPolls_IsSentOnce()
    {
        await using var receiver = await Receiver.StartAsync();
        await using var app = await StartAsync(receiver);
        await app.SendAsync(HttpMethod.Put, "api/datasets/numbers/files/a.json", """{"n":{"a":1}}""");
        await app.SendAsync(HttpMethod.Post, "api/datasets/numbers/complete");
        await app.StreamAsync(state => state.Alarms.Count > 0, "1");
        await app.SendAsync(HttpMethod.Delete, "api/datasets/numbers");
        await Poll.UntilAsync(() => app.GetAsync<StreamStateView>("api/streams/numbers/state"), state => state.Alarms.Count == 0);

        await app.TickAsync();
        await app.TickAsync();

        var sent = Assert.Single(Sent(receiver));
        Assert.Equal((StreamAlarm.SinkFailing, true), (sent.Kind, sent.EndedAt > sent.Time));
    }

    [Fact]
    public async Task MemberThatIsDown_AndRoleThatNobodyHolds_AreSentOnce_WhileNoTimerRuns()
    {
        await using var receiver = await Receiver.StartAsync();
        await using var app = await StartAsync(receiver);
        var member = new ClusterMember("a", MemberStatus.Down, ["timers"], [], "1", "", 0, default, DateTimeOffset.UnixEpoch, []);
        var cluster = new FixedCluster(new ClusterView([member], []) { Roles = [new("timers", 0, "Start one."), new("tasks", 1, null)] });
        var later = new FakeTimeProvider(DateTimeOffset.UtcNow + (2 * StandbyNotifier.MaxSilence));
        await app.TickAsync();

        await ActivatorUtilities.CreateInstance<StandbyNotifier>(app.Test.Host.Services).CheckAsync(cluster, default);
        Assert.Empty(receiver.Calls);
        for (var check = 0; check < 2; check++)
            await ActivatorUtilities.CreateInstance<StandbyNotifier>(app.Test.Host.Services, later).CheckAsync(cluster, default);

        Assert.Equal([("member.down", "a"), ("role.unheld", "timers")], Sent(receiver).Select(n => (n.Type, n.Subject)));
    }

    private static Task<MonitoredApp> StartAsync(Receiver receiver, string? root = null) => MonitoredApp.StartAsync(
        root, ("PipelineWebhookHosts", "127.0.0.1"), ("PipelineNotifyWebhook", receiver.Url.AbsoluteUri), ("PipelineNotifySecret", Secret));

    private static IEnumerable<Notification> Sent(Receiver receiver) =>
        receiver.Taken.Select(call => JsonSerializer.Deserialize<Notification>(call.Body, Responses.Json)!);
}
