using System.IO.Compression;
using System.Text;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Simulation;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Cli;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>A part of compressed data is never taken for the whole.</summary>
public sealed class TruncatedFileTests
{
    private static readonly byte[] s_text = Encoding.UTF8.GetBytes($"n\n{string.Join('\n', Enumerable.Range(500, 60))}\n");

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("gz")]
    [InlineData("zst")]
    [InlineData("zip")]
    public async Task Table_CutAtAnyByte_IsRejected(string format)
    {
        var whole = Compress(format);

        Assert.Equal(s_text, await OpenAsync(whole, format));
        for (var length = 1; length < whole.Length; length++)
            await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync(whole[..length], format));
    }

    [Theory]
    [InlineData("gz")]
    [InlineData("zst")]
    public async Task Table_OfSeveralMembers_NeedsAllOfTheLast(string format)
    {
        byte[] whole = [.. Compress(format), .. Compress(format)];

        Assert.Equal(s_text.Concat(s_text), await OpenAsync(whole, format));
        for (var length = (whole.Length / 2) + 1; length < whole.Length; length++)
            await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync(whole[..length], format));
    }

    // As bgzip writes them. Their odd length puts the end of one at each position of the reader's buffer.
    [Fact]
    public void Gzip_OfManyMembers_IsWhole()
    {
        const int Members = 8_200;
        var member = Convert.FromHexString("1f8b08000000000002034b040043beb7e801000000");
        using var stream = Decompression.Gzip(new MemoryStream([.. Enumerable.Repeat(member, Members).SelectMany(bytes => bytes)]));
        using var reader = new StreamReader(stream);

        Assert.Equal(new string('a', Members), reader.ReadToEnd());
        Assert.Equal(-1, stream.ReadByte());
    }

    [Fact]
    public async Task Gzip_PaddedWithZeros_IsWhole() => Assert.Equal(s_text, await OpenAsync([.. Compress("gz"), .. new byte[512]], "gz"));

    [Fact]
    public async Task Zip_WhoseEntryEndsEarly_IsRejected()
    {
        const int CompressedSize = 20;
        var zip = Compress("zip");
        zip[zip.AsSpan().LastIndexOf("PK\u0001\u0002"u8) + CompressedSize] /= 2;

        await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync(zip, "zip"));
    }

    [Theory]
    [InlineData("gz")]
    [InlineData("zlib")]
    [InlineData("deflate")]
    public void Event_CutAtAnyByte_HasNoText(string format)
    {
        var whole = Compress(format);

        Assert.Equal(s_text, EventBodies.Unpack(whole));
        for (var length = 1; length < whole.Length; length++) Assert.Null(EventBodies.Unpack(whole.AsMemory(0, length)));
    }

    [Fact]
    public async Task InputOfAGridOrASimulation_Cut_IsRejected()
    {
        var (cut, store) = (Compress("gz")[..^20], new MemoryStore());
        await store.WriteAsync("datasets", "d/a.gz", new MemoryStream(cut), WriteCondition.None, default);
        await using var input = await new ProgramInputs(store).OpenAsync("d/a.gz", default);

        await Assert.ThrowsAsync<InvalidDataException>(() => input!.CopyToAsync(Stream.Null));
        var error = await Assert.ThrowsAsync<InvalidDataException>(
            async () => await RecordReader.ReadAsync(new MemoryStream(cut), "a.gz", RecordFormat.Of(new(RecordFormat.Lines, 1), "a.gz"),
                default).ToListAsync());
        Assert.Contains("'a.gz' is corrupt or truncated", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Send_CompressedFile_SendsAllOfItsRowsOrNone()
    {
        await using var app = new AppFolder();
        await app.ServeAsync();
        await File.WriteAllBytesAsync(app["whole.csv.gz"], Compress("gz"));
        await File.WriteAllBytesAsync(app["cut.csv.gz"], Compress("gz")[..^20]);

        Assert.Contains("60 events", (await app.TryAsync("send", "events", "whole.csv.gz")).Out, StringComparison.Ordinal);
        Assert.Equal(3, (await app.TryAsync("send", "events", "cut.csv.gz")).ExitCode);
    }

    private static async Task<byte[]> OpenAsync(byte[] content, string format)
    {
        using var folder = TaskFolder.Create();
        var file = folder.File("sent");
        await File.WriteAllBytesAsync(file, content);
        return await File.ReadAllBytesAsync((await Packed.OpenAsync(file, $"a.csv.{format}", folder, default)).File);
    }

    private static byte[] Compress(string format)
    {
        using var bytes = new MemoryStream();
        using (var zip = format == "zip" ? new ZipArchive(bytes, ZipArchiveMode.Create) : null)
        {
            using var stream = format switch
            {
                "gz" => new GZipStream(bytes, CompressionLevel.Optimal),
                "zlib" => new ZLibStream(bytes, CompressionLevel.Optimal),
                "deflate" => new DeflateStream(bytes, CompressionLevel.Optimal),
                "zst" => new ZstdSharp.CompressionStream(bytes),
                _ => zip!.CreateEntry("a.csv").Open(),
            };
            stream.Write(s_text);
        }

        return bytes.ToArray();
    }
}
