using CsCheck;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class ChunkCacheTests : IDisposable
{
    private const int Groups = 10;
    private const int GroupRows = 16_384;
    private const long Roomy = 1 << 30;

    private static readonly string[] s_columns = ["a", "b", "c", "d"];
    private static readonly int[] s_allGroups = [.. Enumerable.Range(0, Groups)];

    private readonly TemporaryFolder _folder = new();
    private readonly SimulatedStorage _account = new(TimeProvider.System, seed: 0);
    private readonly StorageClient _store;

    public ChunkCacheTests() => _store = new StorageClient(_account, host: 0, default);

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Fetch_RandomSlicesAtOnceThroughASmallCache_GivesTheFilesRows_WithinTheBound()
    {
        const long MaxBytes = 12 << 20;
        ObjectInfo[] files = [await AddAsync(0), await AddAsync(1), await AddAsync(2)];
        using var footers = ReaderWith(MaxBytes);
        var groups = Gen.OneOf(Gen.Const(s_allGroups), Gen.Shuffle(s_allGroups, 1, Groups));
        long fetched = 0, cached = 0;

        await Gen.Select(Gen.Int[0, files.Length - 1], Gen.Shuffle(s_columns, 1, 2), groups).SampleAsync(async (number, columns, chosen) =>
        {
            using var task = TaskFolder.Create();
            var slice = SliceOf(files[number], columns, chosen) with { Cacheable = files[number] };

            var local = await new ParquetFetcher(_store, footers).FetchAsync(slice, task, default);

            var sums = $"SELECT {string.Join(", ", columns.Select(column => $"sum({column})"))}";
            using var duck = new DuckDb();
            Assert.Equal(
                duck.Rows($"{sums} FROM read_parquet('{PathOf(number)}', file_row_number = true) "
                    + $"WHERE file_row_number // {GroupRows} IN ({string.Join(',', chosen)})"),
                duck.Rows($"{sums} FROM read_parquet('{local.Path}')"));
            Assert.InRange(footers.Chunks.Bytes, 0, MaxBytes);
            Interlocked.Add(ref fetched, local.BytesFetched);
            Interlocked.Add(ref cached, local.BytesCached);
        }, iter: 80, threads: 4);

        Assert.True(cached > 0 && fetched > MaxBytes, $"{cached} bytes were cached, and {fetched} fetched.");
    }

    [Fact]
    public async Task Fetch_ByALaterTask_OnlyChecksThatTheFileExists()
    {
        var slice = SliceOf(await AddAsync(0), ["a", "c"], s_allGroups);
        using var footers = ReaderWith(Roomy);
        var first = await FetchAsync(footers, slice);
        _account.TakeRequests();

        var second = await FetchAsync(footers, slice with { Columns = ["c"] });

        Assert.DoesNotContain(_account.TakeRequests(), request => request.Bytes > 0);
        Assert.Equal(0, second.BytesFetched);
        Assert.InRange(second.BytesCached, first.BytesFetched / 3, first.BytesFetched / 2);
    }

    [Fact]
    public async Task Fetch_OfACachedFileThatWasDeleted_Fails()
    {
        var slice = SliceOf(await AddAsync(0), ["a"], s_allGroups);
        using var footers = ReaderWith(Roomy);
        await FetchAsync(footers, slice);
        Assert.NotEqual(0, footers.Chunks.Bytes);

        await _store.DeleteAsync(slice.Container, slice.Path, default);

        await Assert.ThrowsAsync<ConditionFailedException>(() => FetchAsync(footers, slice));
    }

    [Fact]
    public async Task Evict_WhileATaskHasTheFile_DeletesTheCopyAndLeavesTheTasksRows()
    {
        var file = await AddAsync(0);
        using var footers = ReaderWith(Roomy);
        using var task = TaskFolder.Create();
        var local = await new ParquetFetcher(_store, footers).FetchAsync(
            SliceOf(file, ["a"], s_allGroups) with { Cacheable = file }, task, default);
        var copy = footers.Chunks.TryLink(file, await footers.ReadAsync(file, default), task.File("link"))!;

        footers.EvictBelow("t/");

        Assert.False(File.Exists(copy.Path));
        Assert.Equal(0, footers.Chunks.Bytes);
        using var duck = new DuckDb();
        Assert.Equal(duck.Rows($"SELECT sum(a) FROM '{PathOf(0)}'"), duck.Rows($"SELECT sum(a) FROM '{local.Path}'"));
    }

    [Fact]
    public async Task Fetch_AfterTheSystemHasDeletedTheCopies_FetchesAgainAndCachesAgain()
    {
        var file = await AddAsync(0);
        var slice = SliceOf(file, ["a"], s_allGroups) with { Cacheable = file };
        using var footers = ReaderWith(Roomy);
        var first = await FetchAsync(footers, slice);
        using var task = TaskFolder.Create();
        var copy = footers.Chunks.TryLink(file, await footers.ReadAsync(file, default), task.File("link"))!;

        Directory.Delete(Path.GetDirectoryName(copy.Path)!, recursive: true);

        Assert.Equal(first.BytesFetched, (await FetchAsync(footers, slice)).BytesFetched);
        await FetchAsync(footers, slice);
        Assert.Equal(0, (await FetchAsync(footers, slice)).BytesFetched);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2 << 20)]
    public async Task Fetch_OfMoreThanAQuarterOfTheCache_CachesNothing(long maxBytes)
    {
        using var footers = ReaderWith(maxBytes);

        var local = await FetchAsync(footers, SliceOf(await AddAsync(0), ["a"], s_allGroups));

        Assert.InRange(local.BytesFetched, 1 << 20, 2 << 20);
        Assert.Equal(0, footers.Chunks.Bytes);
    }

    private static ParquetSlice SliceOf(ObjectInfo file, string[] columns, int[] groups) =>
        new(file.Container, file.Path, FileVersion.OfLength(file.Length), columns, groups) { UsesCacheIfPresent = true };

    private FooterReader ReaderWith(long maxBytes) => new(_store) { Chunks = new ChunkCache(maxBytes) };

    private async Task<LocalSlice> FetchAsync(FooterReader footers, ParquetSlice slice)
    {
        using var task = TaskFolder.Create();
        return await new ParquetFetcher(_store, footers).FetchAsync(slice, task, default);
    }

    private string PathOf(int number) => _folder[$"{number}.parquet"];

    // A file as its table's log has it. Each column takes 1.3 MB.
    private async Task<ObjectInfo> AddAsync(int number)
    {
        using var duck = new DuckDb();
        var values = s_columns.Select(column => $"hash(range, {number}, '{column}') AS {column}");
        duck.Write($"SELECT {string.Join(", ", values)} FROM range({Groups * GroupRows})", PathOf(number), $"ROW_GROUP_SIZE {GroupRows}");
        await using var content = File.OpenRead(PathOf(number));
        var stored = await _store.WriteAsync("datasets", $"t/job~run-{number:D5}.parquet", content, WriteCondition.None, default);
        return new ObjectInfo(stored.Container, stored.Path, stored.Length, FileVersion.OfLength(stored.Length), default);
    }
}
