using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Scheduling;

/// <summary>Instances that share only a store, as on Azure. They have eight slots together.</summary>
public sealed class ProgramAdmissionTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly Queue<(TaskCompletionSource<string?> End, Task Activity)> _running = [];
    private int _tasks;

    private DirectoryObjectStore Store => field ??= new DirectoryObjectStore(_folder.Path, _time);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await EndAllAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Programs_LeaveSlotsFree_AndFreedOnesGoToTheUserWithFewer()
    {
        for (var i = 0; i < 6; i++)
            Assert.Null(await AskAsync("anna"));
        Assert.Equal("waiting for a slot; programs use 6", await AskAsync("anna"));
        Assert.Null(await AskAsync("ben"));
        Assert.Equal("waiting for a slot; programs use 7", await AskAsync("ben"));

        await EndOldestAsync();
        await EndOldestAsync();

        Assert.Equal("waiting for its turn behind other jobs", await AskAsync("anna"));
        Assert.Null(await AskAsync("ben"));
    }

    [Fact]
    public async Task Programs_ThatAskAtOnce_GetExactlyTheQuota()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Task.Run(() => AskAsync("anna"))));

        Assert.Equal(6, answers.Count(answer => answer is null));
    }

    [Fact]
    public async Task Job_ThatWaitsForCores_HoldsOthersBack_UntilItStopsAsking()
    {
        var instance = new InstanceCapacity(new Resources(4, 0));
        Assert.Null(await AskAsync("anna", 1, instance));
        Assert.Equal("waiting for 4 cores", await AskAsync("ben", 4, instance));
        Assert.NotNull(await AskAsync("anna", 1, instance));
        Assert.Null(await AskAsync("cleo", 0, instance));
        await EndAllAsync();

        _time.Advance(TimeSpan.FromHours(1));

        Assert.Null(await AskAsync("anna", 4, instance));
        await EndOldestAsync();
        Assert.Empty(await new SlotLedger(Store, _time).Jobs.ReadAsync(default));
    }

    private async Task EndAllAsync()
    {
        while (_running.Count > 0)
            await EndOldestAsync();
    }

    // What the task waits for; null if it runs now.
    private async Task<string?> AskAsync(string user, int cpus = 0, InstanceCapacity? instance = null)
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new(SlotLedger.Setting, "8")]).Build();
        var admission = new ProgramAdmission(new SlotLedger(Store, _time, settings), Topology.Distributed, _time, instance);
        var request = new SlotRequest(new JobShare($"job-{user}", $"user:{user}.x/y", -5), new Resources(cpus, 0), []);
        var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var end = new TaskCompletionSource<string?>();
        var activity = admission.RunAsync(request, $"range-{Interlocked.Increment(ref _tasks)}", isPlaced: false, () =>
        {
            started.SetResult(null);
            return end.Task;
        }, refusal => refusal.Note, default);
        if (await await Task.WhenAny(started.Task, activity) is { } note)
            return note;
        lock (_running)
            _running.Enqueue((end, activity));
        return null;
    }

    private Task EndOldestAsync()
    {
        var (end, activity) = _running.Dequeue();
        end.SetResult(null);
        return activity;
    }
}
