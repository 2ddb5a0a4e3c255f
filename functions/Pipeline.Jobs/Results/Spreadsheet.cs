using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using SpreadCheetah;
using SpreadCheetah.Styling;
using SpreadCheetah.Worksheets;

namespace Pipeline.Jobs;

/// <summary>Writes rows to an Excel workbook with one sheet. Texts are text cells, whatever they begin with; numbers with more digits than
/// Excel keeps are texts, too, and so are times that it cannot hold.</summary>
internal static partial class Spreadsheet
{
    private const int MostRows = 1_048_576;
    private const int MostColumns = 16_384;
    private const int MostCharacters = 32_767;

    // Of a whole number, Excel keeps fifteen digits.
    private const long LargestWhole = 999_999_999_999_999;

    private static readonly DateTime s_first = new(1900, 3, 1);
    private static readonly string[] s_timeFormats = ["yyyy-MM-dd", "yyyy-MM-dd HH:mm:ss.FFF"];

    /// <summary>Writes a table.</summary>
    /// <param name="session">Has the table.</param>
    /// <param name="table">The table, as FROM names it.</param>
    /// <param name="columns">Its columns.</param>
    /// <param name="path">The workbook.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ConflictException">A sheet cannot hold it; the message says why, and which format can.</exception>
    public static Task<bool> WriteAsync(DuckDbSession session, string table, IReadOnlyList<ColumnSchema> columns, string path, CancellationToken cancellationToken)
    {
        if (columns.Count > MostColumns) throw TooLarge($"{MostColumns:N0} columns", $"{columns.Count:N0}");
        var types = columns.Select(c => DuckDbType.Parse(c.Type).Name).ToList();
        var texts = columns.Where((_, i) => !IsTyped(types[i])).ToHashSet();
        var select = columns.Select(c => texts.Contains(c) ? ResultValues.ForText([c]) : SqlText.Name(c.Name));
        // Files are written at once where they lie, so that nothing here waits for another thread.
        return session.RunAsync($"SELECT {string.Join(", ", select)} FROM {table}", reader =>
        {
            Write(reader, columns, types, path, cancellationToken).GetAwaiter().GetResult();
            return true;
        }, cancellationToken);
    }

    /// <summary>Checks that a sheet has room for so many rows.</summary>
    /// <exception cref="ConflictException">It has not.</exception>
    public static void EnsureHolds(long rows)
    {
        if (rows >= MostRows) throw TooLarge($"{MostRows - 1:N0} rows below its header", "more");
    }

    private static async Task Write(DbDataReader reader, IReadOnlyList<ColumnSchema> columns, List<string> types, string path, CancellationToken cancellationToken)
    {
        await using var file = File.Create(path);
        await using var workbook = await SpreadCheetah.Spreadsheet.CreateNewAsync(file, new SpreadCheetahOptions { PreserveStringWhitespace = true }, cancellationToken);
        await workbook.StartWorksheetAsync("Result", new WorksheetOptions { FrozenRows = 1 }, cancellationToken);
        var bold = new Style();
        bold.Font.Bold = true;
        await workbook.AddHeaderRowAsync([.. columns.Select(c => Escape(c.Name))], workbook.AddStyle(bold), cancellationToken);
        var day = workbook.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd") });
        var time = workbook.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd hh:mm:ss") });
        var cells = new Cell[columns.Count];
        for (var row = 2; reader.Read(); row++)
        {
            EnsureHolds(row - 1);
            for (var i = 0; i < cells.Length; i++)
            {
                cells[i] = reader.IsDBNull(i) ? default : (types[i], reader.GetValue(i)) switch
                {
                    ("DECIMAL", string number) => DecimalCell(number),
                    ("DATE", string date) => TimeCell(date, day),
                    ("TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS", string timestamp) => TimeCell(timestamp, time),
                    var (_, value) => CellOf(value, columns[i].Name, row),
                };
            }

            await workbook.AddRowAsync(cells, cancellationToken);
        }

        await workbook.FinishAsync(cancellationToken);
    }

    private static bool IsTyped(string type) => type is "BOOLEAN" or "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "UTINYINT" or "USMALLINT" or "UINTEGER" or "FLOAT" or "DOUBLE"
        or "VARCHAR";

    private static Cell CellOf(object value, string column, int row) => value switch
    {
        bool truth => new Cell(truth),
        double number => double.IsFinite(number) ? new Cell(number) : TextOf(number),
        float number => float.IsFinite(number) ? new Cell(number) : TextOf(number),
        string text => text.Length <= MostCharacters ? new Cell(Escape(text))
            : throw TooLarge($"{MostCharacters:N0} characters in a cell", $"{text.Length:N0} in column '{column}', row {row:N0}"),
        IConvertible whole => whole.ToInt64(CultureInfo.InvariantCulture) is var number and >= -LargestWhole and <= LargestWhole ? new Cell(number) : TextOf(whole),
        _ => TextOf(value),
    };

    private static Cell DecimalCell(string text) =>
        decimal.TryParse(text, CultureInfo.InvariantCulture, out var number) && HasFewDigits(number)
            && number.ToString(CultureInfo.InvariantCulture) == text ? new Cell(number) : new Cell(text);

    // Excel has neither infinity nor microseconds.
    private static Cell TimeCell(string text, StyleId style) =>
        DateTime.TryParseExact(text, s_timeFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var at) && at >= s_first
            ? new Cell(at, style) : new Cell(text);

    // XML lacks control characters, so Excel writes them as _x0001_, and reads whatever looks so in the same way.
    private static string Escape(string text) => NeedsEscape().Replace(text, match => $"_x{(int)match.Value[0]:X4}_");

    [GeneratedRegex(@"[\x00-\x08\x0B-\x1F\uFFFE\uFFFF]|_(?=x[0-9A-Fa-f]{4}[_\x00-\x08\x0B-\x1F\uFFFE\uFFFF])")]
    private static partial Regex NeedsEscape();

    private static Cell TextOf(object value) => new(Convert.ToString(value, CultureInfo.InvariantCulture));

    private static bool HasFewDigits(decimal number) => (decimal.GetBits(number) is [var low, var middle, 0, _]) && (((ulong)(uint)middle << 32) | (uint)low) <= LargestWhole;

    private static ConflictException TooLarge(string most, string has) =>
        new($"An Excel sheet holds at most {most}, but the result has {has}. Use CSV, Parquet or Arrow instead.");
}
