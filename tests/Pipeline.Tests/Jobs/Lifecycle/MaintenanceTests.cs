using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Timers;

namespace Pipeline.Tests.Jobs;

/// <summary>Duties run when they are overdue, at any time of day and on one of the instances.</summary>
public sealed class MaintenanceTests
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 5, 4, 9, 17, 0, TimeSpan.Zero));
    private readonly IConfiguration _settings = new ConfigurationBuilder().AddInMemoryCollection().Build();
    private readonly DurableTaskClient _client = new Mock<DurableTaskClient>("test").Object;
    private readonly List<string> _runs = [];
    private readonly StorageClient _store;
    private string? _failing;

    public MaintenanceTests() => _store = new StorageClient(new MemoryStore(_time));

    [Fact]
    public async Task Duties_OfAnAppThatIsOffAtNight_RunOnceForEachStart()
    {
        Assert.Equal("", await RunAfterAsync(hours: 0));
        Assert.Equal("", await RunAfterAsync(hours: 23));
        Assert.Equal("a b", await RunAfterAsync(hours: 1));
        Assert.Equal("", await RunAfterAsync(hours: 5));
        Assert.Equal("a b", await RunAfterAsync(hours: 30 * 24));
        Assert.Equal("", await RunAfterAsync(hours: 0));
    }

    [Fact]
    public async Task Duty_ThatFails_HoldsUpNoOtherAndIsRepeatedAfterAnHour()
    {
        await RunAfterAsync(hours: 0);
        _failing = "a";
        Assert.Equal("b", await RunAfterAsync(hours: 24));
        _failing = null;

        Assert.Equal("", await RunAfterAsync(hours: 0.5));
        Assert.Equal("a", await RunAfterAsync(hours: 0.5));
    }

    [Fact]
    public async Task Duty_ThatAnotherInstanceClaimsFirst_RunsOnce()
    {
        await RunAfterAsync(hours: 0);
        _store.Before = call => call.IsChange ? Instance(_store.Inner).RunAsync(_client, default) : Task.CompletedTask;

        Assert.Equal("a b", await RunAfterAsync(hours: 24));
    }

    [Fact]
    public async Task Duty_OfADisabledFunction_DoesNotRun()
    {
        await RunAfterAsync(hours: 0);
        _settings["AzureWebJobs.a.Disabled"] = "true";

        Assert.Equal("b", await RunAfterAsync(hours: 24));
    }

    [Theory]
    [InlineData("{")]
    [InlineData("""{ "dueAt": "2040-01-01T00:00:00Z" }""")]
    public async Task Duty_WithACorruptStateOrOneOfAWrongClock_IsDue(string state)
    {
        await WriteAsync("monitoring", "maintenance/b.json", state);

        Assert.Equal("b", await RunAfterAsync(hours: 0));
    }

    [Fact]
    public async Task MinuteTimer_OnAStoreOfAnEarlierVersion_RunsAllDuties()
    {
        var id = QuerySegment.NewId(_time.GetUtcNow());
        (string Container, string Path)[] expired =
        [
            ("jobs", "old/spec.json"), ("stream-alerts", "s/a.json"), ("quarantine", "streams/s/a.jsonl"),
            ("queries", $"{id}_{id}_{QuerySegment.HashOf("user:ida")}.json"),
        ];
        foreach (var (container, path) in expired) await WriteAsync(container, path, "{}");
        _settings["PipelineResultRetention"] = _settings["PipelineQuarantineRetention"] = "30d";
        foreach (var other in (string[])["SweepArrivals", "StartScheduledJobs", "RefreshSubscribedViews", "SampleMetrics", "SealAuditLog"])
            _settings[$"AzureWebJobs.{other}.Disabled"] = "true";
        var services = new ServiceCollection().AddLogging().AddSingleton(_settings).AddSingleton<TimeProvider>(_time);
        PipelineApp.AddServices(services.AddSingleton<IObjectStore>(_store), _settings);
        await using var app = services.BuildServiceProvider();
        _time.Advance(TimeSpan.FromDays(40));

        await new MinuteFunctions(app).RunAsync(new TimerInfo(), _client, default);

        await Assert.AllAsync(MaintenanceDuty.All, async duty =>
        {
            var state = await _store.ReadJsonAsync<Dictionary<string, DateTimeOffset?>>(
                "monitoring", $"maintenance/{duty.Name}.json", StoredJson.Options, default);
            Assert.Equal(_time.GetUtcNow(), state.GetValueOrDefault("succeededAt"));
        });
        await Assert.AllAsync(expired, async file => Assert.Null(await _store.FindAsync(file.Container, file.Path, default)));
    }

    private Task<ObjectInfo> WriteAsync(string container, string path, string text) =>
        _store.WriteAsync(container, path, new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);

    private async Task<string> RunAfterAsync(double hours)
    {
        _runs.Clear();
        _time.Advance(TimeSpan.FromHours(hours));
        await Instance(_store).RunAsync(_client, default);
        return string.Join(' ', _runs);
    }

    private Maintenance Instance(IObjectStore store) =>
        new(Mock.Of<IServiceProvider>(), store, _settings, _time, NullLogger<Maintenance>.Instance) { Duties = [Duty("a"), Duty("b")] };

    private MaintenanceDuty Duty(string name) => new(name, name, (_, _, _, _) =>
    {
        if (name == _failing) throw new StorageException("Away.");
        _runs.Add(name);
        return Task.CompletedTask;
    });
}
