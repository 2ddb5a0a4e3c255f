using System.IO.Compression;
using System.Text;
using Apache.Arrow;
using Apache.Arrow.Ipc;
using Apache.Arrow.Types;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>A corrupt file is either read or rejected with a message.</summary>
public sealed class TableFileFuzzTests
{
    private static readonly byte[][] s_texts =
    [
        "id;name;amount;day\r\n1;\"a \"\"b\"\"\";1.012,50;13.01.24 8:00 PM\r\nTotal;;8,00-;3-Jan-2024 08:00:00.5+01:00\r\n"u8.ToArray(),
        "sep=|\nTitle\n\nid|size|at\n1|\"12\\\" pipe\"|0001-01-01T00:00+00:00\n2|\"a\nb\"|9999-12-31 23:59:59Z\n"u8.ToArray(),
        "a,b\n1e3,\"January 3, 2024\"\n"u8.ToArray(),
    ];

    // An explicit encoding selects our own reader. PlainTextTests compares the fast path with it.
    private static readonly TextOptions s_options = TextOptions.None with { Encoding = "utf-8" };

    [Fact]
    [Trait("Tier", "Full")]
    public Task Convert_MutatedText_IsReadOrRejected() => FuzzAsync("a.csv", 300, s_texts);

    [Fact]
    public void Read_ControlCharacterAsSeparator_IsRejected() =>
        Assert.Throws<FormatException>(() => TextDialect.Read(new StringReader("sep=\f\na\n"), Context()));

    [Fact]
    public Task Convert_MutatedJson_IsReadOrRejected() =>
        FuzzAsync("a.json", 25, """[{"id":1,"tags":["a"],"of":{"x":1.5}},{"id":2,"of":null}]"""u8.ToArray());

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Convert_MutatedArchive_IsReadOrRejected()
    {
        using var zstd = new ZstdSharp.Compressor();
        using var gzipped = new MemoryStream();
        await using (var gzip = new GZipStream(gzipped, CompressionMode.Compress)) await gzip.WriteAsync(s_texts[0]);
        using var zipped = new MemoryStream();
        await using (var zip = new ZipArchive(zipped, ZipArchiveMode.Create))
        {
            var entry = zip.CreateEntry("a.csv");
            entry.LastWriteTime = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
            await using var content = await entry.OpenAsync();
            await content.WriteAsync(s_texts[0]);
        }

        await FuzzAsync("a.csv.zip", 300, gzipped.ToArray(), zstd.Wrap(s_texts[0]).ToArray(), zipped.ToArray());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public Task Convert_MutatedAvro_IsReadOrRejected() => FuzzAsync("a.avro", 1_000,
    [
        AvroFiles.Write(AvroFiles.Capture, AvroFiles.Event(1, "a", "{}")), .. AvroTests.Compressed.Values.Select(Convert.FromBase64String),
    ]);

    [Fact]
    public Task Convert_MutatedArrow_IsReadOrRejected() => FuzzAsync("a.arrow", 100, Arrow(), Nested.Arrow(3, isFile: false));

    [Fact]
    public async Task Convert_ArrowStringOffsetOutsideItsBuffer_IsRejected()
    {
        var bytes = Arrow();
        using var duck = new DuckDb();
        using var folder = TaskFolder.Create();
        Assert.Equal(["bc", "de", "longer than twelve", "fg"],
            duck.Rows($"SELECT s, l, v, decode(b) FROM '{await ConvertAsync(bytes)}'")[1]);

        bytes[bytes.AsSpan().IndexOf<byte>([0, 0, 0, 0, 1, 0, 0, 0, 3, 0, 0, 0]) + 11] = 0x30;

        await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(bytes));

        async Task<string> ConvertAsync(byte[] content)
        {
            await File.WriteAllBytesAsync(folder.File("input"), content);
            return (await TableFile.ConvertAsync(folder.File("input"), "a.arrow", TextOptions.None, folder, default)).Parquet;
        }
    }

    [Fact]
    public void TryMoment_OffsetThatLeavesTheCalendar_IsNoTimestamp() =>
        Assert.False(TextValues.TryMoment("0001-01-01T00:00+01:00", DateOrder.Dmy, out _, out _, out _));

    [Fact]
    public Task Check_MutatedArrowSchema_IsAcceptedOrRejected() => Mutations.CheckAsync(
        Mutations.Of(seed: 2, 3_000, Nested.Arrow(3, isFile: true), Nested.Arrow(3, isFile: false)),
        bytes =>
        {
            try
            {
                ArrowSchemaGuard.Check(new MemoryStream(bytes), bytes[0] == 'A');
                return Task.FromResult(true);
            }
            catch (Exception e) when (e is FormatException or InvalidDataException)
            {
                return Task.FromResult(false);
            }
        });

    [Theory]
    [InlineData("\"\"", "\\")]
    [InlineData("\\\"", "\\\\")]
    public void Read_RandomValuesWithEitherEscape_RoundTrip(string quote, string backslash)
    {
        using var folder = new TemporaryFolder();
        var random = new Random(3);
        for (var i = 0; i < 100; i++)
        {
            string[] values = ["a \"b\" c", .. Enumerable.Range(0, 4).Select(_ => $"x{random.GetString("\"\\,;\n a", random.Next(6))}\\")];
            var rows = values.Select(v => $"1,\"{v.Replace("\\", backslash).Replace("\"", quote)}\"\n");
            File.WriteAllText(folder["a.csv"], "n,v\n" + string.Concat(rows));

            var dialect = TextDialect.Read(folder["a.csv"], Encoding.UTF8, Context(), default);

            using var reader = new TextCells(TextEncodings.Read(folder["a.csv"], Encoding.UTF8), dialect);
            var read = new List<string>();
            while (reader.ReadAny()) read.Add(reader[1].Text.ToString());
            Assert.Equal(["v", .. values], read);
        }
    }

    private static ReadContext Context() => new(TextOptions.None, KnownColumns.None);

    private static byte[] Arrow()
    {
        using var batch = new RecordBatch.Builder()
            .Append("n", true, new Int64Array.Builder().Append(1).AppendNull().Build())
            .Append("s", true, new StringArray.Builder().Append("a").Append("bc").Build())
            .Append("l", true, new LargeStringArray.Builder().Append("").Append("de").Build())
            .Append("v", true, new StringViewArray.Builder().Append("short").Append("longer than twelve").Build())
            .Append("b", true, new BinaryArray.Builder().AppendNull().Append("fg"u8).Build())
            .Append("d", true, new Decimal128Array.Builder(new Decimal128Type(9, 2)).Append(1.5m).AppendNull().Build())
            .Build();
        using var content = new MemoryStream();
        using var writer = new ArrowFileWriter(content, batch.Schema);
        writer.WriteRecordBatch(batch);
        writer.WriteEnd();
        return content.ToArray();
    }

    private static Task FuzzAsync(string name, int count, params byte[][] samples) =>
        Mutations.CheckAsync(Mutations.Of(seed: 1, count, samples), async bytes =>
        {
            using var folder = TaskFolder.Create();
            await File.WriteAllBytesAsync(folder.File("input"), bytes);
            try
            {
                var (parquet, _) = await TableFile.ConvertAsync(folder.File("input"), name, s_options, folder, default);
                return (await FooterReader.ReadAsync(parquet, name, default)).Columns.Count > 0;
            }
            catch (DamagedFileException)
            {
                return false;
            }
        });
}
