using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Avro container files keep their types and values, or are rejected.</summary>
public sealed class AvroTests
{
    /// <summary>Files in which fastavro has written the numbers 1, 2 and 300, by codec.</summary>
    internal static readonly Dictionary<string, string> Compressed = new()
    {
        ["deflate"] = "T2JqAQQUYXZyby5jb2RlYw5kZWZsYXRlFmF2cm8uc2NoZW1hDCJsb25nIgAcY1KlkD4Bzq9H2rEDAcviBhJjYrnBAgABzAAcY1KlkD4Bzq9H2rED"
            + "Acvi",
        ["snappy"] = "T2JqAQQUYXZyby5jb2RlYwxzbmFwcHkWYXZyby5zY2hlbWEMImxvbmciACgQXYGEFeX8VKtLAnehJIIGFAQMAgTYBMLINEUoEF2BhBXl/FSrSwJ3"
            + "oSSC",
        ["zstandard"] = "T2JqAQQUYXZyby5jb2RlYxJ6c3RhbmRhcmQWYXZyby5zY2hlbWEMImxvbmciABJl/teWoCHS6U4hiiGOwiUGGii1L/0gBCEAAAIE2AQSZf7XlqAh"
            + "0ulOIYohjsIl",
        ["bzip2"] = "T2JqAQQUYXZyby5jb2RlYwpiemlwMhZhdnJvLnNjaGVtYQwibG9uZyIABxLPpv/oAOl4fE3zpr1lwgZSQlpoOTFBWSZTWclUoggAAABAAhQAAEAg"
            + "ADDMDHqYcXckU4UJDJVKIIAHEs+m/+gA6Xh8TfOmvWXC",
    };

    [Theory]
    [InlineData("'long'", "BIGINT -9223372036854775808", long.MinValue)]
    [InlineData("'double'", "DOUBLE -inf", double.NegativeInfinity)]
    [InlineData("'string'", "VARCHAR  007 é", " 007 é")]
    [InlineData("'bytes'", @"BLOB \x00\x5C", "\0\\")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "VARCHAR B", 1)]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':30,'scale':4}", "DECIMAL(30,4) -0.0256", 2, new byte[] { 255, 0 })]
    [InlineData("{'type':'int','logicalType':'date'}", "DATE 1969-12-31", -1)]
    [InlineData("{'type':'int','logicalType':'time-millis'}", "TIME 01:00:00.001", 3_600_001)]
    [InlineData("{'type':'long','logicalType':'timestamp-millis'}", "TIMESTAMP WITH TIME ZONE 1969-12-31 23:59:59.999+00", -1)]
    [InlineData("{'type':'long','logicalType':'local-timestamp-nanos'}", "TIMESTAMP_NS 1970-01-01 00:00:00.000000001", 1)]
    [InlineData("{'type':'fixed','name':'D','size':12,'logicalType':'duration'}", "INTERVAL 1 month 2 days 00:00:00.003",
        new byte[] { 1, 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0 })]
    [InlineData("['null','int','long']", "BIGINT 5", 1, 5)]
    [InlineData("['long','string']", """STRUCT("long" BIGINT, "string" VARCHAR) {'long': NULL, 'string': 5}""", 1, "5")]
    [InlineData("{'type':'array','items':['null','int']}", "INTEGER[] [7, NULL, 8]", -2, 3, 1, 7, 0, 1, 1, 8, 0)]
    [InlineData("{'type':'map','values':'bytes'}", @"MAP(VARCHAR, BLOB) {k=\x00}", 1, "k", "\0", 0)]
    public async Task Convert_AValue_KeepsItWithItsType(string type, string expected, params object[] encoded) =>
        Assert.Equal(expected, await ReadAsync(AvroFiles.Write(AvroFiles.Record(("value", type)), [encoded])));

    [Theory]
    [InlineData("timestamp-nanos", "00:00:00.000001+00 Truncated the timestamps in 'value'")]
    [InlineData("weeks", "BIGINT 1001 Column 'value' has the unknown or invalid logical type 'weeks'")]
    public async Task Convert_AValueThatChanges_ReportsIt(string logical, string expected) => Assert.Contains(
        expected, await ReadAsync(AvroFiles.Write($"{{'type':'long','logicalType':'{logical}'}}", [[1001]])), StringComparison.Ordinal);

    [Theory]
    [InlineData("deflate")]
    [InlineData("snappy")]
    [InlineData("zstandard")]
    [InlineData("bzip2")]
    public async Task Convert_CompressedBlocks_HasTheirRows(string codec) =>
        Assert.Equal("BIGINT 1,2,300", await ReadAsync(Convert.FromBase64String(Compressed[codec])));

    [Theory]
    [InlineData("['null','Row']", "is recursive", 0)]
    [InlineData("'string'", "ends in the middle of a value", int.MaxValue)]
    [InlineData("'long'", "bytes after its last record", 1, 2)]
    [InlineData("{'type':'array','items':'null'}", "larger than 32 MB", long.MaxValue)]
    [InlineData("'nothing'", "its schema is not valid", 0)]
    public async Task Convert_WhatNoTableHolds_IsRejected(string type, string reason, params object[] encoded)
    {
        var file = AvroFiles.Write(AvroFiles.Record(("value", type)), [encoded]);

        Assert.Contains(reason, (await Assert.ThrowsAsync<DamagedFileException>(() => ReadAsync(file))).Message, StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(byte[] file)
    {
        using var folder = TaskFolder.Create();
        using var duck = new DuckDb();
        await File.WriteAllBytesAsync(folder.File("input"), file);
        var (parquet, facts) = await TableFile.ConvertAsync(folder.File("input"), "a.avro", TextOptions.None, folder, default);
        var footer = await FooterReader.ReadAsync(parquet, "a", default);
        duck.Run("SET TimeZone = 'UTC'");
        var values = duck.Value($"SELECT string_agg(value::VARCHAR) FROM '{parquet}'");
        return $"{footer.OriginalType(footer.Columns.Single())} {values} {facts.Hint}".TrimEnd();
    }
}
