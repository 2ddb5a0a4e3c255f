using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class LineTableTests : IDisposable
{
    private const string Text = "name,\"quoted\n\n  spaces \t\r\n'=1\n\uFEFFé😀\rx\n007\n\nlast";

    private static readonly string[] s_lines = ["name,\"quoted", "", "  spaces \t", "'=1", "\uFEFFé😀\rx", "007", "", "last"];

    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("utf-8", "", "")]
    [InlineData("utf-8", "\uFEFF", "\n")]
    [InlineData("utf-16", "\uFEFF", "\r\n")]
    public async Task Convert_Text_KeepsEveryLineAsWritten(string encoding, string start, string end) =>
        Assert.Equal(s_lines, Lines((await ConvertAsync(Encoding.GetEncoding(encoding).GetBytes(start + Text + end))).Parquet));

    [Fact]
    public async Task Convert_AnotherEncoding_SaysSo()
    {
        var (parquet, facts) = await ConvertAsync(Encoding.Latin1.GetBytes("Viele Grüße aus Köln, schöne Träume\n"));

        Assert.Equal(["Viele Grüße aus Köln, schöne Träume"], Lines(parquet));
        Assert.Contains("--encoding", facts.Hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_ALineAboveTheLimit_IsRejected() => Assert.Contains(
        "Line 2 is longer",
        (await Assert.ThrowsAsync<DamagedFileException>(
            () => ConvertAsync(Encoding.UTF8.GetBytes("a\n" + new string('x', 17 << 20))))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task Convert_ManyLines_HasRowGroupsForSeveralTasks()
    {
        var (parquet, _) = await ConvertAsync(Encoding.UTF8.GetBytes(new string('\n', 250_000)));

        Assert.Equal(
            [122_880, 122_880, 4_240], (await FooterReader.ReadAsync(parquet, "a", default)).RowGroups.Select(group => group.Rows));
    }

    [Fact]
    public async Task ConvertPart_SplitAtAnyByte_HasEachLineOnce()
    {
        var bytes = Encoding.UTF8.GetBytes($"\uFEFF{Text}\n");
        for (var split = 1; split < bytes.Length; split++)
        {
            var (first, lines) = await PartAsync(bytes, isFirst: true, split - 1);
            var (second, rest) = await PartAsync(bytes[(split - 1)..], isFirst: false, bytes.Length - split + 1);

            Assert.Equal(s_lines, lines.Concat(rest));
            Assert.Equal(first.End, split - 1 + second.Start);
        }
    }

    [Fact]
    public async Task ConvertPart_InvalidUtf8_AsksForTheWholeFile() =>
        Assert.Null(await LineTable.TryConvertPartAsync(Write([0x61, 0xFC, 0x0A]), _folder.File("part.parquet"), true, 3, default));

    private async Task<((long Start, long End, long Rows) Part, List<string> Lines)> PartAsync(byte[] bytes, bool isFirst, long length)
    {
        var target = _folder.File($"{Guid.NewGuid():N}.parquet");
        return ((await LineTable.TryConvertPartAsync(Write(bytes), target, isFirst, length, default))!.Value, Lines(target));
    }

    private Task<(string Parquet, TableFacts Facts)> ConvertAsync(byte[] bytes) =>
        TableFile.ConvertAsync(Write(bytes), "a.txt.lines", TextOptions.None, _folder, default);

    private string Write(byte[] bytes)
    {
        File.WriteAllBytes(_folder.File("text"), bytes);
        return _folder.File("text");
    }

    private List<string> Lines(string parquet) => [.. _duck.Rows($"SELECT line FROM '{parquet}'").Select(row => (string)row[0]!)];
}
