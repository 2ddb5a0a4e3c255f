using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads;

/// <summary>Only crashes count against a file. A crash is simulated by continuing with a copy of the store made during the read.</summary>
public sealed class ImportAttemptsTests
{
    private static readonly ImportPart s_part = new("job", "run", 0, 0);

    private MemoryStore _store = new();

    [Fact]
    public async Task Run_AfterThreeCrashes_RejectsOnlyThatPart()
    {
        await CrashAsync(s_part);
        await CrashAsync(s_part);
        await CrashAsync(s_part);

        var error = await Assert.ThrowsAsync<DamagedFileException>(() => RunAsync(s_part, () => throw new InvalidOperationException()));

        Assert.Contains("'t/a.json' cannot be read: The process ended abruptly three times", JobFaults.Describe(error, "read")!.Message);
        Assert.Equal(1, await RunAsync(s_part with { Part = 1 }, () => Task.FromResult(1)));
    }

    [Fact]
    public async Task Run_AfterTwoCrashes_ReadsAgainOnceTheProcessHasStayedUp()
    {
        await CrashAsync(s_part);
        await CrashAsync(s_part);
        var time = new FakeTimeProvider();
        using var process = new ImportAttempts(time);

        var running = process.RunAsync(_store, s_part, "t/a.json", () => Task.FromResult(1), default);
        time.Advance(TimeSpan.FromSeconds(29));

        // A kill at this moment would leave no further marker.
        Assert.Equal((false, 2), (running.IsCompleted, _store.Paths(JobFiles.Container).Count));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(1, await running);
        Assert.Empty(_store.Paths(JobFiles.Container));
    }

    [Fact]
    public async Task Run_SuccessAfterACrash_LeavesNoMarker()
    {
        await CrashAsync(s_part);

        Assert.Equal(1, await RunAsync(s_part, () => Task.FromResult(1)));
        Assert.Empty(_store.Paths(JobFiles.Container));
    }

    [Fact]
    public async Task Run_Error_IsNoCrash()
    {
        await Assert.ThrowsAsync<IOException>(() => RunAsync(s_part, () => throw new IOException()));

        Assert.Empty(_store.Paths(JobFiles.Container));
    }

    [Fact]
    public async Task Run_ShutdownWhileTheReadIgnoresCancellation_IsNoCrash()
    {
        using var shutdown = new CancellationTokenSource();
        var (started, read) = (new TaskCompletionSource(), new TaskCompletionSource<int>());
        var running = RunAsync(s_part, () =>
        {
            started.SetResult();
            return read.Task;
        }, shutdown.Token);
        await started.Task;
        Assert.Single(_store.Paths(JobFiles.Container));

        await shutdown.CancelAsync();

        Assert.True(SpinWait.SpinUntil(() => _store.Paths(JobFiles.Container).Count == 0, TimeSpan.FromMinutes(1)));
        read.SetResult(1);
        await running;
    }

    [Fact]
    public async Task Run_TwoPartsAfterACrash_OnlyOneIsBlamedForTheNext()
    {
        var other = s_part with { File = 1 };
        await CrashAsync(s_part);
        await CrashAsync(other);
        using var process = StableProcess();
        var read = new TaskCompletionSource<int>();

        var both = Task.WhenAll(new[] { s_part, other }.Select(p => process.RunAsync(_store, p, "t/a.json", () => read.Task, default)));

        Assert.Equal(3, _store.Paths(JobFiles.Container).Count);
        read.SetResult(1);
        await both;
        Assert.Empty(_store.Paths(JobFiles.Container));
    }

    private static ImportAttempts StableProcess()
    {
        var time = new FakeTimeProvider();
        var process = new ImportAttempts(time);
        time.Advance(TimeSpan.FromMinutes(1));
        return process;
    }

    private async Task CrashAsync(ImportPart part)
    {
        using var process = StableProcess();
        _store = await process.RunAsync(_store, part, "t/a.json", () => Task.FromResult(_store.Copy()), default);
    }

    private async Task<int> RunAsync(ImportPart part, Func<Task<int>> read, CancellationToken ct = default)
    {
        using var process = StableProcess();
        return await process.RunAsync(_store, part, "t/a.json", read, ct);
    }
}
