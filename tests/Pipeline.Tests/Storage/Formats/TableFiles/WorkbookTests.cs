using ClosedXML.Excel;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Excel workbooks, as people lay them out.</summary>
public sealed class WorkbookTests : IDisposable
{
    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Convert_ASheetWithATitle_HasItsTableWithTypes()
    {
        var file = await ConvertAsync(Fill);

        Assert.Equal(
            ["article VARCHAR", "name VARCHAR", "price DOUBLE", "weight DOUBLE", "stock BIGINT", "added DATE", "changed TIMESTAMP", "active BOOLEAN"],
            _duck.Rows($"SELECT column_name, column_type FROM (DESCRIBE FROM '{file}')").Select(r => $"{r[0]} {r[1]}"));
        Assert.Equal(
            ["00017|Bolt, 5\" \"M8\"|1250.5|1.234|12|2026-01-03|2026-01-03 10:30:00|true", "00018|Écrou|3.25|2.0||2026-02-01|2026-02-01 00:00:15|false"],
            _duck.Rows($"SELECT concat_ws('|', article, name, price, weight, coalesce(stock::VARCHAR, ''), added, changed, active) FROM '{file}'").Select(r => r[0]));
    }

    [Fact]
    public async Task Convert_SeveralSheetsWithRows_AsksWhichOne()
    {
        void Both(XLWorkbook book)
        {
            Fill(book);
            book.AddWorksheet("Notes").Cell(1, 1).SetValue("remark");
            book.Worksheet("Notes").Cell(2, 1).SetValue("none");
            book.AddWorksheet("Hidden").Hide().Cell(1, 1).SetValue(1);
        }

        var e = await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(Both));

        Assert.Contains("Several of its sheets have rows: Stock, Notes. Choose one with --sheet NAME", e.Message, StringComparison.Ordinal);
        Assert.Equal("none", _duck.Value($"SELECT remark FROM '{await ConvertAsync(Both, "notes")}'"));
        Assert.Contains("It has no sheet 'x'. Its sheets: Stock, Notes, Hidden.",
            (await Assert.ThrowsAsync<DamagedFileException>(() => ConvertAsync(Both, "x"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Convert_WhatIsNoWorkbook_SaysSo()
    {
        await File.WriteAllTextAsync(_folder.File("a.xlsx"), "id,name\n1,x\n");

        var e = await Assert.ThrowsAsync<DamagedFileException>(() => TableFile.ConvertAsync(_folder.File("a.xlsx"), "a.xlsx", TextOptions.None, _folder, default));

        Assert.Contains("It is not an Excel workbook", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("h:mm", false, "TIME 18:00:00,00:00:00,08:00:00", 0.75, 0.0, 1.0 / 3)]
    [InlineData("[$-409]h:mm AM/PM;@", true, "TIME 18:00:00", 0.75)]
    [InlineData("[h]:mm", false, "INTERVAL 37:30:00,-06:00:00", 1.5625, -0.25)]
    [InlineData("[h]:mm", false, "INTERVAL 06:00:00", 0.25)]
    [InlineData("h:mm", false, "INTERVAL 06:00:00,37:30:00,2400:00:00,-30:00:00", 0.25, 1.5625, 100.0, -1.25)]
    [InlineData("mm:ss.0", false, "TIME 00:01:26.4", 0.001)]
    [InlineData("h:mm", false, "TIMESTAMP 2026-12-01 18:00:00", 46357.75)]
    [InlineData("00000", false, "VARCHAR 01067,80331", 1067.0, 80331.0)]
    [InlineData("0.00", false, "BIGINT 5", 5.0)]
    public async Task Convert_FormattedNumbers_MeanWhatExcelShows(string format, bool is1904, string expected, params double[] values)
    {
        var file = await ConvertAsync(book =>
        {
            var sheet = book.SetUse1904DateSystem(is1904).AddWorksheet();
            sheet.Cell(1, 1).SetValue("v");
            foreach (var (row, value) in values.Index()) sheet.Cell(row + 2, 1).SetValue(value).Style.NumberFormat.Format = format;
        });

        var footer = await FooterReader.ReadAsync(file, file, default);
        Assert.Equal(expected, $"{footer.OriginalType(footer.Columns[0])} {_duck.Value($"SELECT string_agg(v::VARCHAR) FROM '{file}'")}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Convert_AFormula_IsRejectedUnlessItsResultIsSaved(bool isSaved)
    {
        using var book = new XLWorkbook();
        Fill(book);
        book.Worksheet(1).Cell("F6").FormulaA1 = "F5*2";
        book.SaveAs(_folder.File("a.xlsx"), validate: false, evaluateFormulae: isSaved);

        var error = await Record.ExceptionAsync(() => ConvertAsync(TextOptions.None));
        var (_, facts) = await ConvertAsync(new TextOptions { Keep = KeepOptions.Incomplete });

        Assert.Equal(!isSaved, error is DamagedFileException);
        Assert.Equal(!isSaved, facts.Hint!.Contains("1 formula without a saved result", StringComparison.Ordinal));

        Task<(string, TableFacts)> ConvertAsync(TextOptions options) =>
            TableFile.ConvertAsync(_folder.File("a.xlsx"), "a.xlsx", options, _folder, default);
    }

    private static void Fill(XLWorkbook book)
    {
        var sheet = book.AddWorksheet("Stock");
        sheet.Cell("B1").SetValue("Stock of the year").Style.Font.Bold = true;
        string[] names = ["article", "name", "price", "weight", "stock", "added", "changed", "active"];
        for (var i = 0; i < names.Length; i++) sheet.Cell(3, i + 2).SetValue(names[i]);
        XLCellValue[][] rows =
        [
            ["00017", "Bolt, 5\" \"M8\"", 1250.5, 1.234, 12, new DateTime(2026, 1, 3), new DateTime(2026, 1, 3, 10, 30, 0), true],
            ["00018", "Écrou", 3.25, 2.0, Blank.Value, new DateTime(2026, 2, 1), new DateTime(2026, 2, 1, 0, 0, 15), false],
        ];
        foreach (var (at, row) in rows.Index())
        {
            for (var i = 0; i < row.Length; i++) sheet.Cell(at + 5, i + 2).SetValue(row[i]);
        }

        sheet.Column(4).Style.NumberFormat.Format = "#,##0.00 €";
    }

    private async Task<string> ConvertAsync(Action<XLWorkbook> fill, string? sheet = null)
    {
        using var book = new XLWorkbook();
        fill(book);
        book.SaveAs(_folder.File("a.xlsx"));
        return (await TableFile.ConvertAsync(_folder.File("a.xlsx"), "a.xlsx", new TextOptions(Sheet: sheet), _folder, default)).Parquet;
    }
}
