using System.IO.Compression;
using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Tables as people and programs save them in text: the same rows as in a clean file, or a message that names the cause.</summary>
public sealed class TextTableTests : IDisposable
{
    private const string Clean = "id,customer,amount,ordered\n1,Müller,1012.50,2024-01-03\n2,O'Neil,8.00,2024-01-14\n3,\"Smith, J\",99.95,2024-02-01\n";
    private const string Types = "id BIGINT, customer VARCHAR, amount DOUBLE, ordered DATE";
    private const string Rows = "1|Müller|1012.5|2024-01-03 2|O'Neil|8.0|2024-01-14 3|Smith, J|99.95|2024-02-01";

    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(Clean)]
    [InlineData("id;customer;amount;ordered\r\n1;Müller;1.012,50;03.01.2024\r\n2;O'Neil;8,00;14.01.2024\r\n3;Smith, J;99,95;01.02.2024\r\n")] // a German Excel
    [InlineData("id\tcustomer\tamount\tordered\n1\tMüller\t1 012.50\t1/3/2024\n2\tO'Neil\t8.00\t1/14/2024\n3\tSmith, J\t99.95\t2/1/2024")]
    [InlineData("sep=|\nid|customer|amount|ordered\n1|Müller|1,012.50|3-Jan-2024\n2|O'Neil|8.00|14-Jan-2024\n3|Smith, J|99.95|1-Feb-2024\n")]
    [InlineData("Orders of the year,,,\n,,,\nid,customer,amount,ordered,\n\n1,Müller,1012.50,\"January 3, 2024\",\n2,O'Neil,8.00,\"January 14, 2024\",\n,,,,\n3,\"Smith, J\",99.95,\"February 1, 2024\",\n")]
    [InlineData("id, customer, amount, ordered\n1, Müller, 1012.50, 2024/01/03\n2, O'Neil, 8.00, 2024/01/14\n3, \"Smith, J\", 99.95, 2024/02/01\n")]
    [InlineData("\"id\",\"customer\",\"amount\",\"ordered\"\r\"1\",\"Müller\",\"1012.50\",\"03/01/24\"\r\"2\",\"O'Neil\",\"8.00\",\"14/01/24\"\r\"3\",\"Smith, J\",\"99.95\",\"01/02/24\"\r")] // an old Mac
    public async Task Convert_OneTableInManyForms_GivesTheSameRows(string text)
    {
        var file = await ConvertAsync(Encoding.UTF8.GetBytes(text));

        Assert.Equal(Types, TypesOf(file));
        Assert.Equal(Rows, RowsOf(file));
    }

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16", false)]
    [InlineData("utf-16BE", true)]
    [InlineData("windows-1252", false)]
    [InlineData("iso-8859-15", false)]
    public async Task Convert_OneTableInManyEncodings_GivesTheSameRows(string name, bool mark)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        var encoding = Encoding.GetEncoding(name);
        byte[] bytes = [.. mark ? encoding.GetPreamble() : [], .. encoding.GetBytes(Clean)];
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionMode.Compress)) await gzip.WriteAsync(bytes);

        Assert.Equal(Rows, RowsOf(await ConvertAsync(bytes)));
        Assert.Equal(Rows, RowsOf(await ConvertAsync(packed.ToArray(), name: "a.csv.gz")));
    }

    [Theory]
    [InlineData("a.csv", "utf-8", "city,n\nKöln,1\n")]
    [InlineData("a.csv", "us-ascii", "city,n\nKöln,1\n")]
    [InlineData("a.csv", "shift_jis", "city,n\nCafé,1\n")]
    [InlineData("a.jsonl", "utf-8", "{\"city\":\"Köln\"}\n")]
    [InlineData("a.log", "utf-8", "Köln\n")]
    public async Task Convert_AByteThatTheGivenEncodingLacks_IsRejected(string name, string encoding, string text)
    {
        var options = TextOptions.None with { Encoding = encoding };

        var e = await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(Encoding.Latin1.GetBytes(text), options, name));

        Assert.Contains("--encoding", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", "Müller")]
    [InlineData("latin1", "Müller")]
    [InlineData("latin1", "a\u00A0b")]
    public async Task Convert_ShortTextThatTheDetectorAloneMisreads_KeepsItsLetters(string encoding, string value) =>
        Assert.Equal($"{value}|1", RowsOf(await ConvertAsync(Encoding.GetEncoding(encoding).GetBytes($"name,n\n{value},1\n"))));

    [Fact]
    public async Task Convert_FirstRowOfALargeText_IsRead()
    {
        var text = new string('x', 300_000);

        Assert.Equal($"1|{text} 2|{text}", RowsOf(await ConvertAsync(Encoding.UTF8.GetBytes($"n,text\n1,{text}\n2,{text}\n"))));
    }

    [Fact]
    public async Task Convert_QuotesThatAreInches_StayInTheValues()
    {
        Assert.Equal("5\" pipe|1 6\" \"new\" pipe|2 7\"|3", RowsOf(await ConvertAsync("what;n\n5\" pipe;1\n6\" \"new\" pipe;2\n7\";3\n"u8.ToArray())));
        var late = new StringBuilder("what;n\n").Insert(7, "pipe;1\n", 50_000).Append("5\" pipe;2\nend;3\n");

        Assert.Equal(1L, _duck.Value($"SELECT count(*) FROM '{await ConvertAsync(Encoding.UTF8.GetBytes(late.ToString()))}' WHERE what = '5\" pipe' AND n = 2"));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task Convert_TwoInchMarksInOneColumn_KeepTheRowsBetweenThem(string encoding)
    {
        var text = "what,n\nframe 7\" oak,1\n\"lamp, red\",2\npipe 12\" steel,3\n\"Nice\" bag,4\n";

        var file = await ConvertAsync(Encoding.GetEncoding(encoding).GetBytes(text));

        Assert.Equal("frame 7\" oak|1 lamp, red|2 pipe 12\" steel|3 \"Nice\" bag|4", RowsOf(file));
    }

    [Fact]
    public async Task Convert_UnquotedFileWithALeadingQuote_KeepsEveryRowAndQuote() => Assert.Equal(
        "\"big frame|1 lamp|2 pipe 12\" steel|3",
        RowsOf(await ConvertAsync("what\tn\n\"big frame\t1\nlamp\t2\npipe 12\" steel\t3\n"u8.ToArray())));

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Convert_RowBeyondTheLimit_IsRejected()
    {
        var text = $"a,b\n1,2\n3,\"{new string('x', 17 << 20)}";

        var e = await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(Encoding.UTF8.GetBytes(text)));

        Assert.Contains("A row is larger than 16 MB.", e.Message, StringComparison.Ordinal);
    }

    // What a value looks like is not what it is: postcodes, article numbers, versions, identifiers.
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("01067 80331", "VARCHAR", "01067 80331")]
    [InlineData("4006381333931 1", "BIGINT", "4006381333931 1")]
    [InlineData("12345678901234567890 1", "VARCHAR", "12345678901234567890 1")]
    [InlineData("1.2.3 1.10.0", "VARCHAR", "1.2.3 1.10.0")]
    [InlineData("1e3 2.5", "DOUBLE", "1000.0 2.5")]
    [InlineData("NA DE", "VARCHAR", "NA DE")]
    [InlineData("NA 5 - 7", "BIGINT", "null 5 null 7")]
    [InlineData("TRUE false", "BOOLEAN", "true false")]
    [InlineData("2024-01-03T10:00:00Z 2024-01-03T12:30:00+02:00", "TIMESTAMP WITH TIME ZONE", "2024-01-03 10:00:00+00 2024-01-03 10:30:00+00")]
    [InlineData("2024-01-03T10:00:00.123456 2024-01-03", "TIMESTAMP", "2024-01-03 10:00:00.123456 2024-01-03 00:00:00")]
    [InlineData("1,234,567 12", "BIGINT", "1234567 12")]
    [InlineData("5 5%", "VARCHAR", "5 5%")]
    [InlineData("１２．５ ３ -1", "DOUBLE", "12.5 3.0 -1.0")]
    [InlineData("\u22125 7- 8", "BIGINT", "-5 -7 8")]
    [InlineData("２０２６-０１-０２ 2026-01-03", "DATE", "2026-01-02 2026-01-03")]
    public async Task Convert_Values_HaveTheTypeThatHoldsAllOfThem(string values, string type, string expected)
    {
        var file = await ConvertAsync(Encoding.UTF8.GetBytes($"k;v\n{string.Join('\n', values.Split(' ').Select(v => $"x;{v}"))}\n"));

        Assert.Equal($"k VARCHAR, v {type}", TypesOf(file));
        Assert.Equal(expected.Replace(' ', '|'), string.Join('|', _duck.Rows($"SELECT coalesce(v::VARCHAR, 'null') FROM '{file}'").Select(r => r[0])).Replace(' ', '|'));
    }

    [Theory]
    [InlineData("a,,A,b\n1,2,3,4\n", "a BIGINT, column2 BIGINT, A_2 BIGINT, b BIGINT")]
    [InlineData("1,x,2.5\n2,y,3.5\n", "column1 BIGINT, column2 VARCHAR, column3 DOUBLE")]
    [InlineData("region,2023,2024\nnorth,10,12.5\n", "region VARCHAR, 2023 BIGINT, 2024 DOUBLE")]
    [InlineData("\"two\nlines\",b\n1,2\n", "two lines BIGINT, b BIGINT")]
    [InlineData("name\nx\ny\n", "name VARCHAR")]
    [InlineData("a,b\n", "a VARCHAR, b VARCHAR")]
    [InlineData("```csv\na,b\n1,2\n```\n", "a BIGINT, b BIGINT")]
    [InlineData("company,sales\nShell,3\nTotal,4\n", "company VARCHAR, sales BIGINT")]
    public async Task Convert_Names_AreThoseOfTheFirstFullRow(string text, string types) => Assert.Equal(types, TypesOf(await ConvertAsync(Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("k;day\nx;01/02/2026\n", "Column 'day': '01/02/2026' could be day first or month first.")]
    [InlineData("k;price\nx;1,234\n", "Column 'price': '1,234' could be 1234 or 1.234.")]
    [InlineData("price;other\n1,234;2,5\n", "Column 'price': '1,234' could be 1234 or 1.234.")]
    [InlineData("weight,sizes\n1.250,\"1,2\"\n", "Column 'weight': '1.250' could be 1.25 or 1250.")]
    [InlineData("a,b\n1,2\n3,4,5\n", "Line 3 has 3 values, but the table has 2 columns.")]
    [InlineData("a,b\n1,\"2\n3,4\n", "Unterminated quote in line 2.")]
    [InlineData("a,b\n1,2\n3,\"cut", "Unterminated quote in line 3.")]
    [InlineData("a,b\n1,x\n2,y\n3,\"cut", "Unterminated quote in line 4.")]
    [InlineData("a,b\n\"big frame,1\n12\" pipe,2\n\"lamp, red\",3\n", "A value in line 2 begins with a quote, but no quote closes")]
    [InlineData("a,b\n\"frame 7\" oak\",1\n\"lamp\",2\n", "A value in line 2 begins with a quote, but no quote closes")]
    [InlineData("a,b\nw,0\nx,1\ny,2\n\"7\" oak\",3\n\"8\"\" elm\",4\n", "A value in line 5 begins with a quote, but no quote closes")]
    [InlineData("a;b\n\"x;1\ny;2\nz;3\nw;4\n5;\"two\nlines\"\n", "Line 7 has a quote and too few values")]
    [InlineData("shop;sales\na;1,5\nb;2,5\nTotal:;4\n", "Line 4 is the total of the rows above it.")]
    [InlineData("region,shop,n\nnorth,a,10\nnorth,b,20\nnorth Total,,30\nsouth,c,1\nsouth Total,,1\nGrand Total,,31\n", "Line 4 is a subtotal")]
    [InlineData("day,shop,n\n2026-01-01,a,10\n2026-01-01,b,20\n,Subtotal,30\n2026-01-02,c,1\n", "Line 4 is a subtotal")]
    [InlineData("day,shop,n\n2026-01-01,a,10\n2026-01-01,b,20\n2026-01-01,Subtotal,30\n2026-01-02,c,1\n", "Line 4 is a subtotal")]
    [InlineData("Ort;Laden;n\nNord;a;1,5\nNord Ergebnis;;1,5\nOst;b;2,5\n", "Line 3 is a subtotal")]
    [InlineData("lieu,n\nnord,1\nnord,2\nTotal nord,3\n", "Line 4 is a subtotal")]
    [InlineData("", "It has no rows.")]
    public async Task Convert_WhatCannotBeTold_IsRefusedWithItsCause(string text, string cause)
    {
        var e = await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(Encoding.UTF8.GetBytes(text)));

        Assert.StartsWith($"'a.csv' cannot be read: {cause}", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_NamesThatOnlyLookLikeSubtotals_AreRows() => Assert.Equal(
        "Ghost|1990 Total Recall|1990 Heat|1995 Sum of All Fears|2002",
        RowsOf(await ConvertAsync("title,year\nGhost,1990\nTotal Recall,1990\nHeat,1995\nSum of All Fears,2002\n"u8.ToArray())));

    [Fact]
    public async Task Convert_OneEndlessLine_IsRefusedForItsLength()
    {
        var e = await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(Encoding.UTF8.GetBytes(new string('x', 300_000))));

        Assert.Contains("Its first line has more than 262,144 characters.", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_WhatIsSaidOrOtherColumnsTell_Settles()
    {
        var ambiguous = "k;day;price\nx;01/02/2026;1,234\n"u8.ToArray();

        Assert.Equal("x|2026-02-01|1.234", RowsOf(await ConvertAsync(ambiguous, new TextOptions(DecimalMark.Comma, DateOrder.Dmy))));
        Assert.Equal("x|2026-01-02|1234", RowsOf(await ConvertAsync(ambiguous, new TextOptions(DecimalMark.Point, DateOrder.Mdy))));
        Assert.Equal("2026-02-01|2026-01-31", RowsOf(await ConvertAsync("day;due\n01/02/2026;31/01/2026\n"u8.ToArray())));
    }

    [Fact]
    public async Task Convert_MoreRowsThanAGroup_HasThemAllInOrder()
    {
        var text = new StringBuilder("id,text\n");
        for (var i = 0; i < 300_000; i++) text.Append(i).Append(",t").Append(i).Append('\n');

        var file = await ConvertAsync(Encoding.UTF8.GetBytes(text.ToString()));

        Assert.Equal([[300_000L, 299_999L, 300_000L]], _duck.Rows($"SELECT count(*), max(id), count(*) FILTER (text = 't' || id AND id = file_row_number) FROM read_parquet('{file}', file_row_number = true)"));
    }

    private async Task<string> ConvertAsync(byte[] content, TextOptions? options = null, string name = "a.csv")
    {
        var file = _folder.File(name);
        await File.WriteAllBytesAsync(file, content);
        return (await TableFile.ConvertAsync(file, name, options ?? TextOptions.None, _folder, default)).Parquet;
    }

    private string TypesOf(string file) => string.Join(", ", _duck.Rows($"SELECT column_name, column_type FROM (DESCRIBE FROM '{file}')").Select(r => $"{r[0]} {r[1]}"));

    private string RowsOf(string file)
    {
        var columns = string.Join(", ", _duck.Rows($"SELECT column_name FROM (DESCRIBE FROM '{file}')").Select(r => $"\"{r[0]}\"::VARCHAR"));
        return string.Join(' ', _duck.Rows($"SELECT {columns} FROM '{file}'").Select(r => string.Join('|', r)));
    }
}
