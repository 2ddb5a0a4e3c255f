using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

public sealed class ScheduleServiceTests
{
    private const string Daily = """{ "kind": "batch", "name": "Daily report", "id": "daily", "schedule": "0 6 * * *", "timeZone": "Europe/Berlin", "parameters": { "day": "{yesterday}" } }""";
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly FakeTimeProvider _time = new(At("2026-12-20T12:00Z"));
    private readonly MemoryStore _store = new();
    private readonly Mock<DurableTaskClient> _client = new("test");
    private readonly Mock<IJobKind> _kind = new();
    private readonly List<OrchestrationMetadata> _started = [];
    private readonly ScheduleService _schedules;
    private Func<string, CancellationToken, Task<OrchestrationMetadata>> _waits;

    public ScheduleServiceTests()
    {
        // Who waits for a job sees it end.
        _waits = (id, _) => Task.FromResult(End(id));
        _kind.SetupGet(k => k.Kind).Returns("batch");
        _kind.SetupGet(k => k.Orchestrator).Returns("BatchJob");
        _kind.Setup(k => k.Use(It.IsAny<JobSpec>(), It.IsAny<string>())).Returns((JobSpec _, string by) => new DataUse(by, [], []));
        _client.Setup(c => c.WaitForInstanceCompletionAsync(It.IsAny<string>(), It.IsAny<bool>(), It.IsAny<CancellationToken>()))
            .Returns((string id, bool _, CancellationToken token) => _waits(id, token));
        _client.Setup(c => c.GetInstanceAsync(It.IsAny<string>(), It.IsAny<bool>(), It.IsAny<CancellationToken>()))
            .ReturnsAsync((string id, bool _, CancellationToken _) => _started.Find(i => i.InstanceId == id));
        TaskHubComesBack();
        var specs = new JobSpecs(_store, _time);
        var jobs = new JobService([_kind.Object], specs, _store, Mock.Of<IDataPolicy>(), _time);
        _schedules = new ScheduleService(jobs, specs, new ScheduleStore(_store), _time, NullLogger<ScheduleService>.Instance);
    }

    private IEnumerable<string> Started => _started.Select(i => i.InstanceId);

    [Fact]
    public async Task Put_SpecWithoutSchedule_IsThatOfAJob() => Assert.Null(await PutAsync("""{ "kind": "batch", "name": "n" }"""));

