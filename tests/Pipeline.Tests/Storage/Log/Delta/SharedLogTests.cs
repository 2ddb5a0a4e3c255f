using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>The log of a busy table that several instances read and write, each with its own cache.</summary>
[Trait("Tier", "Full")]
public sealed class SharedLogTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 12, 1, 8, 0, 0, TimeSpan.Zero));
    private readonly DatasetBed _one;
    private readonly DatasetBed _other;

    public SharedLogTests()
    {
        _one = new DatasetBed(_time);
        _other = new DatasetBed(_time, _one.Folder);
    }

    public void Dispose()
    {
        _other.Dispose();
        _one.Dispose();
    }

    [Fact]
    public async Task Find_AfterManyCommitsOfAnotherInstance_SkipsToTheCheckpoint()
    {
        await CommitAsync(_one, 1);
        await CommitAsync(_other, 203);
        var reads = 0;
        _one.Store.Before = _ => Task.FromResult(Interlocked.Increment(ref reads));

        Assert.Equal(203, (await _one.Listing.Log.FindAsync("t", default))!.Version);
        Assert.InRange(reads, 1, 25);
    }

    [Fact]
    public async Task Checkpoint_ThatAnotherInstanceHasJustWritten_IsNotRepeated()
    {
        for (var i = 0; i < 55; i++)
        {
            await CommitAsync(_one, 1);
            await CommitAsync(_other, 1);
        }

        Assert.Single(LogFiles("*.checkpoint.parquet"));
    }

    [Fact]
    public async Task Cleanup_OfATableWithManyCheckpointsWithinItsRetention_DeletesOldCommits()
    {
        await CommitAsync(_one, 1);
        for (var checkpoint = 0; checkpoint < 4; checkpoint++)
        {
            await CommitAsync(_one, 100);
            _time.Advance(TimeSpan.FromDays(2.5));
        }

        Assert.Equal(301, LogFiles("*.json").Length);
    }

    [Fact]
    public async Task Cleanup_OfALongLog_RunsOnceAnHour()
    {
        await CommitAsync(_one, 1);
        // Later versions, as far as cleanup is concerned; they are in a block that loading does not reach.
        for (var version = 5_000; version < 6_000; version++)
            await File.WriteAllTextAsync(_one.Folder["datasets", DeltaPath.Commit("t", version)], "");

        await CommitAsync(_one, 300);
        Assert.Equal(3, LogFiles("*.checkpoint.parquet").Length);
        _time.Advance(TimeSpan.FromHours(1));
        await CommitAsync(_one, 100);

        Assert.Equal(2, LogFiles("*.checkpoint.parquet").Length);
    }

    private static async Task CommitAsync(DatasetBed instance, int count)
    {
        for (var i = 0; i < count; i++)
            await instance.Tables.CommitAsync("t", _ => new TableChange("WRITE") { Columns = [new("x", "INTEGER")] }, default);
    }

    private string[] LogFiles(string pattern) => Directory.GetFiles(_one.Folder["datasets", "t", DeltaPath.Log], pattern);
}
