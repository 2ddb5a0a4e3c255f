using System.Text;
using ClosedXML.Excel;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>A value is stored as it was written, and whatever is guessed, skipped or changed is reported.</summary>
public sealed class AsWrittenTests : IDisposable
{
    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("n,s\n1,a\n2,\"\"\n3,\n", "n BIGINT, s VARCHAR: 1|a 2| 3|null")]
    [InlineData("\"n\",\"s\"\n\"\",\"a\"\n\"2\",\"\"\n", "n BIGINT, s VARCHAR: null|a 2|")]
    [InlineData("host,kg\n192.168.100.101,1.250\n", "host VARCHAR, kg DOUBLE: 192.168.100.101|1.25")]
    [InlineData("n,phone\n1,+4930123\n", "n BIGINT, phone VARCHAR: 1|+4930123")]
    [InlineData("n,x\n1,Infinity\n2,1.5\n", "n BIGINT, x DOUBLE: 1|inf 2|1.5")]
    [InlineData(",total\n0,1.5\n1,2.5\n", "column1 BIGINT, total DOUBLE: 0|1.5 1|2.5")]
    [InlineData("city name\n\"Bonn, DE\"\n\"Linz, AT\"\n", "city name VARCHAR: Bonn, DE Linz, AT")]
    [InlineData("\"two\nlines\",b\n1,2\n", "two lines BIGINT, b BIGINT: 1|2")]
    [InlineData("n;s\n1;\"Nice\" she said\n", "n BIGINT, s VARCHAR: 1|\"Nice\" she said")]
    public async Task Convert_NothingToGuess_ReportsNothing(string text, string expected) =>
        Assert.Equal((expected, null), await ReadAsync("a.csv", text));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("n,s\n1,a\n,\n\n2,b\n", "n BIGINT, s VARCHAR: 1|a 2|b", "Skipped 2 empty rows")]
    [InlineData("Sales of May\n\nn,s\n1,a\n", "n BIGINT, s VARCHAR: 1|a", "Skipped 2 lines above the table")]
    [InlineData("n,s\n1, a\n2, \n", "n BIGINT, s VARCHAR: 1|a 2|null", "Trimmed spaces around 2 values in 's'")]
    [InlineData("n,s\n1,'=1+1\n", "n BIGINT, s VARCHAR: 1|=1+1", "Removed the apostrophe")]
    [InlineData("n,s\n1,'-5' he said\n", "n BIGINT, s VARCHAR: 1|'-5' he said", "Kept the leading apostrophe of 1 value in 's'")]
    [InlineData("n,s\n1,a\n2\n", "n BIGINT, s VARCHAR: 1|a 2|null", "Filled 1 row with nulls")]
    [InlineData("n,x\n1,NaN\n2,7\n", "n BIGINT, x BIGINT: 1|null 2|7", "Read 1 value in 'x' as null")]
    [InlineData("n,x\n1,+49\n", "n BIGINT, x BIGINT: 1|49", "Dropped the plus sign or leading zeros of 1 value in 'x'")]
    [InlineData("n,x\n1,\"1,2\"\n", "n BIGINT, x DOUBLE: 1|1.2", "Column 'x' is read as numbers with a decimal comma")]
    [InlineData("n,x\n1,\"1,250\"\n", "n BIGINT, x BIGINT: 1|1250", "Commas in 'x' are read as thousands separators")]
    [InlineData("x\n9007199254740993\n1.5\n", "x DECIMAL(38,1): 9007199254740993.0 1.5", "Column 'x' is DECIMAL(38,1)")]
    [InlineData("n,x\n1,0.10000000000000001\n", "n BIGINT, x DOUBLE: 1|0.1", "Column 'x' has more digits than a DOUBLE keeps")]
    [InlineData("t\n2026-01-02 08:00:00.1234567\n", "t TIMESTAMP: 2026-01-02 08:00:00.123456", "Truncated 1 value in 't'")]
    [InlineData("t\n2026-01-02 08:00 -0800\n", "t TIMESTAMP WITH TIME ZONE: 2026-01-02 16:00:00+00", "Converted 1 value in 't' to UTC")]
    [InlineData("d\n01.02.2026\n", "d DATE: 2026-02-01", "Column 'd' is read with the day first")]
    [InlineData("a,A\n1,2\n", "a BIGINT, A_2 BIGINT: 1|2", "Names that repeat got a number: 'A_2'")]
    [InlineData("shop,1,2\na,10,20\n", "shop VARCHAR, 1 BIGINT, 2 BIGINT: a|10|20", "Line 1 is read as the header")]
    [InlineData(",0,1\n0,5,6\n", "column1 BIGINT, 0 BIGINT, 1 BIGINT: 0|5|6", "Line 1 is read as the header")]
    [InlineData("shop,2026-01-01\na,3\n", "shop VARCHAR, 2026-01-01 BIGINT: a|3", "Line 1 is read as the header")]
    [InlineData("a,1,2\nb,3,4\n", "column1 VARCHAR, column2 BIGINT, column3 BIGINT: a|1|2 b|3|4", "Line 1 is read as a row")]
    [InlineData("tags\nx;y\nz;w\n", "tags VARCHAR: x;y z;w", "The file is read as one column")]
    [InlineData("s\na\n\"\"\n", "s VARCHAR: a ", "In 's', \"\" is read as an empty string")]
    public async Task Convert_GuessOrChange_IsReported(string text, string expected, string note)
    {
        var (table, hint) = await ReadAsync("a.csv", text);

        Assert.Equal(expected, table);
        Assert.Contains(note, hint, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n,s\n,\n1, a\n2, \n3,'=1\n", "n BIGINT, s VARCHAR: null|null 1| a 2|  3|'=1")]
    [InlineData("n\n1\n\n2\n", "n BIGINT: 1 null 2")]
    public async Task Convert_KeepingAll_ChangesNothing(string text, string expected) =>
        Assert.Equal((expected, null), await ReadAsync("a.csv", text, new TextOptions { Keep = KeepOptions.All }));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("20260102", "DATE", "2026-01-02")]
    [InlineData("1234567890123456.77", "DECIMAL(18,2)", "1234567890123456.77")]
    [InlineData("1.123456789012345678", "DECIMAL(38,18)", "1.123456789012345678")]
    [InlineData("9.007199254740993e15", "BIGINT", "9007199254740993")]
    [InlineData("12345678901234567890123", "VARCHAR", "12345678901234567890123")]
    [InlineData("12.0", "INTEGER", "12")]
    [InlineData("NaN", "DOUBLE", "nan")]
    [InlineData("0.10000000149011612", "FLOAT", "0.1")]
    public async Task Convert_NumberWithAType_IsExactInCsvAndJson(string value, string type, string expected)
    {
        var options = new TextOptions { Types = TextOptions.ReadTypes($"v={type}") };

        Assert.Equal($"n BIGINT, v {type}: 1|{expected}", (await ReadAsync("a.csv", $"n,v\n1,{value}\n", options)).Table);
        Assert.Equal($"n BIGINT, v {type}: 1|{expected}", (await ReadAsync("a.jsonl", $"{{\"n\":1,\"v\":{value}}}", options)).Table);
    }

    [Theory]
    [InlineData("12.49", "INTEGER")]
    [InlineData("1.005", "DECIMAL(9,2)")]
    [InlineData("300", "TINYINT")]
    [InlineData("0x1F", "INTEGER")]
    [InlineData("9007199254740993", "DOUBLE")]
    [InlineData("2026-01-02 10:00", "DATE")]
    [InlineData("2026", "DATE")]
    [InlineData("10:00:00.1234567", "TIME")]
    [InlineData("[1.5]", "INTEGER[]")]
    public async Task Convert_ValueThatItsTypeWouldChange_IsRefusedWithItsLine(string value, string type)
    {
        var options = new TextOptions { Types = TextOptions.ReadTypes($"v={type}") };

        var error = await Assert.ThrowsAsync<DamagedFileException>(() => ReadAsync("a.csv", $"n,v\n1,\n2,{value}\n", options));

        Assert.Contains("line 3 has '", error.Message, StringComparison.Ordinal);
        Assert.Contains($"in column 'v', which {type} cannot store", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_Options_HoldForEverySpelling()
    {
        var options = new TextOptions(DecimalMark.Point, DateOrder.Mdy);

        Assert.Equal("d DATE, l VARCHAR: 2026-01-02|1,2", (await ReadAsync("a.csv", "d;l\n01.02.2026;1,2\n", options)).Table);
    }

    [Theory]
    [InlineData("a.jsonl", """{"n":7,"items":[{"a":1},{"a":2}]}""")]
    [InlineData("a.json", """[{"n":7,"items":[{"a":1},{"a":2}]}]""")]
    public async Task Convert_OneJsonRecord_IsOneRow(string name, string text) =>
        Assert.Equal(("n BIGINT, items STRUCT(a BIGINT)[]: 7|[{'a': 1}, {'a': 2}]", null), await ReadAsync(name, text));

    [Fact]
    public async Task Convert_JsonObjectAroundItsRows_ReportsWhatIsLeftOut()
    {
        var (table, hint) = await ReadAsync("a.json", """{"page":1,"items":[{"a":1},null,{"a":2}],"next":{"to":"]"}}""");

        Assert.Equal("a BIGINT: 1 2", table);
        Assert.Contains("'items' is read as the rows, and 'page', 'next' beside it are left out", hint, StringComparison.Ordinal);
        Assert.Contains("Skipped 1 null", hint, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"v":{"x":9007199254740993.5,"s":"07"}}""", "v STRUCT(x DECIMAL(38,1), s VARCHAR): {'x': 9007199254740993.5, 's': 07}")]
    [InlineData("""{"v":[1,"a",{"b":2}]}""", """v JSON[]: [1, "a", {"b":2}]""")]
    [InlineData("""{"v":{"a":1,"A":2}}""", "v MAP(VARCHAR, BIGINT): {a=1, A=2}")]
    [InlineData("{\"v\":1}\n{\"v\":[2]}", "v VARCHAR: 1 [2]")]
    public async Task Convert_NestedJson_KeepsEveryValue(string text, string expected) =>
        Assert.Equal(expected, (await ReadAsync("a.jsonl", text)).Table);

    [Theory]
    [InlineData("{\"a\":1}\n{\"a\":1,\"a\":2}", "The object in line 2 has the key 'a' twice")]
    [InlineData("{\"a\":1}\n\n{\"a\":tru}", "Malformed JSON in line 3")]
    [InlineData("[{\"a\":1},\n2]", "Line 2 has a value that is not an object")]
    [InlineData("# exported today\n{\"a\":1}", "Malformed JSON in line 1. Remove comments")]
    [InlineData("[{\"a\":1},", "It ends in line 1, within a value")]
    public async Task Convert_JsonThatWouldLoseAValue_IsRefusedWithItsLine(string text, string cause) => Assert.Contains(
        cause, (await Assert.ThrowsAsync<DamagedFileException>(() => ReadAsync("a.json", text))).Message, StringComparison.Ordinal);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Convert_Workbook_KeepsItsCodes_AndReportsItsConversionsAndErrors()
    {
        using var book = new XLWorkbook();
        XLCellValue[] cells = ["phone", "version", "share", "+4930123", "1.10", 0.5, "+1555", "1.1", XLError.DivisionByZero];
        var sheet = book.AddWorksheet();
        foreach (var (index, value) in cells.Index()) sheet.Cell((index / 3) + 1, (index % 3) + 1).SetValue(value);
        book.SaveAs(_folder.File("a.xlsx"));

        var (table, hint) = await ReadAsync("a.xlsx", TextOptions.None);

        Assert.Equal("phone VARCHAR, version DOUBLE, share DOUBLE: +4930123|1.1|0.5 +1555|1.1|null", table);
        Assert.Contains("Converted 2 values in 'version' from strings", hint, StringComparison.Ordinal);
        Assert.Contains("1 error such as #DIV/0!", hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_Warnings_QuoteNoValue()
    {
        await File.WriteAllTextAsync(_folder.File("a.csv"), "born,kg,date\n6/17/47,70,46357\n6/18/47,secret,46358\n6/19/47,72,46359\n");

        var (_, facts) = await TableFile.ConvertAsync(_folder.File("a.csv"), "a.csv", TextOptions.None, _folder, default);

        Assert.Equal(3, facts.Warnings.Count);
        Assert.All((string[])["6/17/47", "secret", "46357"], value =>
        {
            Assert.Contains(value, facts.Hint, StringComparison.Ordinal);
            Assert.DoesNotContain(facts.Warnings, warning => warning.Contains(value, StringComparison.Ordinal));
        });
    }

    private async Task<(string Table, string? Hint)> ReadAsync(string name, string text, TextOptions? options = null)
    {
        await File.WriteAllBytesAsync(_folder.File(name), Encoding.UTF8.GetBytes(text));
        return await ReadAsync(name, options ?? TextOptions.None);
    }

    private async Task<(string Table, string? Hint)> ReadAsync(string name, TextOptions options)
    {
        var (file, facts) = await TableFile.ConvertAsync(_folder.File(name), name, options, _folder, default);
        var columns = _duck.Rows($"DESCRIBE FROM '{file}'").Select(column => $"{column[0]} {column[1]}");
        var rows = _duck.Rows($"SELECT coalesce(COLUMNS(*)::VARCHAR, 'null') FROM '{file}'").Select(row => string.Join('|', row));
        return ($"{string.Join(", ", columns)}: {string.Join(' ', rows)}", facts.Hint);
    }
}
