using System.Data.Common;
using System.Globalization;
using Pipeline.Sql;
using SpreadCheetah;
using SpreadCheetah.Styling;
using SpreadCheetah.Worksheets;

namespace Pipeline.Jobs;

/// <summary>Writes rows to an Excel workbook with one sheet. Texts are text cells, whatever they begin with; numbers with more digits than Excel keeps are texts, too.</summary>
internal static class Spreadsheet
{
    private const int MostRows = 1_048_576;
    private const int MostColumns = 16_384;
    private const int MostCharacters = 32_767;

    // Of a whole number, Excel keeps fifteen digits.
    private const long LargestWhole = 999_999_999_999_999;

    private static readonly DateTime s_first = new(1900, 3, 1);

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

    private static async Task Write(DbDataReader reader, IReadOnlyList<ColumnSchema> columns, List<string> types, string path, CancellationToken cancellationToken)
    {
        await using var file = File.Create(path);
        await using var workbook = await SpreadCheetah.Spreadsheet.CreateNewAsync(file, new SpreadCheetahOptions { PreserveStringWhitespace = true }, cancellationToken);
        await workbook.StartWorksheetAsync("Result", new WorksheetOptions { FrozenRows = 1 }, cancellationToken);
        var bold = new Style();
        bold.Font.Bold = true;
        await workbook.AddHeaderRowAsync([.. columns.Select(c => c.Name)], workbook.AddStyle(bold), cancellationToken);
        var day = workbook.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd") });
        var time = workbook.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd hh:mm:ss") });
        var cells = new Cell[columns.Count];
        for (var row = 2; reader.Read(); row++)
        {
            if (row > MostRows) throw TooLarge($"{MostRows - 1:N0} rows below its header", "more");
            for (var i = 0; i < cells.Length; i++) cells[i] = reader.IsDBNull(i) ? default : CellOf(reader.GetValue(i), types[i] == "DATE" ? day : time, columns[i].Name, row);
            await workbook.AddRowAsync(cells, cancellationToken);
        }

        await workbook.FinishAsync(cancellationToken);
    }

    private static bool IsTyped(string type) => type is "BOOLEAN" or "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "UTINYINT" or "USMALLINT" or "UINTEGER" or "FLOAT" or "DOUBLE"
        or "DECIMAL" or "DATE" or "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" or "VARCHAR";

    private static Cell CellOf(object value, StyleId time, string column, int row) => value switch
    {
        bool truth => new Cell(truth),
        double number => double.IsFinite(number) ? new Cell(number) : TextOf(number),
        float number => float.IsFinite(number) ? new Cell(number) : TextOf(number),
        decimal number => HasFewDigits(number) ? new Cell(number) : TextOf(number),
        DateOnly date => date.ToDateTime(default) is var at && at >= s_first ? new Cell(at, time) : new Cell(date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)),
        DateTime at => at >= s_first ? new Cell(at, time) : new Cell(at.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture)),
        string text => text.Length <= MostCharacters ? new Cell(text) : throw TooLarge($"{MostCharacters:N0} characters in a cell", $"{text.Length:N0} in column '{column}', row {row:N0}"),
        IConvertible whole => whole.ToInt64(CultureInfo.InvariantCulture) is var number and >= -LargestWhole and <= LargestWhole ? new Cell(number) : TextOf(whole),
        _ => TextOf(value),
    };

    private static Cell TextOf(object value) => new(Convert.ToString(value, CultureInfo.InvariantCulture));

    private static bool HasFewDigits(decimal number) => (decimal.GetBits(number) is [var low, var middle, 0, _]) && (((ulong)(uint)middle << 32) | (uint)low) <= LargestWhole;

    private static ConflictException TooLarge(string most, string has) =>
        new($"An Excel sheet holds at most {most}, but the result has {has}. Use CSV, Parquet or Arrow instead.");
}
