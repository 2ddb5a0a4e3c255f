using System.Collections.Concurrent;
using Pipeline.Grid.Scheduling;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Journaling;

/// <summary>No call of a host writes an object that other instances write, or waits for a write of the log.</summary>
public sealed class SharedLogTests : IAsyncLifetime
{
    private readonly MemoryStore _objects = new();
    private readonly TaskCompletionSource _logAnswers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly GridInstance[] _instances;

    public SharedLogTests() => _instances = [.. Enumerable.Range(0, 4).Select(_ => new GridInstance(_objects))];

    public static TheoryData<int> Seeds => TestTier.Seeds(200, gate: 10);

    public async ValueTask InitializeAsync() => await Task.WhenAll(_instances.Select(instance => instance.ExecuteAsync(_ => true)));

    public async ValueTask DisposeAsync()
    {
        _logAnswers.TrySetResult();
        await Task.WhenAll(_instances.Select(instance => instance.DisposeAsync().AsTask()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_WhileNoWriteOfTheLogReturns_AreAnsweredFromTheJournals(bool isBusy)
    {
        await _instances[0].OpenJobAsync(units: 10);
        foreach (var instance in isBusy ? _instances : []) await instance.MakeBusyAsync();
        var writers = HoldWritesOfTheLog();

        for (var host = 0; host < 8; host++)
        {
            GridInstance Next(int steps) => _instances[(host + steps) % _instances.Length];
            await Next(0).RegisterAsync(host);
            var task = await Next(1).RequestAsync(host);
            Assert.Empty((await Next(2).Scheduler.HeartbeatAsync(GridRuns.Host(host), [new TaskProgress(task!, 0.5, 1)], default)).Abort);
            Assert.Equal(ReportAnswer.Accepted, await Next(3).ReportAsync(host, task));
        }

        Assert.Equal(_instances.Length, writers.Distinct().Count());
        Assert.Distinct(writers.Distinct().Select(write => write.Path));
        _logAnswers.SetResult();
        Assert.Equal(8, (await _instances[0].TallyAsync()).Initial);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Requests_AtOnceOnAllInstances_GetEachResultOnce(int seed)
    {
        await _instances[0].OpenJobAsync(units: 2);
        for (var host = 0; host < _instances.Length; host++) await _instances[host].RegisterAsync(host);
        foreach (var (number, instance) in _instances.Index())
        {
            var random = new Random((seed * _instances.Length) + number);
            instance.Store.Before = instance.Store.After = async _ =>
            {
                int yields;
                lock (random) yields = random.Next(20);
                while (yields-- > 0) await Task.Yield();
            };
        }

        var tasks = await Task.WhenAll(_instances.Select((instance, host) => Task.Run(() => instance.RequestAsync(host))));

        var stored = await _instances[0].ExecuteAsync(t => t.State.Units.Rows.SelectMany(unit => unit.Results).ToList());
        Assert.Distinct(tasks.OfType<string>());
        Assert.Equal(
            tasks.Index().Where(task => task.Item is not null).Select(task => $"host{task.Index}"),
            stored.Select(result => result.HostId).OfType<string>().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Calls_OnAQuietInstance_StayWithinTheirBudgets()
    {
        var instance = _instances[0];
        await instance.RegisterAsync(0);
        await AtRestAsync();
        var methods = new ConcurrentQueue<string>();
        instance.Store.Before = call =>
        {
            methods.Enqueue(call.Method);
            return Task.CompletedTask;
        };

        Assert.Null(await instance.RequestAsync(0));
        Assert.Equal(["GET"], methods);

        await _instances[1].OpenJobAsync(units: 1);
        methods.Clear();
        var task = await instance.RequestAsync(0);
        await AtRestAsync();
        await instance.ReportAsync(0, task);
        await AtRestAsync();
        Assert.InRange(methods.Count(method => method != "GET"), 1, 9);
        Assert.InRange(methods.Count, 1, 24);
    }

    [Fact]
    public async Task Calls_WhileTooMuchIsNotMerged_AreRefusedAndNothingIsLost()
    {
        var instance = _instances[0];
        await instance.OpenJobAsync(units: 3);
        await instance.RegisterAsync(0);
        var tasks = await instance.Scheduler.RequestAsync(GridRuns.Host(0), GridRuns.Ask(3), default);
        HoldWritesOfTheLog();

        await instance.Scheduler.ReportAsync(
            GridRuns.Host(0), [.. tasks.Select(task => GridRuns.Success(task.ResultId) with { Content = new byte[3 << 20] })], default);

        Assert.Equal(GridRefusal.Busy, (await Assert.ThrowsAsync<GridRefusedException>(() => instance.RequestAsync(0))).Reason);
        _logAnswers.SetResult();
        await AtRestAsync();
        Assert.Equal(ReportAnswer.Known, await instance.ReportAsync(0, tasks[0].ResultId));
    }

    private Task<bool> AtRestAsync() => Poll.ValueAsync(
        () => _objects.Paths("grid").Any(path => path.Contains("/journals/", StringComparison.Ordinal)), hasJournals => !hasJournals);

    // Returns the other writes.
    private ConcurrentQueue<(GridInstance Instance, string Path)> HoldWritesOfTheLog()
    {
        var writes = new ConcurrentQueue<(GridInstance, string)>();
        foreach (var instance in _instances)
        {
            instance.Store.Before = async call =>
            {
                if (call.IsChange && call.Path.Contains("/log/", StringComparison.Ordinal)) await _logAnswers.Task;
                else if (call.IsChange) writes.Enqueue((instance, call.Path));
            };
        }

        return writes;
    }
}
