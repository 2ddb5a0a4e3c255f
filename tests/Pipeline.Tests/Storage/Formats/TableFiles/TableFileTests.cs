using System.IO.Compression;
using System.Text;
using Apache.Arrow;
using Apache.Arrow.Compression;
using Apache.Arrow.Ipc;
using Apache.Arrow.Types;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Tables in the other formats in which people have them, compressed or not.</summary>
public sealed class TableFileTests : IDisposable
{
    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("{\"id\":1,\"city\":\"Köln\"}\n{\"id\":2}\n", "id BIGINT, city VARCHAR: 1|Köln 2|null")]
    [InlineData("[{\"id\":1,\"city\":\"Köln\"},{\"id\":2.5,\"city\":\"0042\"}]", "id DOUBLE, city VARCHAR: 1.0|Köln 2.5|0042")]
    [InlineData("{\"@odata.context\":\"x\",\"value\":[{\"id\":1,\"city\":\"Köln\"},{\"id\":2,\"city\":null}]}", "id BIGINT, city VARCHAR: 1|Köln 2|null")]
    [InlineData("[{\"id\":1,\"at\":\"2026-01-02T08:00:00\",\"tags\":[\"a\"],\"of\":{\"x\":1}}]", "id BIGINT, at TIMESTAMP, tags VARCHAR[], of STRUCT(x BIGINT): 1|2026-01-02 08:00:00|[a]|{'x': 1}")]
    public async Task Convert_Json_HasAColumnForEachName(string json, string expected)
    {
        Assert.Equal(expected, await ReadAsync("a.json", Encoding.UTF8.GetBytes(json)));
        Assert.Equal(expected, await ReadAsync("a.json", [.. Encoding.Unicode.GetPreamble(), .. Encoding.Unicode.GetBytes(json)]));
        Assert.Equal(expected, await ReadAsync("a.json.gz", await GzipAsync([.. Encoding.UTF8.GetPreamble(), .. Encoding.UTF8.GetBytes(json)])));
    }

    // What stands in quotes becomes a number only if nothing is lost.
    [Theory]
    [InlineData("\"12.5\" \"1000\" null", "DOUBLE", "12.5 1000.0 null")]
    [InlineData("\"12.50\" \"8.00\"", "DECIMAL(15,2)", "12.50 8.00")]
    [InlineData("\"12.5\" \"1,000\"", "VARCHAR", "12.5 1,000")]
    [InlineData("\"+4930123\" \"+1555\"", "VARCHAR", "+4930123 +1555")]
    [InlineData("\"1E5\" \"7\"", "VARCHAR", "1E5 7")]
    [InlineData("\"1.10\" \"1.1\"", "VARCHAR", "1.10 1.1")]
    [InlineData("\"1.0\" \"1\"", "VARCHAR", "1.0 1")]
    [InlineData("\"5\" \"-\"", "VARCHAR", "5 -")]
    [InlineData("-1 1", "BIGINT", "-1 1")]
    [InlineData("1.5 NaN \"-Infinity\"", "DOUBLE", "1.5 nan -inf")]
    [InlineData("12345678901234567890123 -1", "DECIMAL(38,0)", "12345678901234567890123 -1")]
    [InlineData("\"infinity\" \"2026-01-02T08:00:00\"", "TIMESTAMP", "infinity 2026-01-02 08:00:00")]
    [InlineData("\"007\" \"8\"", "VARCHAR", "007 8")]
    [InlineData("\"13/02/2026\" \"01/02/2026\"", "DATE", "2026-02-13 2026-02-01")]
    [InlineData("5 \"n/a\" 7", "BIGINT", "5 null 7")]
    [InlineData("5 \"x\"", "VARCHAR", "5 x")]
    [InlineData("\"true\" \"FALSE\"", "BOOLEAN", "true false")]
    [InlineData("\"\" \"-\" \"a,b\"", "VARCHAR", " - a,b")]
    public async Task Convert_JsonWithValuesInQuotes_HasTheirTypes(string values, string type, string expected)
    {
        var file = await ConvertAsync("a.jsonl", Encoding.UTF8.GetBytes(string.Join('\n', values.Split(' ').Select((v, i) => $"{{\"n\":{i},\"the value\":{v},\"of\":{{\"x\":1}}}}"))));

        Assert.Equal($"n BIGINT, the value {type}, of STRUCT(x BIGINT)", string.Join(", ", _duck.Rows($"DESCRIBE FROM '{file}'").Select(r => $"{r[0]} {r[1]}")));
        Assert.Equal(expected, string.Join(' ', _duck.Rows($"SELECT coalesce(\"the value\"::VARCHAR, 'null') FROM '{file}' ORDER BY n").Select(r => r[0])));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Convert_JsonWithManyNumbersInQuotes_KeepsEachInItsRow()
    {
        var json = string.Join('\n', Enumerable.Range(0, 300_000).Select(i => i % 3 == 0 ? $"{{\"n\":{i}}}" : $"{{\"n\":{i},\"v\":\"{i}\"}}"));
        var file = await ConvertAsync("a.jsonl", Encoding.UTF8.GetBytes(json));
        Assert.Equal([300_000L, 200_000L, 0L], _duck.Rows($"SELECT count(*), count(v), count(*) FILTER (v IS DISTINCT FROM CASE WHEN n % 3 > 0 THEN n END) FROM '{file}'").Single());
    }

    [Fact]
    public async Task Convert_JsonWithADayInTwoMonths_AsksWhich()
    {
        var json = "[{\"day\":\"01/02/2026\"}]"u8.ToArray();
        Assert.Contains("Column 'day': '01/02/2026' could be day first or month first.",
            (await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync("a.json", json))).Message, StringComparison.Ordinal);
        Assert.Equal("day DATE: 2026-01-02", await ReadAsync("a.json", json, new TextOptions(DateOrder: DateOrder.Mdy)));
        Assert.Equal("day VARCHAR: 01/02/2026", await ReadAsync("a.json", json, TextOptions.None with { Types = TextOptions.ReadTypes("day=VARCHAR") }));
    }

    // The type of a field may change behind any number of rows.
    [Fact]
    public async Task Convert_JsonWhoseLastObjectDiffers_HasATypeForAll()
    {
        var json = new StringBuilder().Insert(0, "{\"a\":1}\n", 50_000).Append("{\"a\":1.5,\"b\":\"x\"}\n");
        var file = await ConvertAsync("a.jsonl", Encoding.UTF8.GetBytes(json.ToString()));
        Assert.Equal([50_001L, 50_001.5, "x"], _duck.Rows($"SELECT count(*), sum(a), max(b) FROM '{file}'").Single());
    }

    [Theory]
    [InlineData("a.json", "{\"a\":1", "")]
    [InlineData("a.json", "[1, 2]", "It contains no objects")]
    [InlineData("a.zip", "PK\u0003\u0004 no archive", "")]
    [InlineData("a.arrow", "ARROW1 and no more", "It is not a readable Arrow file")]
    [InlineData("a.feather", "something else", "It is not a readable Arrow file")]
    public async Task Convert_WhatIsNoTable_SaysSo(string name, string content, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(name, Encoding.UTF8.GetBytes(content)))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Convert_Zip_TakesTheOneTableInIt()
    {
        Assert.Equal("a BIGINT: 1", await ReadAsync("data.zip", Zip(("folder/a.csv", "a\n1\n"), ("readme.txt", "x"), ("__MACOSX/._a.csv", "x"))));
        var mixed = await Assert.ThrowsAsync<DamagedFileException>(
            () => ConvertAsync("data.zip", Zip(("a.csv", "a\n1\n"), ("b.csv", "b\n1\n"))));
        Assert.Contains("a.csv and b.csv differ", mixed.Message, StringComparison.Ordinal);
        Assert.Contains("only readme.txt", (await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync("data.zip", Zip(("readme.txt", "x"))))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_Zstd_IsUnpacked()
    {
        using var zstd = new ZstdSharp.Compressor();
        Assert.Equal("a BIGINT: 1", await ReadAsync("a.csv.zst", zstd.Wrap("a\n1\n"u8).ToArray()));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(CompressionCodecType.Lz4Frame)]
    [InlineData(CompressionCodecType.Zstd)]
    public async Task Convert_Arrow_KeepsValuesAndTypes(CompressionCodecType? compression)
    {
        var texts = new StringArray.Builder().Append("a").AppendNull().Append("c").Build();
        var lists = new ListArray.Builder(Int32Type.Default);
        lists.Append();
        ((Int32Array.Builder)lists.ValueBuilder).Append(1).Append(2);
        lists.AppendNull().Append();
        var batch = new RecordBatch.Builder()
            .Append("big", true, new Int64Array.Builder().Append(9007199254740993).AppendNull().Append(-1).Build())
            .Append("x", true, new DoubleArray.Builder().Append(0.1).Append(double.NaN).AppendNull().Build())
            .Append("text", true, texts)
            .Append("word", true, new DictionaryArray(new DictionaryType(Int8Type.Default, StringType.Default, false), new Int8Array.Builder().Append(2).Append(0).AppendNull().Build(), texts))
            .Append("day", true, new Date32Array.Builder().Append(new DateTime(2026, 1, 2)).AppendNull().AppendNull().Build())
            .Append("at", true, new TimestampArray.Builder(new TimestampType(TimeUnit.Microsecond, "UTC")).Append(new DateTimeOffset(2026, 1, 2, 8, 0, 0, TimeSpan.FromHours(2))).AppendNull().AppendNull().Build())
            .Append("price", true, new Decimal128Array.Builder(new Decimal128Type(20, 2)).Append(12.50m).AppendNull().AppendNull().Build())
            .Append("bytes", true, new BinaryArray.Builder().Append([1, 255]).AppendNull().AppendNull().Build())
            .Append("list", true, lists.Build())
            .Build();
        using var content = new MemoryStream();
        using (var writer = new ArrowFileWriter(content, batch.Schema, leaveOpen: true, new IpcOptions { CompressionCodecFactory = new CompressionCodecFactory(), CompressionCodec = compression }))
        {
            await writer.WriteRecordBatchAsync(batch);
            await writer.WriteEndAsync();
        }

        Assert.Equal(
            "big BIGINT, x DOUBLE, text VARCHAR, word VARCHAR, day DATE, at TIMESTAMP WITH TIME ZONE, price DECIMAL(20,2), bytes BLOB, list INTEGER[]: "
            + "9007199254740993|0.1|a|c|2026-01-02|2026-01-02 06:00:00+00|12.50|\\x01\\xFF|[1, 2] null|nan|null|a|null|null|null|null|null -1|null|c|null|null|null|null|null|[]",
            await ReadAsync("a.feather", content.ToArray()));
    }

    [Theory]
    [InlineData("id=VARCHAR", "id VARCHAR, amount DOUBLE, day DATE: 007|1234.5|2026-02-01 8|2.25|2026-02-13")]
    [InlineData("id=INTEGER,amount=DECIMAL(12,2)", "id INTEGER, amount DECIMAL(12,2), day DATE: 7|1234.50|2026-02-01 8|2.25|2026-02-13")]
    [InlineData("DAY=timestamp", "id VARCHAR, amount DOUBLE, day TIMESTAMP: 007|1234.5|2026-02-01 00:00:00 8|2.25|2026-02-13 00:00:00")]
    public async Task Convert_TypesThatAreAskedFor_AreThoseOfTheColumns(string types, string expected) =>
        Assert.Equal(expected, await ReadAsync("a.csv", "id;amount;day\n007;1.234,50;01.02.2026\n8;2,25;13.02.2026\n"u8.ToArray(), TextOptions.None with { Types = TextOptions.ReadTypes(types) }));

    [Fact]
    public async Task Convert_NumbersThatAreToBeDates_CountDaysAsExcelDoes() =>
        Assert.Equal("day DATE, at TIMESTAMP: 2026-12-01|2026-12-01 10:00:00", await ReadAsync("a.csv", "day,at\n46357,46357.4166666667\n"u8.ToArray(), TextOptions.None with { Types = TextOptions.ReadTypes("day=DATE,at=TIMESTAMP") }));

    [Theory]
    [InlineData("a=DATE", "Cannot convert to the requested types")]
    [InlineData("b=DATE", "There is no column 'b'")]
    [InlineData("a=DATE); DROP", "")]
    public async Task Convert_TypesThatCannotBe_AreRefused(string types, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<Exception>(() => ReadAsync("a.csv", "a\nx\n"u8.ToArray(), TextOptions.None with { Types = TextOptions.ReadTypes(types) }))).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(0, "column1 VARCHAR, column2 VARCHAR: a|b 1|2")]
    [InlineData(1, "a BIGINT, b BIGINT: 1|2")]
    [InlineData(2, "1 VARCHAR, 2 VARCHAR: ")]
    public async Task Convert_AHeaderThatIsTold_IsTaken(int line, string expected) =>
        Assert.Equal(expected, await ReadAsync("a.csv", "a,b\n1,2\n"u8.ToArray(), TextOptions.None with { Header = line }));

    private static byte[] Zip(params (string Name, string Content)[] files)
    {
        using var content = new MemoryStream();
        using (var archive = new ZipArchive(content, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (var (name, text) in files)
            {
                using var writer = new StreamWriter(archive.CreateEntry(name).Open());
                writer.Write(text);
            }
        }

        return content.ToArray();
    }

    private static async Task<byte[]> GzipAsync(byte[] bytes)
    {
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionMode.Compress)) await gzip.WriteAsync(bytes);
        return packed.ToArray();
    }

    private async Task<string> ConvertAsync(string name, byte[] content, TextOptions? options = null)
    {
        var file = _folder.File(name);
        await File.WriteAllBytesAsync(file, content);
        return (await TableFile.ConvertAsync(file, name, options ?? TextOptions.None, _folder, default)).Parquet;
    }

    private async Task<string> ReadAsync(string name, byte[] content, TextOptions? options = null)
    {
        var file = await ConvertAsync(name, content, options);
        var columns = _duck.Rows($"DESCRIBE FROM '{file}'").Select(r => ((string)r[0]!, (string)r[1]!)).ToList();
        var rows = _duck.Rows($"SELECT {string.Join(", ", columns.Select(c => $"CAST(\"{c.Item1}\" AS VARCHAR)"))} FROM '{file}'").Select(r => string.Join('|', r.Select(v => v ?? "null")));
        return $"{string.Join(", ", columns.Select(c => $"{c.Item1} {c.Item2}"))}: {string.Join(' ', rows)}";
    }
}
