using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Timers;

namespace Pipeline.Tests.Jobs;

/// <summary>A duty over many tables ends with its timer's invocation, and a new instance continues it at its stored position.</summary>
public sealed class DutyPositionTests
{
    private const int Part = NameCursor.NamesPerPart;

    private static readonly string[] s_tables = [.. Enumerable.Range(0, 100).Select(table => $"t{table:D3}")];

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 5, 4, 9, 17, 0, TimeSpan.Zero));
    private readonly IConfiguration _settings = new ConfigurationBuilder().AddInMemoryCollection().Build();
    private readonly DurableTaskClient _client = new Mock<DurableTaskClient>("test").Object;
    private readonly ConcurrentQueue<string> _visited = new();
    private readonly StorageClient _store;
    private Action<string> _onVisit = _ => { };

    public DutyPositionTests() => _store = new StorageClient(new MemoryStore(_time));

    [Fact]
    public async Task Duty_OfSeveralMinutes_PausesWithinEachTick_AndVisitsEachTableOnceADay()
    {
        await MakeDueAsync("walk");
        var start = _time.GetUtcNow();

        Assert.Equal(s_tables[..(3 * Part)], await TickAsync());
        Assert.Equal(s_tables[(3 * Part)..(6 * Part)], await TickAsync());
        Assert.Null((await ReadStateAsync("walk"))["succeededAt"]);
        Assert.Equal(s_tables[(6 * Part)..], await TickAsync());

        Assert.Equal(start, (DateTimeOffset)(await ReadStateAsync("walk"))["succeededAt"]!);
        Assert.Empty(await TickAsync());
        _time.SetUtcNow(start.AddDays(1));
        Assert.Equal(s_tables[..(3 * Part)], await TickAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Part)]
    [InlineData((3 * Part) - 1)]
    public async Task Duty_WhoseInstanceIsKilled_RepeatsOnlyTheInterruptedPart(int table)
    {
        await MakeDueAsync("walk");
        using var kill = new CancellationTokenSource();
        _onVisit = name =>
        {
            if (name != s_tables[table]) return;
            _store.Before = _ => throw new StorageClient.KilledException();
            kill.Cancel();
            throw new StorageClient.KilledException();
        };

        Assert.NotNull(await Record.ExceptionAsync(() => TickAsync(ct: kill.Token)));
        (_onVisit, _store.Before) = (_ => { }, _ => Task.CompletedTask);

        Assert.Empty(await TickAsync());
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(s_tables[(table / Part * Part)..], await FinishAsync());
    }

    [Fact]
    public async Task Duty_ThatFailsForATable_VisitsTheOthers_AndIsRepeatedAfterAnHour()
    {
        await MakeDueAsync("walk");
        _onVisit = name => _ = name == s_tables[3] ? throw new StorageException("Away.") : name;

        Assert.Equal(s_tables, await FinishAsync());
        Assert.Null((await ReadStateAsync("walk"))["succeededAt"]);

        _onVisit = _ => { };
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(s_tables, await FinishAsync());
        Assert.NotNull((await ReadStateAsync("walk"))["succeededAt"]);
    }

    [Fact]
    public async Task Duty_AfterOneThatUsedUpTheTick_WaitsForTheNext()
    {
        await MakeDueAsync("walk");
        await MakeDueAsync("last");
        var last = new MaintenanceDuty("last", "last", (_, _, cursor, ct) => cursor.ForEachAsync(["z"], VisitAsync, ct));

        Assert.DoesNotContain("z", await TickAsync([Walk(), last]));
        Assert.DoesNotContain("z", await TickAsync([Walk(), last]));
        Assert.Contains("z", await TickAsync([Walk(), last]));
    }

    [Theory]
    [InlineData("dropped-tables", "pg_dropped_0123456789ab.")]
    [InlineData("vacant-logs", "")]
    [InlineData("row-retention", "")]
    [InlineData("compaction", "")]
    public async Task Duty_OfTheApp_OpensOnlyTheTablesOfItsTick(string name, string prefix)
    {
        var tables = s_tables[..60].Select(table => prefix + table).ToArray();
        foreach (var table in tables) await WriteAsync("datasets", $"{table}/a.parquet", "rows");
        await MakeDueAsync(name);
        var opened = new ConcurrentDictionary<string, bool>();
        _store.BeforeLookup = request =>
        {
            if (request.FullPath.Split('/') is ["datasets", var table, _, ..] && opened.TryAdd(table, true)) _ = VisitAsync(table);
        };
        var services = new ServiceCollection().AddLogging().AddSingleton(_settings).AddSingleton<TimeProvider>(_time);
        PipelineApp.AddServices(services.AddSingleton<IObjectStore>(_store), _settings);
        await using var app = services.BuildServiceProvider();
        MaintenanceDuty[] duty = [MaintenanceDuty.All.Single(one => one.Name == name)];

        Assert.Equal(tables[..(3 * Part)], await TickAsync(duty, app));
        opened.Clear();
        Assert.Equal(tables[(3 * Part)..], await TickAsync(duty, app));
        Assert.NotNull((await ReadStateAsync(name))["succeededAt"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Timer_WithOneSlowStepOfADuty_WaitsForItOnlyOnAzure(bool isOnAzure)
    {
        string[] others =
            ["StartScheduledJobs", "RefreshSubscribedViews", "SweepArrivals", "HealthWatch", "SealAuditLog", "SampleMetrics"];
        foreach (var other in others) _settings[$"AzureWebJobs.{other}.Disabled"] = "true";
        _settings["WEBSITE_SITE_NAME"] = isOnAzure ? "app" : null;
        await MakeDueAsync("slow");
        var step = new TaskCompletionSource();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var slow = new MaintenanceDuty("slow", "slow", (_, _, _, _) =>
        {
            started.SetResult();
            return step.Task;
        });
        var maintenance = Instance([slow], null);
        await using var app = new ServiceCollection().AddSingleton(maintenance).BuildServiceProvider();
        var tasks = new MinuteTasks(app, _settings, _time, NullLogger<MinuteTasks>.Instance);
        var invocation = tasks.RunAsync(new TimerInfo(), _client, default);
        // No duty starts once the time of its tick is over.
        await started.Task;

        // Without the test's synchronization context, the timers' continuations run within this call.
        await Task.Run(() => _time.Advance(TimeSpan.FromMinutes(3)));

        if (isOnAzure) Assert.False(invocation.IsCompleted);
        else await invocation;
        step.SetResult();
        await invocation;
    }

    private Task<ObjectInfo> WriteAsync(string container, string path, string text) =>
        _store.WriteAsync(container, path, new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);

    // As version 1.5 stored it.
    private Task<ObjectInfo> MakeDueAsync(string duty) =>
        WriteAsync("monitoring", $"maintenance/{duty}.json", """{ "dueAt": "2026-05-04T00:00:00Z" }""");

    private Task<JsonObject> ReadStateAsync(string duty) =>
        _store.ReadJsonAsync<JsonObject>("monitoring", $"maintenance/{duty}.json", StoredJson.Options, default);

    // A table takes a second.
    private Task VisitAsync(string table)
    {
        _visited.Enqueue(table);
        lock (_visited) _time.Advance(TimeSpan.FromSeconds(1));
        _onVisit(table);
        return Task.CompletedTask;
    }

    private MaintenanceDuty Walk() =>
        new("walk", "walk", (_, _, cursor, ct) => cursor.ForEachAsync(s_tables.OrderDescending(), VisitAsync, ct));

    private Maintenance Instance(MaintenanceDuty[] duties, IServiceProvider? services) =>
        new(services ?? Mock.Of<IServiceProvider>(), _store, _settings, _time, NullLogger<Maintenance>.Instance) { Duties = duties };

    // One minute of a new instance. Returns the tables that it has visited.
    private async Task<string[]> TickAsync(MaintenanceDuty[]? duties = null, IServiceProvider? app = null, CancellationToken ct = default)
    {
        _visited.Clear();
        var start = _time.GetUtcNow();
        await Instance(duties ?? [Walk()], app).RunAsync(_client, ct);
        Assert.InRange((_time.GetUtcNow() - start).TotalSeconds, 0, 55);
        _time.SetUtcNow(start.AddMinutes(1));
        return [.. _visited.Order(StringComparer.Ordinal)];
    }

    private async Task<List<string>> FinishAsync()
    {
        var all = new List<string>();
        while (await TickAsync() is [_, ..] visited) all.AddRange(visited);
        return all;
    }
}
