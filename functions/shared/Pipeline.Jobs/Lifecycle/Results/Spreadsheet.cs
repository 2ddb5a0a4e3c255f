using System.Data.Common;
using Pipeline.Sql;
using SpreadCheetah;
using SpreadCheetah.Styling;
using SpreadCheetah.Worksheets;
using Book = SpreadCheetah.Spreadsheet;

namespace Pipeline.Jobs;

/// <summary>Writes a table of a session to an Excel workbook.</summary>
/// <param name="session">Has the table.</param>
/// <param name="table">The table, as FROM names it.</param>
/// <param name="columns">Its columns.</param>
/// <param name="layout">Its sheets, widths and formats.</param>
internal sealed class Spreadsheet(DuckDbSession session, string table, IReadOnlyList<ColumnSchema> columns, ExportLayout layout)
{
    private const int MaxRows = 1_048_576;
    private const int MaxColumns = 16_384;
    private const int MaxSheets = 255;
    private const int MaxSheetName = 31;
    private const int MinWidth = 9;
    private const int MaxWidth = 60;
    private const int WarningWidth = 120;
    private const string WarningSheet = "Warnings";

    private readonly ExportOptions _options = layout.Options;

    private readonly List<SpreadsheetCells> _columns =
        [.. columns.Where(column => !SqlNames.Same(column.Name, layout.Options.SheetBy ?? "")).Select(one => new SpreadsheetCells(one))];

    private string OnlySheet => _options.Sheet ?? "Result";

    // The name of a row's sheet.
    private string SheetSql => _options.SheetBy is { } by ? $"CAST({SqlText.Name(by)} AS VARCHAR)" : SqlText.Literal(OnlySheet);

    /// <summary>Checks that a sheet has room for so many rows.</summary>
    /// <exception cref="ConflictException">It has not.</exception>
    public static void EnsureHolds(long rows)
    {
        if (rows >= MaxRows) throw TooLarge($"{MaxRows - 1:N0} rows below its header", "more");
    }

    public static ConflictException TooLarge(string max, string has) =>
        new($"An Excel sheet holds at most {max}, but the result has {has}. Use CSV, Parquet or Arrow instead.");

    /// <exception cref="ConflictException">A workbook cannot hold the rows; the message says why, and what to do.</exception>
    public async Task WriteAsync(string path, CancellationToken ct)
    {
        if (_columns.Count > MaxColumns) throw TooLarge($"{MaxColumns:N0} columns", $"{_columns.Count:N0}");
        if (_columns.Count == 0) throw new ConflictException("The sheets would have no column. Select more than that of SHEET_BY.");
        await PageSetup.ApplyAsync(path, await WriteSheetsAsync(path, await MeasureAsync(ct), ct), ct);
    }

    // Returns the width of each sheet.
    private async Task<List<long>> WriteSheetsAsync(string path, List<Sheet> sheets, CancellationToken ct)
    {
        List<long> widths = layout.Warnings.Count > 0 ? [WarningWidth] : [];
        await using var file = File.Create(path);
        await using var workbook = await Book.CreateNewAsync(file, new SpreadCheetahOptions { PreserveStringWhitespace = true }, ct);
        if (layout.Warnings.Count > 0) await WriteWarningsAsync(workbook, ct);
        foreach (var sheet in sheets)
        {
            // UNION ALL BY NAME fills the columns of one sheet with nulls in the others.
            var shown = Enumerable.Range(0, _columns.Count)
                .Where(i => sheet.Lengths[i] >= 0 || sheet.Lengths.Max() < 0 || sheets.TrueForAll(other => other.Lengths[i] < 0));
            await WriteSheetAsync(workbook, sheet, [.. shown], ct);
            widths.Add(shown.Sum(i => WidthOf(_columns[i], sheet.Lengths[i])));
        }

        if (layout.Sources is { } sources && sources.Versions.Count + sources.Gaps.Count > 0)
        {
            var name = Enumerable.Range(1, MaxSheets + 1).Select(n => n == 1 ? SourceSheet.Name : $"{SourceSheet.Name} {n}")
                .First(free => !sheets.Exists(sheet => SqlNames.Same(sheet.Name, free)));
            await new SourceSheet(workbook).WriteAsync(name, sources, ct);
            widths.Add(SourceSheet.Width);
        }

        await workbook.FinishAsync(ct);
        return widths;
    }

    private static StyleId Bold(Book workbook, HorizontalAlignment alignment = HorizontalAlignment.Left) =>
        workbook.AddStyle(new Style { Font = { Bold = true }, Alignment = { Horizontal = alignment } });

    private static T? OptionOf<T>(IEnumerable<KeyValuePair<string, T>> options, SpreadsheetCells column) =>
        options.LastOrDefault(option => SqlNames.Same(option.Key, column.Name)).Value;

