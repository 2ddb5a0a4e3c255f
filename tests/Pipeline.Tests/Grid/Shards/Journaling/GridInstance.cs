using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Grid;
using Pipeline.Grid.Journaling;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Journaling;

/// <summary>The scheduler of one of several instances. Its clock stands still, so it merges its journal only while it is quiet.</summary>
internal sealed class GridInstance : IAsyncDisposable
{
    private readonly GridShards _shards;

    public GridInstance(MemoryStore objects, Topology? topology = null)
    {
        var settings = new GridSettings();
        Store = new StorageClient(objects);
        _shards = new GridShards(
            Store, settings, new GridWakeups(Clock), Clock, NullLogger<GridShards>.Instance, topology ?? Topology.Distributed);
        Scheduler = new GridScheduler(_shards, settings, Clock);
    }

    public FakeTimeProvider Clock { get; } = new(GridRuns.Start);

    public StorageClient Store { get; }

    public GridScheduler Scheduler { get; }

    /// <summary>Makes as many calls as make it lease units ahead, and merge its journal only as its clock advances.</summary>
    public async Task MakeBusyAsync()
    {
        for (var call = 0; call < CallRate.BusyCalls; call++) await Scheduler.HasJobsAsync(GridRuns.Host(0), default);
    }

    /// <inheritdoc cref="JournalMerging.ExecuteMergedAsync"/>
    public async Task<T> ExecuteAsync<T>(Func<GridTransaction, T> decide) =>
        await (await _shards.AllAsync(default))[0].ExecuteMergedAsync(decide, default);

    public Task OpenJobAsync(int units) => ExecuteAsync(t => JobCommands.OpenJob(t, GridRuns.Job())
        && JobCommands.AddUnits(t, "job", "r1", 0, [], [.. Enumerable.Range(0, units).Select(number => GridRuns.Unit(number))]));

    public Task<Tally> TallyAsync() => ExecuteAsync(t => t.State.TallyOf(t.State.Jobs.Find("job")!));

    public Task RegisterAsync(int host) => Scheduler.RegisterHostAsync(GridRuns.Host(host), GridRuns.Facts, default);

    public async Task<string?> RequestAsync(int host, params string[] held) =>
        (await Scheduler.RequestAsync(GridRuns.Host(host), GridRuns.Ask(1, held), default)).SingleOrDefault()?.ResultId;

    public async Task<string> ReportAsync(int host, string? resultId) =>
        (await Scheduler.ReportAsync(GridRuns.Host(host), [GridRuns.Success(resultId!)], default))[0].State;

    public ValueTask DisposeAsync() => _shards.DisposeAsync();
}
