using Pipeline.Grid.Journaling;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Units;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Journaling;

/// <summary>Two busy instances, and a quiet one that does what a job's tasks do.</summary>
public sealed class JournalTests : IAsyncLifetime
{
    private const int Hosts = 6;
    private readonly MemoryStore _objects = new();
    private readonly GridInstance _one;
    private readonly GridInstance _other;
    private readonly GridInstance _quiet;

    public JournalTests() => (_one, _other, _quiet) = (new(_objects), new(_objects), new(_objects));

    public static TheoryData<int> Seeds => TestTier.Seeds(60, gate: 1);

    public async ValueTask InitializeAsync()
    {
        await _one.MakeBusyAsync();
        await _other.MakeBusyAsync();
        for (var host = 0; host < Hosts; host++) await _one.RegisterAsync(host);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(new[] { _one, _other, _quiet }.Select(instance => instance.DisposeAsync().AsTask()));

    [Fact]
    public async Task Calls_OnBusyInstances_WriteOnlyTheirOwnJournals()
    {
        await OpenJobAsync(units: 10);
        var (ofOne, ofOther) = (RecordWrites(_one), RecordWrites(_other));

        await _one.RegisterAsync(100);
        Assert.Equal(ReportAnswer.Accepted, await _one.ReportAsync(100, await _other.RequestAsync(100)));
        Assert.Equal(ReportAnswer.Accepted, await _other.ReportAsync(2, await _one.RequestAsync(2)));

        Assert.Equal(JournalFiles(), new[] { Assert.Single(ofOne), Assert.Single(ofOther) }.Order(StringComparer.Ordinal));
        Assert.Equal(2, (await _quiet.TallyAsync()).Initial);
    }

    [Fact]
    public async Task Report_SentToEveryInstance_CountsOnceAndOnlyFromItsHost()
    {
        await OpenJobAsync(units: 1);
        var task = await _one.RequestAsync(0);

        Assert.Equal(ReportAnswer.Refused, await _other.ReportAsync(1, task));
        await _other.ReportAsync(0, task);
        await _one.ReportAsync(0, task);

        Assert.Equal(1, await _quiet.ExecuteAsync(t => t.State.Jobs.Find("job")!.Reported));
        Assert.Equal(ReportAnswer.Known, await _quiet.ReportAsync(0, task));
        Assert.Equal(1, await _quiet.ExecuteAsync(t => t.State.Jobs.Find("job")!.Reported));
    }

    [Fact]
    public async Task Task_ThatItsHostNoLongerHolds_IsResentUnlessItWasReportedElsewhere()
    {
        await OpenJobAsync(units: 1);
        var (reported, lost) = (await _one.RequestAsync(0), await _one.RequestAsync(1));
        await _other.ReportAsync(0, reported);

        Assert.Empty((await _one.Scheduler.HeartbeatAsync(GridRuns.Host(0), [], default)).Resend);
        Assert.Empty((await _other.Scheduler.HeartbeatAsync(GridRuns.Host(1), [new TaskProgress(lost!, 0.5, 1)], default)).Abort);
        Assert.Equal(lost, await _one.RequestAsync(1));
    }

    [Fact]
    public async Task Journal_OfAFrozenInstance_IsMergedAndAcknowledgesNothingMore()
    {
        var frozen = Assert.Single(JournalFiles());
        await OpenJobAsync(units: 1);
        await _one.ReportAsync(0, await _one.RequestAsync(0));
        Assert.Null(await _quiet.RequestAsync(1));

        _quiet.Clock.Advance(TimeSpan.FromSeconds(21));

        Assert.NotNull(await _quiet.RequestAsync(1));
        Assert.Null(await _one.RequestAsync(2));
        Assert.True(await _quiet.TallyAsync() is { Initial: 1, InProgress: 1 });
        await Poll.ValueAsync(JournalFiles, files => files.Count <= 1 && !files.Contains(frozen));
    }

    [Fact]
    public async Task Task_WhoseWriteFailedBeforeItsJournalWasSealed_IsNotMerged()
    {
        await OpenJobAsync(units: 1);
        await _one.RequestAsync(0);
        _one.Store.Before = call => IsWriteOf(call, "/journals/") ? throw new IOException("The connection broke.") : Task.CompletedTask;
        await Assert.ThrowsAsync<IOException>(() => _one.RequestAsync(1));
        _quiet.Store.Before = call => IsWriteOf(call, "/log/") ? throw new IOException("The connection broke.") : Task.CompletedTask;
        _quiet.Clock.Advance(TimeSpan.FromSeconds(21));
        var task = await _quiet.RequestAsync(2);
        var commits = Files("/log/").Count;

        await Poll.ValueAsync(() =>
        {
            _one.Clock.Advance(TimeSpan.FromSeconds(1));
            return Files("/log/").Count;
        }, now => now > commits);

        Assert.Equal(["host0", "host2"], await _other.ExecuteAsync(t => t.State.Units.Rows.Single().Results.Select(one => one.HostId)));
        Assert.Equal(ReportAnswer.Accepted, await _other.ReportAsync(2, task));

        static bool IsWriteOf(StorageRequest call, string folder) => call.IsChange && call.Path.Contains(folder, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Journal_CreatedAgainByALateRequest_StaysClosed()
    {
        var path = Assert.Single(JournalFiles());
        var late = await _objects.ReadAllAsync("grid", path, default);
        await OpenJobAsync(units: 1);
        await _one.RequestAsync(0);
        _quiet.Clock.Advance(TimeSpan.FromSeconds(21));
        Assert.NotNull(await _quiet.RequestAsync(1));
        await _quiet.TallyAsync();
        await _objects.WriteAsync("grid", path, new MemoryStream(late), WriteCondition.IfAbsent, default);

        Assert.Null(await _one.RequestAsync(2));
        await _one.RegisterAsync(101);

        Assert.NotNull(await _quiet.Scheduler.HostAsync(GridRuns.Host(101), default));
    }

    [Fact]
    public async Task Report_WhoseWriteFailed_IsNotAcknowledgedFromMemory()
    {
        await OpenJobAsync(units: 1);
        var task = await _one.RequestAsync(0);
        _one.Store.Before = call => call.IsChange ? throw new IOException("The connection broke.") : Task.CompletedTask;

        await Assert.ThrowsAsync<IOException>(() => _one.ReportAsync(0, task));
        await Assert.ThrowsAsync<IOException>(() => _one.ReportAsync(0, task));

        _one.Store.Before = _ => Task.CompletedTask;
        Assert.Equal(ReportAnswer.Known, await _one.ReportAsync(0, task));
        Assert.Equal(1, (await _quiet.TallyAsync()).Initial);
    }

    [Fact]
    public async Task Ban_OnceItHasReturned_HoldsOnEveryInstance()
    {
        await OpenJobAsync(units: 10);
        await _other.RequestAsync(0, (await _one.RequestAsync(0))!);

        await _quiet.Scheduler.BanHostAsync("host0", banned: true, default);

        foreach (var instance in new[] { _one, _other, _one })
            Assert.Equal(GridRefusal.Banned, (await Assert.ThrowsAsync<GridRefusedException>(() => instance.RequestAsync(0))).Reason);
        Assert.True(await _quiet.TallyAsync() is { Abandoned: 2, InProgress: 0 });
        await _quiet.Scheduler.BanHostAsync("host0", banned: false, default);
        Assert.NotNull(await _one.RequestAsync(0));
    }

    [Fact]
    public async Task Lease_ThatNoHostOfItsInstanceCanUse_IsReleasedAndTheJournalClosesAtRest()
    {
        await OpenJobAsync(units: 1);
        await _one.RequestAsync(0);
        var path = Assert.Single(JournalFiles());
        Assert.Null(await _quiet.RequestAsync(1));

        await Poll.UntilAsync(async () =>
        {
            await _one.MakeBusyAsync();
            _one.Clock.Advance(TimeSpan.FromSeconds(1));
            return JournalFile.Parse(await _objects.TryReadAllAsync("grid", path, default) ?? "{}"u8.ToArray()).Header;
        }, header => header.Leases is null);

        Assert.NotNull(await _quiet.RequestAsync(1));
        await Poll.ValueAsync(() =>
        {
            _one.Clock.Advance(TimeSpan.FromSeconds(16));
            _quiet.Clock.Advance(TimeSpan.FromSeconds(1));
            return JournalFiles();
        }, files => files.Count == 0);
    }

    [Fact]
    public async Task Facts_ThatJournalsMergeOutOfOrder_AreTheLatest()
    {
        await _other.Scheduler.HostAsync(GridRuns.Host(0), default);
        await _other.Scheduler.RegisterHostAsync(GridRuns.Host(0), GridRuns.Facts with { Cores = 2 }, default);
        await _quiet.ExecuteAsync(_ => true);
        await _quiet.Scheduler.RegisterHostAsync(GridRuns.Host(0), GridRuns.Facts with { Cores = 8 }, default);

        await Poll.ValueAsync(JournalFiles, files => files.Count == 2);

        Assert.Equal(8, await _quiet.ExecuteAsync(t => t.State.Hosts.Find("host0")!.Facts.Cores));
    }

    [Fact]
    public async Task Journals_OfAStoppedCluster_AreMergedByASingleProcess()
    {
        await OpenJobAsync(units: 1);
        await _one.ReportAsync(0, await _one.RequestAsync(0));

        await using var single = new GridInstance(_objects, Topology.SingleProcess);

        Assert.NotNull(await single.RequestAsync(1));
        Assert.True(await single.TallyAsync() is { Initial: 1, InProgress: 1 });
        Assert.Empty(JournalFiles());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Calls_AtRandomWhileJournalsAreSealed_SendEachResultOnceAndLoseNoReport(int seed)
    {
        await OpenJobAsync(units: 100);
        GridInstance[] instances = [_one, _other, _quiet];
        foreach (var instance in instances) instance.Store.Before = instance.Store.After = async _ => await Task.Yield();

        var acknowledged = (await Task.WhenAll(Enumerable.Range(0, Hosts).Select(host => Task.Run(async () =>
        {
            var (random, reported) = (new Random((seed * Hosts) + host), new HashSet<string>());
            GridInstance Any() => instances[random.Next(instances.Length)];
            for (var turn = 0; turn < 30; turn++)
            {
                // Their clocks drift apart, so they take each other for dead.
                if (random.Next(8) == 0) Any().Clock.Advance(TimeSpan.FromSeconds(random.Next(12)));
                if (random.Next(4) == 0) await Any().MakeBusyAsync();
                if (random.Next(4) == 0) await Any().TallyAsync();
                if (await Any().RequestAsync(host) is not { } task) continue;
                Assert.Contains(await Any().ReportAsync(host, task), (string[])[ReportAnswer.Accepted, ReportAnswer.Known]);
                Assert.True(reported.Add(task), $"{task} was sent again after its report.");
            }
            return reported.Select(task => $"{task} host{host}");
        })))).SelectMany(tasks => tasks).ToList();

        var units = await _quiet.ExecuteAsync(t => t.State.Units.Rows.ToList());
        var stored = units.SelectMany(unit => unit.Results.Where(result => result.IsSuccess)
            .Select(result => $"{new ResultId("job", "r1", unit.Setup.Number, result.Ordinal)} {result.HostId}"));
        Assert.NotEmpty(acknowledged);
        Assert.Equal(acknowledged.Order(), stored.Order());
        Assert.All(units, unit => Assert.Distinct(unit.Results.Select(result => result.VolunteerId).OfType<string>()));
    }

    private static HashSet<string> RecordWrites(GridInstance instance)
    {
        var paths = new HashSet<string>();
        instance.Store.Before = call => Task.FromResult(call.IsChange && paths.Add(call.Path));
        return paths;
    }

    private List<string> JournalFiles() => Files("/journals/");

    private List<string> Files(string folder) => [.. _objects.Paths("grid").Where(path => path.Contains(folder, StringComparison.Ordinal))];

    private async Task OpenJobAsync(int units)
    {
        await _quiet.OpenJobAsync(units);
        // The others read the log, as they do every second.
        await Task.WhenAll(_one.TallyAsync(), _other.TallyAsync());
    }
}
