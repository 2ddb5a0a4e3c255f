using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class ChunkCacheTests
{
    private const int MaxBytes = 40_000;
    private const int FileLength = 10_000;

    private readonly ChunkCache _cache = new(MaxBytes);

    [Fact]
    [Trait("Tier", "Full")]
    public void Find_AfterRandomRanges_ReturnsTheFilesBytesOrNothing_WithinTheBound()
    {
        var random = new Random(77);
        var contents = Enumerable.Range(0, 8).Select(_ => random.GetItems<byte>([1, 2, 3, 4, 5], FileLength)).ToList();
        var hits = 0;
        for (var step = 0; step < 5_000; step++)
        {
            var number = random.Next(contents.Count);
            var offset = random.Next(FileLength);
            var wanted = contents[number].AsSpan(offset, random.Next(1, FileLength - offset + 1));
            if (_cache.Find(FileOf(number), new ByteRange(offset, wanted.Length)) is { } parts)
            {
                Assert.Equal(wanted.ToArray(), parts.SelectMany(part => part.ToArray()));
                hits++;
            }
            else
            {
                _cache.Add(FileOf(number), offset, wanted);
            }

            Assert.InRange(_cache.Bytes, 0, MaxBytes);
        }

        Assert.InRange(hits, 500, 4_500);
    }

    [Fact]
    public async Task YieldTo_ATask_KeepsOnlyTheLastUsedQuarterUntilItEnds()
    {
        for (var number = 0; number < 4; number++) _cache.Add(FileOf(number), 0, new byte[9_000]);
        Assert.NotNull(_cache.Find(FileOf(0), new ByteRange(0, 1)));

        Assert.InRange(await _cache.YieldToAsync(() => Task.FromResult(_cache.Bytes)), 1, MaxBytes / 4);

        _cache.Add(FileOf(1), 0, new byte[9_000]);
        Assert.Equal([0, 1], Enumerable.Range(0, 4).Where(number => _cache.Find(FileOf(number), new ByteRange(0, 1)) is not null));
    }

    private static ObjectInfo FileOf(int number) => new("datasets", $"t/{number}.parquet", FileLength, "*", default);
}
