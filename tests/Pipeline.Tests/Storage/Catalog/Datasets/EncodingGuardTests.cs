using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>Parquet that no query can read does not join a table.</summary>
public sealed class EncodingGuardTests : IDisposable
{
    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(0, 5, "column 'id' is compressed with Hadoop's LZ4")]
    [InlineData(0, 3, "the codec LZO")]
    [InlineData(9, 1, "INT64 values in the encoding BYTE_STREAM_SPLIT")]
    [InlineData(10, 1, "Choose the default encoding")]
    public async Task File_UploadedOrCopied_IsRejected(int encoding, int codec, string reason)
    {
        var file = Declaring(encoding, codec);
        await Assert.ThrowsAsync<CorruptParquetException>(() => _t.Writer.WriteAsync("t", "b.parquet", new MemoryStream(file), default));
        await Assert.ThrowsAsync<CorruptParquetException>(
            () => _t.Writer.WriteLargeAsync("t", "b.parquet", new MemoryStream(file), default));
        await _t.UploadAsync("a.csv", "id\n1\n");
        await _t.Store.WriteAsync("datasets", "t/c.parquet", new MemoryStream(file), WriteCondition.None, default);

        Assert.Contains(reason, Assert.Single(await _t.LoadCopiesAsync()).Reason, StringComparison.Ordinal);
        Assert.Equal("1", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task File_WithSplitFloatsInRawLz4_IsAccepted()
    {
        var file = _t.Bed.Folder["a.parquet"];
        _t.Bed.Duck.Run($"COPY (SELECT 1.5::DOUBLE AS v) TO '{file}' (PARQUET_VERSION v2, COMPRESSION lz4_raw)");
        Assert.Equal("BYTE_STREAM_SPLIT", _t.Bed.Duck.Value($"SELECT encodings FROM parquet_metadata('{file}')"));

        await _t.Writer.WriteAsync("t", "a.parquet", new MemoryStream(await File.ReadAllBytesAsync(file)), default);

        Assert.Equal("1.5", await _t.ReadAsync("v"));
    }

    // In a chunk's metadata, the column's path stands between its encodings and its codec, which are zigzag numbers.
    private byte[] Declaring(int encoding, int codec)
    {
        _t.Bed.Duck.Write("SELECT 2::BIGINT AS id", _t.Bed.Folder["b.parquet"]);
        var bytes = File.ReadAllBytes(_t.Bed.Folder["b.parquet"]);
        var path = "\u0019\u0018\u0002id\u0015"u8;
        var at = bytes.AsSpan().IndexOf(path);
        (bytes[at - 1], bytes[at + path.Length]) = ((byte)(2 * encoding), (byte)(2 * codec));
        return bytes;
    }
}
