using System.Security.Cryptography;
using CsCheck;
using Pipeline.Storage;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Uploads.Deliveries;

public sealed class BlockHashTests(ITestOutputHelper output)
{
    private const int Block = BlockHash.BlockBytes;

    [Fact]
    public Task Hash_OfAnyDivisionIntoRanges_IsThatOfTheWhole()
    {
        var offset = Gen.OneOf(Gen.Int[1, 4 * Block], Gen.Select(Gen.Int[1, 3], Gen.Int[-1, 1], (blocks, off) => (blocks * Block) + off));
        var bytes = new byte[4 * Block];
        new Random(1).NextBytes(bytes);
        return offset.Array[1, 5].SampleAsync(100, output, async offsets =>
        {
            int[] bounds = [0, .. offsets.Order()];
            var content = bytes.AsMemory(0, bounds[^1]);
            var parts = await Task.WhenAll(bounds.Zip(bounds.Skip(1), (from, to) => BlockHash.OfRangeAsync(ReadAsync, from, to)));
            Assert.Equal(await OfAsync(content.ToArray()), parts.Aggregate(BlockHash.Combine));

            Task<int> ReadAsync(long start, Memory<byte> buffer) =>
                new MemoryStream(bytes, (int)start, content.Length - (int)start).ReadAsync(buffer).AsTask();
        });
    }

    [Fact]
    public async Task Hash_OfSwappedOrRepeatedBlocks_Differs()
    {
        var (a, b) = (new byte[Block], Enumerable.Repeat((byte)1, Block).ToArray());
        byte[][] contents = [[], a, [.. a, .. a], [.. a, .. b], [.. b, .. a], [.. a, .. a, .. b], [.. a, .. b, .. a], [.. a, .. b, .. b]];

        Assert.Distinct(await Task.WhenAll(contents.Select(OfAsync)));
        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(b))[..32], await OfAsync(b));
    }

    private static async Task<string> OfAsync(byte[] content)
    {
        using var hash = new BlockHash();
        await hash.AppendAsync(new MemoryStream(content), default);
        return hash.Finish();
    }
}
