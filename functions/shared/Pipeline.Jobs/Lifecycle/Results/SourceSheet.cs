using SpreadCheetah;
using SpreadCheetah.Styling;
using SpreadCheetah.Worksheets;
using Book = SpreadCheetah.Spreadsheet;

namespace Pipeline.Jobs;

/// <summary>Writes the sheet that lists the sources of a workbook, and the files that they lack.</summary>
internal sealed class SourceSheet(Book workbook)
{
    public const string Name = "Sources";

    private const int MaxShownFiles = 100;

    private static readonly int[] s_widths = [24, 10, 24, 36, 50];

    private readonly StyleId _header = workbook.AddStyle(new Style { Font = { Bold = true } });

    private readonly StyleId _numberHeader =
        workbook.AddStyle(new Style { Font = { Bold = true }, Alignment = { Horizontal = HorizontalAlignment.Right } });

    private readonly StyleId _value = workbook.AddStyle(new Style { Alignment = { WrapText = true, Vertical = VerticalAlignment.Top } });

    public static int Width => s_widths.Sum();

    public async Task WriteAsync(string name, SourceReport report, CancellationToken ct)
    {
        var options = new WorksheetOptions();
        foreach (var (i, width) in s_widths.Index()) options.Column(i + 1).Width = width;
        await workbook.StartWorksheetAsync(name, options, ct);
        await workbook.AddRowAsync([new Cell("table", _header), new("version", _numberHeader), new("read by", _header)], ct);
        foreach (var (table, version, readBy) in report.Versions)
            await workbook.AddRowAsync([Text(table), new Cell(version, _value), Text(readBy)], ct);
        if (report.Gaps.Count == 0) return;

        await workbook.AddRowAsync(Array.Empty<Cell>(), ct);
        Cell[] headers =
            [new("table", _header), new("files", _numberHeader), new("folder", _header), new("names", _header), new("problem", _header)];
        await workbook.AddRowAsync(headers, ct);
        foreach (var (table, folder, files, problem) in report.Gaps)
        {
            var names = string.Join(", ", files.Take(MaxShownFiles)) + (files.Count > MaxShownFiles ? ", …" : "");
            await workbook.AddRowAsync([Text(table), new Cell(files.Count, _value), Text(folder), Text(names), Text(problem)], ct);
        }
    }

    private Cell Text(string text) => new(SpreadsheetCells.Escape(text), _value);
}
