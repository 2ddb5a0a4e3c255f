using Microsoft.Extensions.Time.Testing;
using Pipeline.Governance;
using Pipeline.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>The reads of a task share their lookups of policies and grants, and still see a change in time.</summary>
public sealed class SharedRefreshTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _response = new();
    private int _reads;

    [Fact]
    public async Task Callers_DuringARead_ShareIt_UntilItIsAsOldAsTheLifetime()
    {
        var refreshes = new SharedRefreshes<string, int>(_time, PolicyStore.KeptFor) { Patience = Timeout.InfiniteTimeSpan };
        var callers = Enumerable.Range(0, 64).Select(_ => refreshes.GetAsync("key", ReadAsync, default)).ToList();
        _time.Advance(PolicyStore.KeptFor);
        var later = refreshes.GetAsync("key", ReadAsync, default);

        _response.SetResult();

        Assert.All(await Task.WhenAll(callers), read => Assert.Equal(1, read));
        Assert.Equal(2, await later);
        Assert.Equal(3, await refreshes.GetAsync("key", ReadAsync, default));
    }

    [Fact]
    public async Task Caller_OfALateRead_ReadsForItself()
    {
        var refreshes = new SharedRefreshes<string, int>(_time, PolicyStore.KeptFor) { Patience = TimeSpan.FromMilliseconds(1) };
        var late = refreshes.GetAsync("key", ReadAsync, default);

        Assert.Equal(7, await refreshes.GetAsync("key", () => Task.FromResult(7), default));

        _response.SetResult();
        Assert.Equal(1, await late);
    }

    [Fact]
    public async Task Policy_ThatThisHostHasJustWritten_IsNotHiddenByAnEarlierLookup()
    {
        using var app = new GovernedBed("westeurope");
        var asked = new TaskCompletionSource();
        app.Faults.AfterLookup = () => asked.TrySetResult() ? _response.Task : Task.CompletedTask;
        var earlier = app.Policies.FindAsync("datasets/t", fresh: false, default);
        await asked.Task;
        await app.Policies.WriteAsync(
            "datasets/t", ResidencyPolicy.Parse("""{"regions":["westeurope"]}"""u8.ToArray()), WriteCondition.None, default);

        var later = app.Policies.FindAsync("datasets/t", fresh: false, default);
        _response.SetResult();

        Assert.Null((await earlier).Policy);
        Assert.NotNull((await later).Policy);
    }

    private async Task<int> ReadAsync()
    {
        var number = Interlocked.Increment(ref _reads);
        await _response.Task;
        return number;
    }
}
