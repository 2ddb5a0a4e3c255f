using System.Security.Cryptography;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Pseudonyms;

public sealed class ShortKeyHmacTests
{
    [Fact]
    public void Compute_AnyKeyAndMessage_OnManyThreads_IsTheLibrarysHmac() => Parallel.For(0, 2_000, seed =>
    {
        var random = new Random(seed);
        var (key, message, code) = (new byte[seed % 65], new byte[random.Next(300)], new byte[HMACSHA256.HashSizeInBytes]);
        random.NextBytes(key);
        random.NextBytes(message);

        ShortKeyHmac.Compute(key, message, code);
        Assert.Equal(HMACSHA256.HashData(key, message), code);

        var next = HMACSHA256.HashData(code, message);
        ShortKeyHmac.Compute(code, message, code);
        Assert.Equal(next, code);
    });
}
