using System.Text;
using ExcelDataReader;
using ExcelDataReader.Exceptions;

namespace Pipeline.Storage;

/// <summary>
/// Makes text of a sheet of an Excel workbook, which is then read like any other table: it may have a title, blank rows and a total, too.
/// Exactly the strings are quoted.
/// </summary>
internal static class Workbook
{
    /// <summary>What is between two values of the text.</summary>
    public const char Separator = ',';

    private static readonly string[] s_extensions = [".xlsx", ".xls", ".xlsb"];

    /// <summary>Whether a file is a workbook, by its name.</summary>
    public static bool Is(string path) => s_extensions.Any(e => path.EndsWith(e, StringComparison.OrdinalIgnoreCase));

    /// <summary>Writes a sheet as text.</summary>
    /// <param name="file">The workbook.</param>
    /// <param name="options">They name the sheet, unless only one has rows.</param>
    /// <param name="report">Takes the cells that are not read as they are shown.</param>
    /// <param name="folder">Where the text goes.</param>
    /// <returns>The text file, in UTF-8, the sheet, and the positions of its columns with durations.</returns>
    /// <exception cref="FormatException">It is no workbook, does not say which sheet is meant, or lacks results.</exception>
    public static async Task<(string Text, string Sheet, IReadOnlyCollection<int> Durations)> ToTextAsync(
        string file, TextOptions options, ReadReport report, TaskFolder folder)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        await using var content = PortableFile.OpenRead(file);
        using var reader = Open(content);
        var wanted = Choose(reader, options.Sheet);
        reader.Reset();
        while (reader.Name != wanted) reader.NextResult();
        var target = folder.File("sheet.csv");
        await using var text = new StreamWriter(target, append: false, new UTF8Encoding(false)) { NewLine = "\n" };
        var blanks = SheetBlanks.Find(file, wanted);
        if (blanks.UnsavedFormulas > 0 && !options.Keep.HasFlag(KeepOptions.Incomplete))
        {
            throw new FormatException($"It has {ReadReport.Plural(blanks.UnsavedFormulas, "formula")} without a saved result. "
                + "To compute the results, open the workbook in Excel and save it. To read them as null, use --keep incomplete.");
        }

        if (blanks.Errors > 0) report.Add(new ReadDefect(ReadDefectKind.ErrorCells, blanks.Errors));
        if (blanks.UnsavedFormulas > 0) report.Add(new ReadDefect(ReadDefectKind.UnsavedFormulas, blanks.UnsavedFormulas));

        var cells = new SheetCells(reader, report);
        for (var row = 1; reader.Read(); row++)
        {
            for (var i = 0; i < reader.FieldCount; i++)
            {
                if (i > 0) await text.WriteAsync(Separator);
                await text.WriteAsync(cells.Spell(i) ?? (blanks.IsEmptyString(row, i + 1) ? "\"\"" : ""));
            }

            await text.WriteLineAsync();
        }

        return (target, wanted, cells.DurationColumns);
    }

    private static IExcelDataReader Open(FileStream content)
    {
        try
        {
            return ExcelReaderFactory.CreateReader(content);
        }
        catch (InvalidPasswordException e)
        {
            throw new FormatException("It is password-protected. Save it without a password.", e);
        }
        catch (Exception e) when (e is ExcelReaderException or InvalidDataException)
        {
            throw new FormatException($"It is not an Excel workbook ({e.Message.TrimEnd('.')}).", e);
        }
    }

    private static string Choose(IExcelDataReader reader, string? sheet)
    {
        var (all, filled) = (new List<string>(), new List<string>());
        do
        {
            all.Add(reader.Name);
            if (reader.VisibleState == "visible" && HasRows(reader)) filled.Add(reader.Name);
        }
        while (reader.NextResult());
        if (sheet is not null)
            return all.Find(name => string.Equals(name, sheet, StringComparison.OrdinalIgnoreCase))
                ?? throw new FormatException($"It has no sheet '{sheet}'. Its sheets: {string.Join(", ", all)}.");
        return filled switch
        {
            [var only] => only,
            [] => throw new FormatException("It has no rows."),
            _ => throw new FormatException(
                $"Several of its sheets have rows: {string.Join(", ", filled)}. Choose one with --sheet NAME (over HTTP: sheet=NAME)."),
        };
    }

    private static bool HasRows(IExcelDataReader reader)
    {
        while (reader.Read())
        {
            for (var i = 0; i < reader.FieldCount; i++)
            {
                if (!reader.IsDBNull(i)) return true;
            }
        }

        return false;
    }
}
