using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Files are read up to the nesting limit and rejected beyond it. Without the checks, the deepest end the test process.</summary>
public sealed class DeepFileTests
{
    [Theory]
    [InlineData("{\"a\":", "}", 64)]
    [InlineData("{\"a\":", "}", 30_000)]
    [InlineData("[", "]", 64)]
    [InlineData("[", "]", 100_000)]
    [InlineData("[", "", 100_000)]
    public async Task Read_JsonBeyondTheLimit_IsRejectedInEveryForm(string open, string close, int depth)
    {
        var json = $"{{\"c\":{Nested.Text(open, "1", close, depth)}}}";
        var bytes = Encoding.UTF8.GetBytes(json);
        using var zstd = new ZstdSharp.Compressor();
        using var gzipped = new MemoryStream();
        await using (var gzip = new GZipStream(gzipped, CompressionMode.Compress)) await gzip.WriteAsync(bytes);

        await AssertRejectedAsync("a.json", bytes);
        await AssertRejectedAsync("a.json", [.. Encoding.Unicode.GetPreamble(), .. Encoding.Unicode.GetBytes(json)]);
        await AssertRejectedAsync("a.json.gz", gzipped.ToArray());
        await AssertRejectedAsync("a.jsonl.zst", zstd.Wrap(bytes).ToArray());
        await AssertRejectedAsync("a.jsonl", [.. "{\"c\":NaN}\n]]]]\n{\"c\":\"unterminated\\\n"u8, .. bytes]);
    }

    [Theory]
    [InlineData("{\"a\":", "}", 63)]
    [InlineData("[", "]", 16)]
    public async Task Read_JsonAtTheLimit_KeepsItsValue(string open, string close, int depth)
    {
        var value = Nested.Text(open, "1", close, depth);

        var preview = await ReadAsync("a.jsonl", Encoding.UTF8.GetBytes($"{{\"c\":{value},\"s\":\"\\\"{new string('[', 99)}\"}}"));

        Assert.Equal(value, preview.Rows.Single()[0].GetRawText());
    }

    [Fact]
    public Task Read_JsonWithTooManyLevelsOfLists_IsRejected() =>
        AssertRejectedAsync("a.json", Encoding.UTF8.GetBytes($"{{\"c\":{Nested.Arrays(17)}}}"), Nested.ListError);

    [Fact]
    public void Scan_RandomJsonInRandomBlocks_AgreesWithAParser()
    {
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            var (json, depth) = ("0", random.Next(60, 70));
            for (var level = 0; level < depth; level++)
            {
                var text = JsonSerializer.Serialize(random.GetString("[]{}\\\"\n", random.Next(4))).Replace("\\u0022", "\\\"");
                json = random.Next(2) == 0 ? $"[{text},\n{json}]" : $"{{{text}:{json}}}";
            }

            var (scanner, found) = (new JsonDepthScanner(), false);
            foreach (var block in Encoding.UTF8.GetBytes(json).Chunk(random.Next(1, 9))) found = found || scanner.Scan(block) >= 0;

            Assert.Equal(Record.Exception(() => JsonDocument.Parse(json).Dispose()) is not null, found);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Read_ArrowSchema_HasTheSameLimit(bool isFile)
    {
        Assert.Single((await ReadAsync("a.arrow", Nested.Arrow(64, isFile, ofStructs: true))).Columns);
        await AssertRejectedAsync("a.arrow", Nested.Arrow(65, isFile, ofStructs: true));
        await AssertRejectedAsync("a.arrow", Nested.Arrow(17, isFile), Nested.ListError);
    }

    [Fact]
    public async Task Read_ArrowFieldThatContainsItself_IsRejected()
    {
        var bytes = Nested.Arrow(1, isFile: false);
        var column = Follow(Child(Child(Follow(8), 2), 1) + 4);
        var firstChild = Child(column, 5) + 4;
        BitConverter.TryWriteBytes(bytes.AsSpan(firstChild), column - firstChild);

        await AssertRejectedAsync("a.arrow", bytes);

        int Follow(int at) => at + BitConverter.ToInt32(bytes, at);

        int Child(int table, int field) =>
            Follow(table + BitConverter.ToInt16(bytes, table - BitConverter.ToInt32(bytes, table) + 4 + (2 * field)));
    }

    [Theory]
    [InlineData("", "[]", 16, Nested.ListError)]
    [InlineData("STRUCT(a ", ")", 64, Nested.Error)]
    [InlineData("MAP(INTEGER, ", ")", 16, Nested.ListError)]
    public async Task Read_ParquetSchema_HasTheSameLimit(string open, string close, int limit, string error)
    {
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        foreach (var depth in (int[])[limit, limit + 1])
            duck.Write($"SELECT NULL::{Nested.Text(open, "INTEGER", close, depth)} AS c", folder[$"{depth}.parquet"]);

        Assert.Equal(1, (await FooterReader.ReadAsync(folder[$"{limit}.parquet"], "a", default)).Rows);
        await AssertRejectedAsync("a.parquet", await File.ReadAllBytesAsync(folder[$"{limit + 1}.parquet"]), error);
    }

    [Theory]
    [InlineData("[", "]")]
    [InlineData("{\"a\":", "}")]
    public async Task Read_ParquetVariantValue_HasTheSameLimit(string open, string close)
    {
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        foreach (var depth in (int[])[64, 65])
        {
            var values = $"['1', '2', '3', null, '{Nested.Text(open, "1", close, depth)}']";
            duck.Write($"SELECT unnest({values})::JSON::VARIANT AS v", folder[$"{depth}.parquet"]);
        }

        await VariantGuard.CheckAsync(folder["64.parquet"], "a", default);
        await AssertRejectedAsync("a.parquet", await File.ReadAllBytesAsync(folder["65.parquet"]));
    }

    [Fact]
    public Task Read_RequestedTypeBeyondTheLimit_IsRejected() => AssertRejectedAsync(
        "a.csv", "a\n1\n"u8.ToArray(), Nested.Error,
        TextOptions.None with { Types = TextOptions.ReadTypes(Nested.Text("", "a=INT", "[]", 4_000)) });

    private static async Task AssertRejectedAsync(string name, byte[] content, string error = Nested.Error, TextOptions? options = null) =>
        Assert.Contains(error, (await Assert.ThrowsAnyAsync<StorageException>(() => ReadAsync(name, content, options))).Message);

    private static Task<TablePreview> ReadAsync(string name, byte[] content, TextOptions? options = null) =>
        TablePreviews.ReadAsync(name, new MemoryStream(content), isPart: false, top: 9, options ?? TextOptions.None, default);
}
