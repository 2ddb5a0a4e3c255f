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
