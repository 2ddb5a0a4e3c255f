using System.Text;
using System.Text.Json;
using Apache.Arrow;
using Apache.Arrow.Ipc;
using ClosedXML.Excel;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Batch;

namespace Pipeline.Tests.Jobs;

/// <summary>Whole results as files, opened by the libraries with which others read them.</summary>
public sealed class ResultFormatTests : IDisposable
{
    private const string Values = """
        select 9007199254740993::bigint as big, 1.10::decimal(5,2) as price, 'nan'::double as d, date '2026-01-02' as day, timestamp '2026-01-02 08:00:00.5' as t,
               timestamptz '2026-01-02 08:00:00Z' as tz, encode('é') as b, [timestamp '2026-01-02 08:00:00'] as list, {'a': encode('é'), 'n': null::int} as s, '=1+1' as text, null::int as nothing
        """;

    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Read_EveryType_IsAsTheDocumentationPromises()
    {
        var row = await FirstRowAsync(Values);
        // A longer result goes through a file.
        Assert.Equal(row, await FirstRowAsync($"select v.* from ({Values}) v, range(2)"));

        Assert.Equal("""[9007199254740993,1.1,"NaN","2026-01-02","2026-01-02T08:00:00.5","2026-01-02T08:00:00Z","w6k=",["2026-01-02T08:00:00"],{"a":"w6k=","n":null},"=1+1",null]""",
            row);
    }

    [Fact]
    public async Task Write_Csv_IsExact()
    {
        Assert.Equal("""
            big,price,d,day,t,tz,b,list,s,text,nothing
            9007199254740993,1.10,NaN,2026-01-02,2026-01-02 08:00:00.5,2026-01-02 08:00:00+00,w6k=,"[""2026-01-02T08:00:00""]","{""a"":""w6k="",""n"":null}",'=1+1,

            """, Encoding.UTF8.GetString(await WriteAsync(Values, ResultFormat.Csv)), ignoreLineEndingDifferences: true);
    }

    [Theory]
    [InlineData("=1+1", "a\r\n'=1+1\r\n")]
    [InlineData("+49 30 1", "a\r\n+49 30 1\r\n")]
    [InlineData("+1 (555) 010-4477", "a\r\n+1 (555) 010-4477\r\n")]
    [InlineData("-1.5e3", "a\r\n-1.5e3\r\n")]
    [InlineData("-1+A1", "a\r\n'-1+A1\r\n")]
    [InlineData("+1-SUM(A1)", "a\r\n'+1-SUM(A1)\r\n")]
    [InlineData("''+49", "a\r\n''+49\r\n")]
    [InlineData("-5 °C", "\uFEFFa\r\n'-5 °C\r\n")]
    [InlineData("@sum", "a\r\n'@sum\r\n")]
    [InlineData("-", "a\r\n-\r\n")]
    [InlineData("a=b", "a\r\na=b\r\n")]
    public async Task Write_CsvForExcel_KeepsTextsThatLookLikeFormulas(string text, string expected) =>
        Assert.Equal(expected, Encoding.UTF8.GetString(await WriteAsync($"select '{text}' as a", ResultFormat.Csv, forExcel: true)));

    [Theory]
    [InlineData("select 1 id, '=1+1' \"=2+2\"", true, "id,'=2+2\r\n1,'=1+1\r\n")]
    [InlineData("select 1 id, '=1+1' \"=2+2\"", false, "id,'=2+2\r\n1,'=1+1\r\n")]
    [InlineData("select -5 \"@a\", '=1+1'::enum('=1+1') b, '=\n1' c", true, "'@a,b,c\r\n-5,'=1+1,\"'=\n1\"\r\n")]
    public async Task Write_Csv_EscapesNamesAndAllStrings(string sql, bool forExcel, string expected) =>
        Assert.Equal(expected, Encoding.UTF8.GetString(await WriteAsync(sql, ResultFormat.Csv, forExcel)));

    [Fact]
    public async Task Read_JsonValueBeyondTheNestingLimit_SaysSo()
    {
        var sql = $"select '{Nested.Arrays(65)}'::json";

        Assert.Contains(Nested.Error, (await Assert.ThrowsAsync<ConflictException>(() => FirstRowAsync(sql))).Message);
    }

