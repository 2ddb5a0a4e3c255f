using Microsoft.Extensions.Time.Testing;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using StreamEvent = Pipeline.Tests.Streams.Engine.StreamEvent;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>A slow output delays the next one only if that is likely to be slow, too.</summary>
public sealed class TotalsPaceTests : IDisposable
{
    private const string Sql = "select a.symbol, count(*) from trades a join trades b on a.size = b.size group by a.symbol";

    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(1000, 1, true)]
    [InlineData(1000, 200, false)]
    [InlineData(1, 1, false)]
    public async Task Output_AfterASlowOne_WaitsUnlessFarLessHasChanged(int first, int second, bool isEmitted)
    {
        var query = await StreamQuery.CompileAsync(Sql, StreamEvent.Source, [], default);
        using var task = await StreamTask.OpenAsync(query, new StreamTaskOptions { Folder = _folder.Path }, default);
        var pace = new TotalsPace(_time);
        await ApplyAsync(task, 0, first);
        Assert.True(pace.TryGive(task.Incremental!.HasFewChanges));
        await task.CloseAsync(0, default);
        _time.Advance(TimeSpan.FromSeconds(7));
        pace.Given();

        await ApplyAsync(task, first, second);

        Assert.Equal(isEmitted, pace.TryGive(task.Incremental.HasFewChanges));
        _time.Advance(TimeSpan.FromSeconds(28));
        Assert.True(pace.TryGive(task.Incremental.HasFewChanges));
    }

    private static async Task ApplyAsync(StreamTask task, int start, int count)
    {
        var batch = new EventBatch(StreamEvent.Source.Columns);
        foreach (long i in Enumerable.Range(start, count)) new StreamEvent(0, i, "S", 1, i, i * 1_000_000).AddTo(batch);
        await task.ApplyAsync(batch, default);
    }
}