    [Fact]
    public async Task List_WithAScheduleThatIsDamaged_ShowsTheOthersAndSaysSo()
    {
        await PutAsync(Daily);
        await _store.WriteAsync("schedules", "broken.json", new MemoryStream("{ \"name\": "u8.ToArray()), WriteCondition.None, s_ct);

        var list = await _schedules.ListAsync(_client.Object, s_ct);

        Assert.Equal("daily", Assert.Single(list.Schedules).Name);
        var damaged = Assert.Single(list.Unreadable!);
        Assert.Equal("broken", damaged.Name);
        Assert.Contains("Restore it", damaged.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task StartDue_AfterAStop_StartsOneJobForEachTimeWithItsOwnDates()
    {
        Assert.Equal((true, At("2026-12-21T05:00Z")), await PutAsync(Daily) is var (view, isNew) ? (isNew, view.Next) : default);

        await StartDueAsync("2026-12-21T04:59Z");
        Assert.Empty(_started);
        await StartDueAsync("2026-12-21T05:00Z");
        await StartDueAsync("2026-12-21T05:01Z");
        await StartDueAsync("2026-12-23T09:00Z");

        Assert.Equal(["daily-20261221T0500Z", "daily-20261222T0500Z", "daily-20261223T0500Z"], Started);
        Assert.Equal("""{"kind":"batch","name":"Daily report","id":"daily","timeZone":"Europe/Berlin","parameters":{"day":"2026-12-21"}}""", await SpecAsync("daily-20261222T0500Z"));
        var schedule = Assert.Single((await _schedules.ListAsync(_client.Object, s_ct)).Schedules);
        Assert.Equal(new ScheduledRun(At("2026-12-23T05:00Z"), "daily-20261223T0500Z", JobStatus.Running), schedule.Last);
        Assert.Equal(At("2026-12-24T05:00Z"), schedule.Next);
    }

    [Fact]
    public async Task StartDue_MissedTimes_WaitForTheJobBeforeUntilTheNextMinute()
    {
        await PutAsync(Daily);
        await StartDueAsync("2026-12-21T05:00Z");
        var isWaiting = new TaskCompletionSource();
        _waits = async (id, token) =>
        {
            isWaiting.TrySetResult();
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
            return End(id);
        };

        var turn = StartDueAsync("2026-12-23T09:00Z");
        await isWaiting.Task;
        Assert.Equal(["daily-20261221T0500Z"], Started);
        _time.Advance(TimeSpan.FromMinutes(1));
        await turn;

        End("daily-20261221T0500Z");
        _waits = (id, _) => Task.FromResult(End(id));
        await StartDueAsync("2026-12-23T09:01Z");
        Assert.Equal(["daily-20261221T0500Z", "daily-20261222T0500Z", "daily-20261223T0500Z"], Started);
    }

    [Fact]
    public async Task StartDue_OnTime_DoesNotWaitForTheJobBefore()
    {
        await PutAsync(Daily);
        _waits = (id, _) => throw new InvalidOperationException($"{id} is waited for.");
        await StartDueAsync("2026-12-21T05:00Z");
        await StartDueAsync("2026-12-22T05:01Z");

        Assert.Equal(["daily-20261221T0500Z", "daily-20261222T0500Z"], Started);
        Assert.All(_started, job => Assert.Equal(OrchestrationRuntimeStatus.Running, job.RuntimeStatus));
    }

    [Theory]
    [InlineData(""" "query": "insert into log from t" """, false)]
    [InlineData(""" "query": "begin; insert into log from t; insert into more from t; commit; select 1" """, false)]
    [InlineData(""" "query": "from t", "output": { "dataset": "log", "mode": "append" } """, false)]
    [InlineData(""" "query": "create or replace table report as from t" """, true)]
    [InlineData(""" "query": "insert into log from t; create or replace table report as from t" """, true)]
    [InlineData(""" "query": "delete from report; insert into report from t" """, true)]
    [InlineData(""" "query": "insert into log from t; copy t to 'lake:report.csv'" """, true)]
    [InlineData(""" "query": "insert into report from t on conflict (id) do update set n = excluded.n" """, true)]
    [InlineData(""" "query": "insert into log from t; from t", "output": { "dataset": "report", "mode": "replace" } """, true)]
    public async Task StartDue_OnTime_WaitsForTheJobBefore_UnlessItOnlyAppends(string fields, bool waits)
    {
        _kind.Setup(k => k.Use(It.IsAny<JobSpec>(), It.IsAny<string>()))
            .Returns((JobSpec _, string by) => new DataUse(by, [], [DataUse.Dataset("report")]));
        await PutAsync($$"""{ "kind": "batch", "name": "Daily", "id": "daily", "schedule": "0 5 * * *", {{fields}} }""");
        await StartDueAsync("2026-12-21T05:00Z");
        await StartDueAsync("2026-12-22T05:00Z");

        Assert.Equal(2, _started.Count);
        Assert.Equal(waits, _started[0].RuntimeStatus != OrchestrationRuntimeStatus.Running);
    }

    [Fact]
    public async Task StartDue_HostDiedBeforeItNotedTheJob_StartsNoOther()
    {
        await PutAsync(Daily);
        var before = await _store.ReadAllAsync("schedules", "daily.json", s_ct);
        await StartDueAsync("2026-12-21T05:00Z");
        await _store.WriteAsync("schedules", "daily.json", new MemoryStream(before), WriteCondition.None, s_ct);

        await StartDueAsync("2026-12-21T05:01Z");

        Assert.Equal(["daily-20261221T0500Z"], Started);
        Assert.Equal("daily-20261221T0500Z", (await GetAsync()).Last?.JobId);
    }

    [Fact]
    public async Task StartDue_HostDiedBetweenSpecAndJob_StartsTheJobAsItWasThoughTheScheduleHasChanged()
    {
        await PutAsync(Daily);
        _client.Setup(c => c.ScheduleNewOrchestrationInstanceAsync(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<StartOrchestrationOptions>(), It.IsAny<CancellationToken>()))
            .ThrowsAsync(new IOException("The task hub is away."));
        await StartDueAsync("2026-12-21T05:00Z");
        Assert.Equal((JobStatus.Failed, "The task hub is away."), (await GetAsync()).Last is { } last ? (last.Status, last.Error) : default);
        await PutAsync(Daily.Replace("{yesterday}", "{today}", StringComparison.Ordinal));
        TaskHubComesBack();

        await StartDueAsync("2026-12-21T05:01Z");

        Assert.Equal(["daily-20261221T0500Z"], Started);
        Assert.Contains("2026-12-20", await SpecAsync("daily-20261221T0500Z"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task StartDue_SpecThatIsNoLongerValid_ShowsWhyAndTriesTheNextTime()
    {
        await PutAsync(Daily);
        _kind.Setup(k => k.ValidateAsync(It.IsAny<JobSpec>(), It.IsAny<CancellationToken>())).ThrowsAsync(new SpecException("/tables/sales", "There is no dataset 'sales'."));
        await StartDueAsync("2026-12-21T05:00Z");

        Assert.Equal("daily-20261221T0500Z", (await GetAsync()).Last?.JobId);
        _client.Verify(c => c.ScheduleNewOrchestrationInstanceAsync(
            RejectedJobOrchestrator.Name, It.Is<JobInput>(job => job.Rejection!.Message == "/tables/sales: There is no dataset 'sales'."),
            It.IsAny<StartOrchestrationOptions>(), It.IsAny<CancellationToken>()));

        _kind.Setup(k => k.ValidateAsync(It.IsAny<JobSpec>(), It.IsAny<CancellationToken>())).Returns(Task.CompletedTask);
        await StartDueAsync("2026-12-22T05:00Z");
        Assert.Equal(["daily-20261221T0500Z", "daily-20261222T0500Z"], Started);
    }

    [Fact]
    public async Task SetStatus_PausedAndResumed_LeavesOutWhatWasMeanwhile()
    {
        await PutAsync(Daily);
        Assert.Null((await _schedules.SetStatusAsync(_client.Object, "daily", ScheduleState.Paused, s_ct)).Next);
        await StartDueAsync("2026-12-22T12:00Z");
        Assert.Equal(ScheduleState.Paused, (await PutAsync(Daily))!.Value.View.Status);

        Assert.Equal(At("2026-12-23T05:00Z"), (await _schedules.SetStatusAsync(_client.Object, "daily", ScheduleState.Active, s_ct)).Next);
        await StartDueAsync("2026-12-23T05:00Z");

        Assert.Equal(["daily-20261223T0500Z"], Started);
    }

    [Fact]
    public async Task Put_OtherTimes_BeginNowAndTheSameLoseNone()
    {
        await PutAsync(Daily);
        _time.SetUtcNow(At("2026-12-22T12:00Z"));
        Assert.Equal((false, At("2026-12-21T05:00Z")), await PutAsync(Daily.Replace("{yesterday}", "{today}", StringComparison.Ordinal)) is var (same, isNew) ? (isNew, same.Next) : default);

        Assert.Equal(At("2026-12-23T06:00Z"), (await PutAsync(Daily.Replace("0 6", "0 7", StringComparison.Ordinal)))!.Value.View.Next);
    }

    [Fact]
    public async Task Run_Now_HasTheDatesOfNowAndIsTheLastJob()
    {
        await PutAsync(Daily);

        var (id, _) = await _schedules.RunAsync(_client.Object, "daily", s_ct);

        Assert.Contains("2026-12-19", await SpecAsync(id), StringComparison.Ordinal);
        Assert.Equal(id, (await GetAsync()).Last?.JobId);
        await StartDueAsync("2026-12-21T05:00Z");
        Assert.Equal([id, "daily-20261221T0500Z"], Started);
    }

    [Fact]
    public async Task Delete_Schedule_StartsNothingMore()
    {
        await PutAsync(Daily);
        await _schedules.DeleteAsync("daily", s_ct);
        await StartDueAsync("2026-12-21T05:00Z");

        Assert.Empty(_started);
        foreach (var name in new[] { "daily", "no such", "../x" })
            await Assert.ThrowsAsync<NotFoundException>(() => _schedules.DeleteAsync(name, s_ct));
        await Assert.ThrowsAsync<NotFoundException>(() => _schedules.SetStatusAsync(_client.Object, "daily", ScheduleState.Active, s_ct));
        await Assert.ThrowsAsync<NotFoundException>(GetAsync);
    }

    [Theory]
    [InlineData("0 6 * *", "UTC", "daily", "/schedule", "minute hour day month weekday")]
    [InlineData("0 0 30 2 *", "UTC", "daily", "/schedule", "never fires")]
    [InlineData("0 6 * * *", "Europe/Berln", "daily", "/timeZone", "Did you mean 'Europe/Berlin'?")]
    [InlineData("0 6 * * *", "UTC", "Daily report", "/id", "Give the spec an \"id\"")]
    public async Task Put_WrongSchedule_SaysWhatToWrite(string cron, string zone, string name, string pointer, string expected)
    {
        // As kinds do.
        _kind.Setup(k => k.ValidateAsync(It.IsAny<JobSpec>(), It.IsAny<CancellationToken>())).Returns((JobSpec spec, CancellationToken _) =>
            spec.Faults.Count > 0 ? Task.FromException(new SpecException(spec.Faults)) : Task.CompletedTask);

        var e = await Assert.ThrowsAsync<SpecException>(() => PutAsync($$"""{ "kind": "batch", "name": "{{name}}", "schedule": "{{cron}}", "timeZone": "{{zone}}" }"""));

        Assert.Equal(pointer, Assert.Single(e.Faults).Pointer);
        Assert.Contains(expected, e.Message, StringComparison.Ordinal);
    }

    private OrchestrationMetadata End(string id)
    {
        var (at, job) = _started.Index().First(j => j.Item.InstanceId == id);
        return _started[at] = new OrchestrationMetadata(job.Name, id)
        {
            DataConverter = job.DataConverter,
            RuntimeStatus = OrchestrationRuntimeStatus.Completed,
            SerializedInput = job.SerializedInput,
        };
    }

    private void TaskHubComesBack() => _client
        .Setup(c => c.ScheduleNewOrchestrationInstanceAsync(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<StartOrchestrationOptions>(), It.IsAny<CancellationToken>()))
        .ReturnsAsync((TaskName name, object input, StartOrchestrationOptions options, CancellationToken _) =>
        {
            _started.Add(new OrchestrationMetadata(name.Name, options.InstanceId!)
            {
                DataConverter = PayloadCodec.Converter,
                RuntimeStatus = OrchestrationRuntimeStatus.Running,
                SerializedInput = JsonSerializer.Serialize(input),
            });
            return options.InstanceId!;
        });

    private Task<(ScheduleView View, bool IsNew)?> PutAsync(string spec) => _schedules.PutAsync(_client.Object, Encoding.UTF8.GetBytes(spec), null, s_ct);

    private Task<ScheduleView> GetAsync() => _schedules.GetAsync(_client.Object, "daily", s_ct);

    private async Task StartDueAsync(string now)
    {
        _time.SetUtcNow(At(now));
        await _schedules.StartDueAsync(_client.Object, s_ct);
    }

    private async Task<string> SpecAsync(string jobId) =>
        JsonSerializer.Serialize(JsonSerializer.Deserialize<JsonElement>(await _store.ReadAllAsync("jobs", $"{jobId}/spec.json", s_ct)));

    private static DateTimeOffset At(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
}