    [Fact]
    public async Task Write_JsonLines_HasAnObjectARow()
    {
        var lines = Encoding.UTF8.GetString(await WriteAsync("select range as n, 'ü' as n, 'inf'::float as f from range(3)", ResultFormat.Jsonl)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal(3, lines.Length);
        Assert.Equal("""{"n":2,"n_1":"ü","f":"Infinity"}""", JsonElement.Parse(lines[2]).GetRawText());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Write_Excel_HasTypedCellsAndNoFormula()
    {
        using var workbook = new XLWorkbook(new MemoryStream(await WriteAsync(Values, ResultFormat.Xlsx)));

        var sheet = Assert.Single(workbook.Worksheets);
        Assert.Equal("big", sheet.Cell(1, 1).GetText());
        Assert.Equal("9007199254740993", sheet.Cell(2, 1).GetText());
        Assert.Equal(1.1, sheet.Cell(2, 2).GetDouble());
        Assert.Equal(new DateTime(2026, 1, 2), sheet.Cell(2, 4).GetDateTime());
        Assert.Equal(new DateTime(2026, 1, 2, 8, 0, 0, 500), sheet.Cell(2, 5).GetDateTime(), TimeSpan.FromMilliseconds(1));
        Assert.Equal(("=1+1", false), (sheet.Cell(2, 10).GetText(), sheet.Cell(2, 10).HasFormula));
        Assert.True(sheet.Cell(2, 11).IsEmpty());
    }

    [Fact]
    public async Task Write_Excel_HasAsStringsWhatItsCellsCannotHold()
    {
        const string Awkward = """
            select 'infinity'::date as d, '9999-12-31 23:59:59.999999'::timestamp as t, '_x0041_' || chr(1) || 'b' as s,
                   '12345678901234567890123456789012.5'::decimal(38,1) as n, '' as e, 1 as last
            """;
        using var folder = TaskFolder.Create();
        await File.WriteAllBytesAsync(folder.File("a.xlsx"), await WriteAsync(Awkward, ResultFormat.Xlsx));
        var asStrings = new TextOptions { Types = TextOptions.ReadTypes("d=VARCHAR,t=VARCHAR,n=VARCHAR") };

        var (file, _) = await TableFile.ConvertAsync(folder.File("a.xlsx"), "a.xlsx", asStrings, folder, default);

        Assert.Equal(
            ["infinity", "9999-12-31 23:59:59.999999", "_x0041_\u0001b", "12345678901234567890123456789012.5", "", 1L],
            Assert.Single(_bed.Duck.Rows($"FROM '{file}'")));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Write_MoreRowsThanASheetHas_SaysWhichFormatTakesThem() =>
        Assert.Contains("at most 1,048,575 rows", (await Assert.ThrowsAsync<ConflictException>(() => WriteAsync("select 1 as a from range(1048576)", ResultFormat.Xlsx))).Message, StringComparison.Ordinal);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Write_Arrow_IsReadByApacheArrow()
    {
        using var reader = new ArrowFileReader(new MemoryStream(await WriteAsync("select range as n, [range] as l, 'ü' || range as t from range(100000)", ResultFormat.Arrow)));

        var (next, batches) = (0L, 0);
        while (await reader.ReadNextRecordBatchAsync() is { } batch)
        {
            batches++;
            var (numbers, lists, texts) = ((Int64Array)batch.Column("n"), (ListArray)batch.Column("l"), (StringArray)batch.Column("t"));
            for (var i = 0; i < batch.Length; i++, next++)
                Assert.Equal((next, next, $"ü{next}"), (numbers.GetValue(i), ((Int64Array)lists.GetSlicedValues(i)).GetValue(0), texts.GetString(i)));
        }

        Assert.Equal((100_000, 2), (next, batches));
    }

    [Fact]
    public async Task Write_Parquet_IsReadByDuckDb()
    {
        var file = _bed.Folder["rows.parquet"];
        await File.WriteAllBytesAsync(file, await WriteAsync(Values, ResultFormat.Parquet));

        Assert.Equal([9007199254740993L, "=1+1"], _bed.Duck.Rows($"SELECT big, text FROM '{file}'").Single());
    }

    private async Task<byte[]> WriteAsync(string sql, ResultFormat format, bool forExcel = false) =>
        Assert.IsType<BufferedAnswer>(await QueryAsync(sql, new AnswerForm(format, long.MaxValue / 4, forExcel))).Content;

    private async Task<string> FirstRowAsync(string sql) =>
        Assert.IsType<RowsAnswer>(await QueryAsync(sql, new AnswerForm(null, 1, IsForExcel: false))).Rows.Rows[0].GetRawText();

    private async Task<QueryAnswer?> QueryAsync(string sql, AnswerForm form) => await _bed.Get<DirectQueries>()
        .TryAnswerAsync(JobSpec.Parse(await QuerySpec.MakeAsync(sql, "query", [], null, default), null), form, default);
}
