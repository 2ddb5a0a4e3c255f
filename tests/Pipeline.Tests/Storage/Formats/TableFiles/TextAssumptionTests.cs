using System.Text;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Centuries and escapes, which a text file does not declare, are reported.</summary>
public sealed class TextAssumptionTests
{
    [Theory]
    [InlineData("a.csv", "k,built\nx,6/17/47\ny,12/30/99\n", "'6/17/47' becomes 2047-06-17")]
    [InlineData("a.csv", "k,built\nx,1947-06-17\ny,17-Jun-50\n", "'17-Jun-50' becomes 1950-06-17")]
    [InlineData("a.csv", "k;built\nx;17.06.49 08:00:00.1234\n", "'17.06.49 08:00:00.1234' becomes 2049-06-17")]
    [InlineData("a.csv", "k,built\nx,24-01-15\n", "'24-01-15' becomes 2015-01-24")]
    [InlineData("a.json", """[{"built":"06-17-47"}]""", "'06-17-47' becomes 2047-06-17")]
    public async Task Read_TwoDigitYear_ReportsTheCentury(string name, string text, string example) =>
        Assert.Contains($"Two-digit years in 'built' are read as 1950 to 2049: {example}.", (await ReadAsync(text, name)).File.Hint);

    [Fact]
    public async Task Read_TwoDigitYearAfterManyRows_IsReportedBesideOtherHints()
    {
        var text = new StringBuilder().Insert(0, "5 kg,6/17/1947\n", 500).Insert(0, "weight,built\n").Append("7 kg,6/18/47\n");

        var hint = (await ReadAsync(text.ToString(), types: "built=DATE")).File.Hint;

        Assert.Contains("'6/18/47' becomes 2047-06-18", hint);
        Assert.Contains("its numbers include 'kg'", hint);
    }

    [Theory]
    [InlineData("k,built\nx,6/17/1947\ny,17-Jun-1947\n", "")]
    [InlineData("k,built\nx,1947/6/7\n", "")]
    [InlineData("k,built\nx,6/17/47\n", "built=VARCHAR")]
    public async Task Read_NoCenturyGuessed_HasNoHint(string text, string types) =>
        Assert.Null((await ReadAsync(text, types: types)).File.Hint);

    [Theory]
    [InlineData("id,size\n1,\"12\\\" pipe\"\n", "1|12\" pipe")]
    [InlineData("id,size,note\n1,\"12\\\" pipe, steel\",ok\n2,\"plain\",ok\n", "1|12\" pipe, steel|ok 2|plain|ok")]
    [InlineData("id;size\r\n1;\"12\\\"\"\r\n2;\"13\\\"\"\r\n", "1|12\" 2|13\"")]
    [InlineData("id,size\n1,\"\\\"a\\\",\nb\"\n2,\"C:\\\\new\\\\\"\n3,\"a\\tb\"\n4,c\\\\d\n", "1|\"a\",\nb 2|C:\\new\\ 3|a\\tb 4|c\\\\d")]
    public async Task Read_BackslashEscapes_AreDecodedAndReported(string text, string rows)
    {
        var preview = await ReadAsync(text);

        Assert.Equal(rows, Rows(preview));
        Assert.StartsWith("The file uses backslash escapes", preview.File.Hint);
    }

    [Theory]
    [InlineData("id,path,n\n1,\"C:\\dir\\\",2\n3,\"\\\\host\\\",4\n", "1|C:\\dir\\|2 3|\\\\host\\|4")]
    [InlineData("id,json\n1,\"{\"\"a\"\":\"\"x\\\"\"y\"\"}\"\n", "1|{\"a\":\"x\\\"y\"}")]
    [InlineData("id;path\n1,5;\"C:\\dir\\\"\n", "1.5|C:\\dir\\")]
    public async Task Read_BackslashInStandardCsv_IsData(string text, string rows)
    {
        var preview = await ReadAsync(text);

        Assert.Equal(rows, Rows(preview));
        Assert.Null(preview.File.Hint);
    }

    [Fact]
    public async Task Read_BothKindsOfEscapes_Warns() => Assert.Contains(
        "quoting is inconsistent", (await ReadAsync("id,size\n1,\"a \\\"b\\\" c\"\n2,\"a \"\"b\"\" c\"\n")).File.Hint);

    [Fact]
    public async Task Read_OnlyEscapeAtTheEndOfALargeFile_IsDecoded()
    {
        var text = new StringBuilder().Insert(0, $"1,\"{new string('x', 1_000)} pipe\"\n", 1_200).Insert(0, "id,size\n")
            .Append("2,\"12\\\" pipe\"\n");

        Assert.EndsWith("x pipe 2|12\" pipe", Rows(await ReadAsync(text.ToString())));
    }

    [Fact]
    public async Task Read_HeaderEscapedForExcel_HasTheOriginalNames() =>
        Assert.Equal(["'id", "=2+2"], (await ReadAsync("'id,'=2+2\n1,2\n")).Columns.Select(c => c.Name));

    private static string Rows(TablePreview preview) => string.Join(' ', preview.Rows.Select(r => string.Join('|', r.EnumerateArray())));

    private static Task<TablePreview> ReadAsync(string text, string name = "a.csv", string types = "") => TablePreviews.ReadAsync(
        name, new MemoryStream(Encoding.UTF8.GetBytes(text)), isPart: false, top: 100_000,
        TextOptions.None with { Types = TextOptions.ReadTypes(types) }, default);
}
