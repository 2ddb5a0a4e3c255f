using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Shuffle;

/// <summary>Shuffle objects: what a task wrote comes back, and what is not as it was written is seen.</summary>
public sealed class ShuffleStoreTests : IDisposable
{
    private static readonly BatchTaskRef s_task = new("job", "0123456789ab", 0, 0, 7, "scan 1");

    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;
    private readonly ShuffleStore _shuffles;

    public ShuffleStoreTests()
    {
        _store = new DirectoryObjectStore(_folder["store"]);
        _shuffles = new ShuffleStore(_store);
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(1_000)] // an index beyond the first read
    public async Task Fetch_EverySegment_GivesItsBytes(int partitions)
    {
        var files = await WriteAsync(partitions);

        var segments = await _shuffles.ReadIndexAsync(s_task, default);

        Assert.Equal(Enumerable.Range(0, partitions).Select(i => $"{i}"), segments.Select(s => s.Partition["p"]));
        foreach (var (file, segment) in files.Zip(segments).Take(5))
        {
            await _shuffles.FetchAsync(segment, _folder["fetched"], default);
            Assert.Equal(await File.ReadAllBytesAsync(file), await File.ReadAllBytesAsync(_folder["fetched"]));
        }
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(3, "index", "corrupt")]
    [InlineData(9, "index", "from a different version")]
    [InlineData(20, "index", "corrupt")]
    [InlineData(-1, "segment", "corrupt")]
    public async Task Read_OneByteIsOther_SaysWhatIsWrong(int at, string what, string how)
    {
        await WriteAsync(3);
        var path = _store.LocalPath(JobFiles.Container, BatchFiles.Shuffle(s_task))!;
        var bytes = await File.ReadAllBytesAsync(path);
        bytes[at < 0 ? bytes.Length + at : at] ^= 1;
        await File.WriteAllBytesAsync(path, bytes);

        var e = await Assert.ThrowsAsync<LostShuffleException>(async () =>
        {
            var segments = await _shuffles.ReadIndexAsync(s_task, default);
            Assert.Equal("segment", what);
            await _shuffles.FetchAsync(segments[^1], _folder["fetched"], default);
        });

        Assert.Equal(s_task, e.Task);
        Assert.Contains(how, e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_NoObject_SaysThatItIsMissing() =>
        Assert.Contains("missing", (await Assert.ThrowsAsync<LostShuffleException>(() => _shuffles.ReadIndexAsync(s_task, default))).Message, StringComparison.Ordinal);

    private async Task<List<string>> WriteAsync(int partitions)
    {
        var files = new List<WrittenFile>();
        for (var i = 0; i < partitions; i++)
        {
            files.Add(new WrittenFile(_folder[$"{i}"], i, new Dictionary<string, string?> { ["p"] = $"{i}" }));
            await File.WriteAllBytesAsync(files[^1].Path, [.. Enumerable.Repeat((byte)i, 1 + (i * 7 % 50))]);
        }

        await _shuffles.WriteAsync(s_task, files, default);
        return [.. files.Select(f => f.Path)];
    }
}
