using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

/// <summary>Tasks end with their job, whoever hears of it first, and the word of an earlier run does not end a later one.</summary>
public sealed class JobCancellationTests : IDisposable
{
    private static readonly DateTimeOffset s_start = new(2026, 5, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;

    public JobCancellationTests() => _store = new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1, true)] // The first task of the run came late.
    [InlineData(-1, false)] // The job was started again.
    public async Task Forget_MarkOfACancellation_StaysWhereItIsOfThisRun(int secondsAfterTheStart, bool stays)
    {
        await JobCancellation.MarkAsync(_store, "job", s_start.AddSeconds(secondsAfterTheStart), default);

        await JobCancellation.ForgetAsync(_store, "job", s_start.UtcDateTime, default);

        Assert.Equal(stays, await _store.FindAsync(JobFiles.Container, JobFiles.Cancelled("job"), default) is not null);
    }

    [Fact]
    public async Task Guard_TaskThatFailsBecauseOthersHeardFirst_SaysThatTheJobWasCancelled()
    {
        var error = await RunAsync(async () =>
        {
            await JobCancellation.MarkAsync(_store, "job", s_start, default);
            throw new StorageException("The file of a worker that has left is gone.");
        });

        Assert.True(error!.IsCancellation, error.Message);
    }

    [Fact]
    public async Task Guard_TaskOfAJobThatWasCancelledWhileItWaited_DoesNotBegin()
    {
        await JobCancellation.MarkAsync(_store, "job", s_start, default);

        var error = await RunAsync(() => throw new InvalidOperationException("It has begun."));

        Assert.True(error!.IsCancellation);
    }

    [Fact]
    public async Task Guard_HostThatStops_IsNoCancellationOfTheJob()
    {
        await JobCancellation.MarkAsync(_store, "job", s_start, default);
        using var stop = new CancellationTokenSource();
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync(() => Task.FromCanceled(stop.Token), stop.Token));
    }

    [Fact]
    public async Task Guard_TaskThatFailsByItself_SaysWhy()
    {
        var error = await RunAsync(() => throw new StorageException("The dataset is gone."));

        Assert.False(error!.IsCancellation);
        Assert.Equal("The dataset is gone.", error.Message);
    }

    private Task<JobError?> RunAsync(Func<Task> work, CancellationToken stop = default) => JobTask.GuardAsync<JobError?>(
        _store, TimeProvider.System, "job", "task", async _ =>
        {
            await work();
            return null;
        }, JobFaults.Describe, error => error, stop);
}
