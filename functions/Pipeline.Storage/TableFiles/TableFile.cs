using System.Text;

namespace Pipeline.Storage;

/// <summary>Makes Parquet of the files in which people and programs save tables: text, JSON, Excel and Arrow, compressed or not.</summary>
internal static class TableFile
{
    private static readonly string[] s_text = [".csv", ".tsv", ".tab", ".psv"];
    private static readonly string[] s_json = [".json", ".jsonl", ".ndjson"];
    private static readonly string[] s_arrow = [".arrow", ".feather", ".ipc"];
    private static readonly string s_tooDeep = string.Concat(Enumerable.Repeat("[]", Nesting.MaxDepth + 1));

    /// <summary>What a person may save a table as, in words.</summary>
    public const string Formats = "Parquet, CSV, TSV, JSON, Excel or Arrow";

    /// <summary>Whether a file is such a table, by its name; it may be compressed, <c>.csv.gz</c>.</summary>
    public static bool Is(string path) => Packed.Is(path, out var inner) ? inner.Length == 0 || Is(inner)
        : LineTable.Is(path) || IsText(path) || IsJson(path) || IsArrow(path) || Workbook.Is(path);

    /// <summary>Writes the table as Parquet.</summary>
    /// <param name="file">The file.</param>
    /// <param name="path">What errors call it, and what tells its format.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="folder">Where the Parquet file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>The Parquet file, and what was found out of the other.</returns>
    /// <exception cref="DamagedFileException">It is no table; the message says where, and what to do.</exception>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertAsync(string file, string path, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        try
        {
            if (options.Types.FirstOrDefault(t => t.Value.EndsWith(s_tooDeep, StringComparison.Ordinal)) is { Key: { } column })
                throw new FormatException($"The type for column '{column}' is {Nesting.TooDeep}. Choose a flatter type.");
            (file, var name) = await Packed.OpenAsync(file, path, folder, ct);
            if (LineTable.Is(name)) return await LineTable.ConvertAsync(file, options, folder, ct);
            if (IsJson(name))
            {
                var (table, hint) = await JsonTable.ConvertAsync(file, options, folder, ct);
                return (table, new TableFacts("JSON", Hint: hint));
            }

            if (IsArrow(name)) return (await ArrowTable.ConvertAsync(file, folder, ct), new TableFacts("Arrow"));
            if (name.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)) return (file, new TableFacts("Parquet"));
            var sheet = Workbook.Is(name) ? await Workbook.ToTextAsync(file, options.Sheet, folder) : (Text: file, Sheet: null);
            // The numbers of a workbook are numbers, however they are shown.
            if (sheet.Sheet is not null) options = options with { Decimal = options.Decimal ?? DecimalMark.Point, Separator = Workbook.Separator };
            var (parquet, layout, encoding) = await TextTable.ConvertAsync(sheet.Text, options, folder, ct);
            return (parquet, TableFacts.Of(layout, encoding, sheet.Sheet) with { Hint = TextHints.Find(sheet.Text, encoding, layout) });
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or DecoderFallbackException)
        {
            throw new DamagedFileException(path, e.Message, e);
        }
        catch (NotSupportedException e)
        {
            // The reader takes rows of up to 16 MB.
            throw new DamagedFileException(path, "A row is larger than 16 MB. Check for an unterminated quote.", e);
        }
    }

    /// <summary>Whether a file is text that is not compressed, by its name.</summary>
    public static bool IsPlainText(string path) => IsText(path);

    private static bool IsText(string path) => s_text.Any(e => path.EndsWith(e, StringComparison.OrdinalIgnoreCase));

    private static bool IsJson(string path) => s_json.Any(e => path.EndsWith(e, StringComparison.OrdinalIgnoreCase));

    private static bool IsArrow(string path) => s_arrow.Any(e => path.EndsWith(e, StringComparison.OrdinalIgnoreCase));
}

/// <summary>Tells what was found out of a file.</summary>
internal static class FoundFacts
{
    extension(TableFacts)
    {
        public static TableFacts Of(TextLayout layout, Encoding encoding, string? sheet) => new(
            sheet is null ? "text" : "Excel",
            sheet is null ? encoding.WebName : null,
            sheet is null ? $"{layout.Dialect.Separator}" : null,
            layout.Dialect.HeaderLine,
            layout.Columns.Any(c => c.Form.Type is TextType.Number or TextType.Digits) ? layout.Columns.First(c => c.Form.Type is TextType.Number or TextType.Digits).Form.Mark : null,
            layout.Order,
            sheet);
    }
}
