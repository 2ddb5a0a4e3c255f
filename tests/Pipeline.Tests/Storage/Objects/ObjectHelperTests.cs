using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public class ObjectHelperTests
{
    [Fact]
    public void Digest_IsTheStartOfSha256() => Assert.Equal("ba7816bf8f01", HexDigest.Of("abc", 12));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[1")]
    [InlineData("{}")]
    public void ForeignJson_MissingOrInvalid_IsNull(string? json) => Assert.Null(ForeignJson.TryParse<List<int>>(json, null));

    [Fact]
    public void Batches_EndAtTheirBytesOrTheirCount_AndALargeItemIsAlone()
    {
        var batches = Batches.Of<long>([20, 4, 6, 1, 1, 1, 1], size => size, (bytes, next) => bytes + next > 10, maxItems: 3);

        Assert.Equal("20|4,6|1,1,1|1", string.Join('|', batches.Select(batch => string.Join(',', batch))));
    }

    [Theory]
    [InlineData("a+b%20c", "a+b c")]
    [InlineData("%+1%4", "%+1%4")]
    [InlineData("é%C3%A9%zz%41", "éé%zzA")]
    [InlineData("%u0041%2541", "%u0041%41")]
    public void PartitionValue_OnlyWholeEscapes_AreDecodedOnce(string folder, string value) =>
        Assert.Equal(value, HivePartition.Parse($"key={folder}").Value);
}
