using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Two that delete a dataset or write to it at a time: versions begin again with the next dataset of the name, and none of that may go.</summary>
public sealed class TableDeletionTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 12, 1, 8, 0, 0, TimeSpan.Zero));
    private readonly DatasetBed _bed;

    public TableDeletionTests() => _bed = new DatasetBed(_time);

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delete_WhileItIsUnderWay_HoldsOthersOffAtEachStep(bool isForeign)
    {
        if (isForeign) await CreateForeignAsync(_bed);
        await ChangeAsync(_bed, 5);
        var steps = 0;
        _bed.Store.Before = async call =>
        {
            if (!call.IsChange || Interlocked.Increment(ref steps) == 1) return;
            // As somebody who has just come.
            using var other = new DatasetBed(_time, _bed.Folder);
            await AssertIsHeldOffAsync(() => ChangeAsync(other, 1));
            await AssertIsHeldOffAsync(() => other.Tables.DeleteAsync("d", default));
        };

        Assert.True(await _bed.Tables.DeleteAsync("d", default));

        Assert.True(steps >= 6, $"{steps}");
        Assert.Empty(await StoredData.PathsAsync(_bed.Store));
        Assert.Equal(!isForeign, await _bed.Store.HasObjectsAsync("datasets", "d/", default));
    }

    [Fact]
    public async Task Delete_ThatDiesWithinTheLog_HidesTheTableFromAnInstanceThatCachedIt()
    {
        using var other = new DatasetBed(_time, _bed.Folder);
        await CreateForeignAsync(other);
        await ChangeAsync(other, 2);
        var cached = (await other.Listing.Log.FindAsync("d", default))!;
        await ChangeAsync(_bed, 4);
        var next = DeltaPath.Commit("d", cached.Version + 1);
        _bed.Store.Before = async call =>
        {
            if (call.Method != "DELETE" || call.Path != DeltaPath.Commit("d", cached.Version)) return;
            // A parallel delete of the next commit gets time to overtake this one.
            for (var i = 0; i < 20 && await _bed.Store.Inner.FindAsync("datasets", next, default) is not null; i++) await Task.Delay(10);
            throw new StorageClient.KilledException();
        };

        await Assert.ThrowsAsync<StorageClient.KilledException>(() => _bed.Tables.DeleteAsync("d", default));

        Assert.Null(await other.Listing.Log.FindAsync("d", default));
    }

    // One that was paused for longer than others wait finds the next dataset of that name.
    [Fact]
    public async Task Delete_AfterAnotherOneHasTakenOver_LeavesTheNextDatasetAlone()
    {
        for (var pausedAt = 1; ; pausedAt++)
        {
            await _bed.Tables.Deletion.RemoveVacantLogAsync("d", minAge: null, default);
            await CreateForeignAsync(_bed);
            await ChangeAsync(_bed, 3);
            var (step, isPaused) = (0, false);
            using var other = new DatasetBed(_time, _bed.Folder);
            // Deletes run in parallel. One that was sent before the pause ends before it or times out: none takes minutes.
            using var inFlight = new SemaphoreSlim(1);
            _bed.Store.Before = async call =>
            {
                if (call.Method != "DELETE") return;
                var (sent, wasPaused) = (_time.GetUtcNow(), Volatile.Read(ref isPaused));
                await inFlight.WaitAsync();
                if ((sent, wasPaused) == (_time.GetUtcNow(), false)) return;
                inFlight.Release();
                throw new StorageException("The request timed out.") { IsTransient = true };
            };
            _bed.Store.After = async call =>
            {
                if (call.Method != "DELETE") return;
                if (++step == pausedAt)
                {
                    Volatile.Write(ref isPaused, true);
                    _time.Advance(TimeSpan.FromMinutes(2));
                    // So many that the next dataset has all numbers of the deleted one.
                    await ChangeAsync(other, 8);
                    Volatile.Write(ref isPaused, false);
                }

                inFlight.Release();
            };

            try
            {
                await _bed.Tables.DeleteAsync("d", default);
            }
            catch (StorageException e) when (e.IsTransient)
            {
                // It says that it was too slow.
            }

            _bed.Store.Before = _bed.Store.After = _ => Task.CompletedTask;
            if (step < pausedAt) break;
            Assert.Equal(7, (await other.Listing.Log.FindAsync("d", default))?.Version);
            Assert.Equal([0, 1, 2, 3, 4, 5, 6, 7], (await VersionsAsync(other)).Select(f => f.File.Version));
            await other.Tables.DeleteAsync("d", default);
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(6, true)] // the next dataset ends at the version of the deletion
    public async Task Commit_ThatTakesOverADeletionWhichAnotherWriterHasFinished_LeavesTheNextDatasetAlone(int commits, bool isForeign)
    {
        if (isForeign) await CreateForeignAsync(_bed);
        await ChangeAsync(_bed, 4);
        _bed.Store.KillAt(2);
        await Assert.ThrowsAsync<StorageClient.KilledException>(() => _bed.Tables.DeleteAsync("d", default));
        _time.Advance(TimeSpan.FromMinutes(2));
        using var other = new DatasetBed(_time, _bed.Folder);
        _bed.Store.Before = async call =>
        {
            if (call.Method != "PUT") return;
            _bed.Store.Before = _ => Task.CompletedTask;
            await ChangeAsync(other, commits);
        };

        var after = await _bed.Tables.CommitAsync("d", _ => new TableChange("WRITE") { Columns = [new("y", "BIGINT")] }, default);

        Assert.Equal(["x", "y"], after!.Columns.Select(column => column.Name));
        Assert.Equal(Enumerable.Range(0, commits + 1), (await VersionsAsync(other)).Select(f => (int)f.File.Version));
    }

    [Fact]
    public async Task Commit_OfAChangeThatTookLong_GoesToTheNextDataset()
    {
        await ChangeAsync(_bed, 4);
        using var other = new DatasetBed(_time, _bed.Folder);
        var seen = new List<long?>();

        var after = await _bed.Tables.CommitAsync("d", table =>
        {
            seen.Add(table?.Version);
            if (seen.Count == 1) Task.Run(() => MakeAgainAsync(other)).Wait();
            return new TableChange("WRITE") { Columns = [new("y", "BIGINT")] };
        }, default);

        Assert.Equal([3, 1], seen);
        Assert.Equal(["x", "y"], after!.Columns.Select(c => c.Name));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commit_ThatArrivesAfterTheDeletion_GoesToTheNextDataset(bool isForeign)
    {
        if (isForeign) await CreateForeignAsync(_bed);
        await ChangeAsync(_bed, 120);
        using var other = new DatasetBed(_time, _bed.Folder);
        _bed.Store.Before = async call =>
        {
            if (call.Method != "PUT") return;
            _bed.Store.Before = _ => Task.CompletedTask;
            await MakeAgainAsync(other);
        };

        await ChangeAsync(_bed, 1);

        using var reader = new DatasetBed(_time, _bed.Folder);
        Assert.Equal([0, 1, 2], (await VersionsAsync(reader)).Select(entry => entry.File.Version));
    }

    [Fact]
    public async Task Erase_OfADatasetThatIsMadeAgainMeanwhile_LeavesTheNewOneAlone()
    {
        await ChangeAsync(_bed, 4);
        using var other = new DatasetBed(_time, _bed.Folder);
        var table = await _bed.Listing.Log.FindAsync("d", default);
        _bed.Store.Before = async call =>
        {
            if (call.Method != "PUT") return;
            _bed.Store.Before = _ => Task.CompletedTask;
            await MakeAgainAsync(other);
        };

        await _bed.Listing.Upkeep.ForgetPastAsync(table!, default);

        var log = await VersionsAsync(other);
        Assert.Equal([(0, false), (1, false)], log.Select(f => (f.File.Version, f.File.IsCheckpoint)));
        using var reader = new DatasetBed(_time, _bed.Folder);
        Assert.Equal(1, (await reader.Listing.Log.FindAsync("d", default))?.Version);
    }

    private static async Task<List<(DeltaLogFile File, ObjectInfo Info)>> VersionsAsync(DatasetBed bed) =>
        (await bed.Listing.Log.FindAsync("d", default))!.Layout.VersionsIn(await DeltaLogListing.AllAsync(bed.Store, "d", default));

    // Only the log of another program's table goes with it.
    private static Task<CommitResult> CreateForeignAsync(DatasetBed bed) =>
        bed.Listing.Log.Committer.TryCommitAsync("d", null, "CREATE TABLE",
        [new() { Protocol = new() }, new() { MetaData = new() { Id = $"{Guid.NewGuid()}", SchemaString = DeltaSchema.Write([]) } }],
        default);

    private static async Task MakeAgainAsync(DatasetBed bed)
    {
        await bed.Tables.DeleteAsync("d", default);
        await ChangeAsync(bed, 2);
    }

    private static async Task AssertIsHeldOffAsync(Func<Task> act)
    {
        var fault = await Assert.ThrowsAnyAsync<StorageException>(act);
        Assert.True(fault.IsTransient);
        Assert.Contains("'d' is being deleted", fault.Message, StringComparison.Ordinal);
    }

    private static async Task ChangeAsync(DatasetBed bed, int times)
    {
        for (var i = 0; i < times; i++) await bed.Tables.CommitAsync("d", _ => new TableChange("WRITE") { Columns = [new("x", "BIGINT")], IsWhole = true }, default);
    }
}
