using System.Text;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>While the store is away, tasks of jobs wait for it, and requests are told.</summary>
[Trait("Tier", "Full")]
public sealed class PatientStoreTests
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly FakeTimeProvider _time = new();
    private readonly StorageClient _inner = new(new MemoryStore());
    private readonly PatientStore _store;
    private int _calls;

    public PatientStoreTests() => _store = new PatientStore(_inner, _time);

    [Fact]
    public async Task Task_StoreAwayForMinutes_WaitsAndGoesOn()
    {
        DataFlow.EnterJob("1");
        BreakFor(TimeSpan.FromMinutes(4));

        await PassAsync(_store.WriteAsync("jobs", "a", new MemoryStream("all of it"u8.ToArray()), WriteCondition.None, s_ct));
        BreakFor(TimeSpan.FromMinutes(4));
        await using var content = await PassAsync(_store.OpenReadAsync("jobs", "a", s_ct));

        using var reader = new StreamReader(content, Encoding.UTF8);
        Assert.Equal("all of it", await reader.ReadToEndAsync());
    }

    [Fact]
    public async Task Task_StoreAwayForLonger_Fails()
    {
        DataFlow.EnterJob("1");
        BreakFor(TimeSpan.FromDays(10_000));

        var e = await Assert.ThrowsAsync<StorageException>(() => PassAsync(_store.OpenReadAsync("jobs", "a", s_ct)));

        Assert.Equal("The disk is away.", e.Message);
        Assert.True(_calls > 1);
    }

    [Fact]
    public async Task Request_StoreAway_IsToldAtOnce()
    {
        BreakFor(TimeSpan.FromMinutes(1));

        await Assert.ThrowsAsync<StorageException>(() => _store.OpenReadAsync("jobs", "a", s_ct));

        Assert.Equal(1, _calls);
    }

    private void BreakFor(TimeSpan time)
    {
        var until = _time.GetUtcNow() + time;
        _inner.Before = _ =>
        {
            _calls++;
            return _time.GetUtcNow() < until
                ? Task.FromException(new StorageException("The disk is away.") { IsTransient = true, IsUnavailable = true })
                : Task.CompletedTask;
        };
    }

    private async Task<T> PassAsync<T>(Task<T> work)
    {
        while (!work.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(1);
        }
        return await work;
    }
}
