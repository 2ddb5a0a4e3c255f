using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Values with more digits than a log's statistics have.</summary>
public sealed class StatisticsTests
{
    [Theory]
    [InlineData("DECIMAL(38,18)", "2.7182818284590455", "2.718281828459045235")]
    [InlineData("DECIMAL(38,18)", "-1e-18", "-0.000000000000000001")]
    [InlineData("DECIMAL(38,2)", "1.2345678901234568e+22", "12345678901234567890123.45")]
    [InlineData("DECIMAL(38,0)", "9007199254740992", "9007199254740993")]
    public void Read_BoundsThatWereDoubles_IncludeTheValue(string type, string written, string value)
    {
        using var duck = new DuckDb();

        var bounds = Bounds(type, written);

        Assert.Equal(true, duck.Value($"select '{value}'::{type} between '{bounds.Min}'::{type} and '{bounds.Max}'::{type}"));
    }

    [Theory]
    [InlineData("DECIMAL(10,2)", "12.5", "12.50")]
    [InlineData("DECIMAL(18,3)", "-0.001", "-0.001")]
    [InlineData("DECIMAL(38,0)", "9223372036854775807", null)]
    [InlineData("DECIMAL(20,0)", "1e20", null)]
    public void Read_Maximum_IsExactWhereShortAndUnknownWhereClamped(string type, string written, string? expected) =>
        Assert.Equal(expected, Bounds(type, written).Max);

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("@", "z", false)]
    [InlineData("@", "z", true)]
    [InlineData("{'at': [@]}", "z.at[1]", false)]
    public async Task Upload_NanosecondsWithAZone_IsStoredUnlessOneWouldBeLost(string shape, string value, bool isRemote)
    {
        using var t = new GrowingDataset(isRemote);

        await UploadAsync("a.parquet", "2026-05-06 07:08:09.123456");
        var error = await Assert.ThrowsAsync<DamagedFileException>(() => UploadAsync("b.parquet", "2026-05-06 07:08:09.123456789"));

        Assert.Contains("Column 'z' has nanoseconds", error.Message, StringComparison.Ordinal);
        Assert.Equal("2026-05-06 07:08:09.123456+00", await t.ReadAsync(value));
        Assert.Empty(await t.LeftoversAsync());

        // DuckDB writes nanoseconds only as local times.
        async Task UploadAsync(string name, string time)
        {
            var file = t.Bed.Folder[name];
            t.Bed.Duck.Write($"select 1 as id, {shape.Replace("@", $"timestamp_ns '{time}'", StringComparison.Ordinal)} as z", file);
            var footer = ParquetAnnotations.WithUtcTimestamps(await FooterReader.ReadAsync(file, name, default))!;
            byte[] bytes = [.. (await File.ReadAllBytesAsync(file))[..^footer.Length], .. footer];
            await t.Writer.WriteAsync("t", name, new MemoryStream(bytes), default, waits: true);
            await t.Writer.CompleteAsync("t", default);
        }
    }

    private static ColumnStatistics Bounds(string type, string number)
    {
        var statistics = $$"""{ "numRecords": 1, "minValues": { "d": {{number}} }, "maxValues": { "d": {{number}} } }""";
        return DeltaStatistics.Read(statistics, [new ColumnSchema("d", type)])!.Columns["d"];
    }
}