    // The sheets in the order of their first rows.
    private async Task<List<Sheet>> MeasureAsync(CancellationToken ct)
    {
        var lengths = string.Join(", ", _columns.Select(column => $"length(CAST({SqlText.Name(column.Name)} AS VARCHAR))"));
        var sheets = new OrderedDictionary<string, Sheet>(StringComparer.OrdinalIgnoreCase);
        return await session.RunAsync($"SELECT {lengths}, coalesce({SheetSql}, '') FROM {table}", reader =>
        {
            while (reader.Read())
            {
                var sheet = SheetOf(reader.GetString(_columns.Count), sheets);
                for (var i = 0; i < _columns.Count; i++)
                {
                    if (!reader.IsDBNull(i)) sheet.Lengths[i] = Math.Max(sheet.Lengths[i], reader.GetInt64(i));
                }
            }

            return sheets.Count > 0 ? sheets.Values.ToList() : [SheetOf(OnlySheet, sheets)];
        }, ct);
    }

    private Sheet SheetOf(string name, OrderedDictionary<string, Sheet> sheets)
    {
        if (sheets.TryGetValue(name, out var known) && known.Name == name) return known;
        if (sheets.Count == MaxSheets) throw new ConflictException($"SHEET_BY makes at most {MaxSheets} sheets. Choose another column.");
        var isValid = !string.IsNullOrWhiteSpace(name) && name is { Length: <= MaxSheetName } and not (['\'', ..] or [.., '\''])
            && !name.Any(c => char.IsControl(c) || @"\/?*[]:".Contains(c));
        if (!isValid || known is not null || SqlNames.Same(name, WarningSheet) || SqlNames.Same(name, "History"))
        {
            throw new ConflictException($"'{SpecValue.Shorten(name)}' cannot name a sheet. A name has 1 to {MaxSheetName} characters "
                + $@"without \ / ? * [ ] :, is not {WarningSheet} or History, and differs from the others by more than its case.");
        }

        return sheets[name] = new Sheet(name, [.. _columns.Select(_ => -1L)]);
    }

    private async Task WriteWarningsAsync(Book workbook, CancellationToken ct)
    {
        var options = new WorksheetOptions();
        options.Column(1).Width = WarningWidth;
        await workbook.StartWorksheetAsync(WarningSheet, options, ct);
        await workbook.AddRowAsync([new Cell("The data of this workbook has issues", Bold(workbook))], ct);
        var wrapped = workbook.AddStyle(new Style { Alignment = { WrapText = true } });
        foreach (var warning in layout.Warnings) await workbook.AddRowAsync([new Cell(SpreadsheetCells.Escape(warning), wrapped)], ct);
    }

    private async Task WriteSheetAsync(Book workbook, Sheet sheet, List<int> indexes, CancellationToken ct)
    {
        var shown = indexes.ConvertAll(i => _columns[i]);
        var options = new WorksheetOptions { FrozenRows = 1 };
        foreach (var (place, i) in indexes.Index()) options.Column(place + 1).Width = WidthOf(_columns[i], sheet.Lengths[i]);
        await workbook.StartWorksheetAsync(sheet.Name, options, ct);
        var headers = shown.Select(column => new Cell(SpreadsheetCells.Escape(column.Name), Bold(workbook, column.Alignment)));
        await workbook.AddRowAsync(headers.ToArray(), ct);
        var rows = $"(FROM {table} WHERE {SheetSql} = {SqlText.Literal(sheet.Name)})";
        // Files are written at once where they lie, so that nothing here waits for another thread.
        await session.RunAsync($"SELECT {string.Join(", ", shown.Select(column => column.Sql))} FROM {rows}", reader =>
        {
            WriteRowsAsync(workbook, reader, shown, ct).GetAwaiter().GetResult();
            return true;
        }, ct);
    }

    private async Task WriteRowsAsync(Book workbook, DbDataReader reader, List<SpreadsheetCells> shown, CancellationToken ct)
    {
        var styles = shown.Select(column => OptionOf(_options.NumberFormats, column) ?? column.DefaultFormat)
            .Select(format => format is null ? null : workbook.AddStyle(new Style { Format = NumberFormat.Custom(format) })).ToList();
        var cells = new Cell[shown.Count];
        for (var row = 2; reader.Read(); row++)
        {
            EnsureHolds(row - 1);
            for (var i = 0; i < cells.Length; i++)
                cells[i] = reader.IsDBNull(i) ? default : shown[i].Of(reader.GetValue(i), styles[i], row);
            await workbook.AddRowAsync(cells, ct);
        }
    }

    // A number that does not fit is shown as ####, so there is room for separators and for what its format adds.
    private long WidthOf(SpreadsheetCells column, long length)
    {
        if (OptionOf(_options.Widths, column) is > 0 and var given) return given;
        var formatted = (length * 4 / 3) + ((OptionOf(_options.NumberFormats, column)?.Length ?? 0) / 2);
        return Math.Clamp(Math.Max(column.Name.Length, formatted) + 2, MinWidth, MaxWidth);
    }

    /// <param name="Name">Its name.</param>
    /// <param name="Lengths">The characters of each column's longest value in it; -1 if all are null.</param>
    private sealed record Sheet(string Name, long[] Lengths);
}
