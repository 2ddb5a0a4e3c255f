using System.Text;
using Pipeline.NetCdf;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Makes Parquet of the files in which people and programs save tables: text, JSON, Avro, Excel and Arrow, compressed or not.
/// </summary>
/// <remarks>
/// Every format takes the same way from a cell to a column, so that a value is stored as it was written:
/// <list type="number">
/// <item>A reader delivers the cells unchanged (<see cref="ICellReader"/>).</item>
/// <item><see cref="TypeChooser"/> takes each column's type from the options or the table, or else infers it from all cells.</item>
/// <item><see cref="CellSpeller"/> writes each cell as DuckDB reads it: 1.234,50 becomes the string 1234.50.</item>
/// <item><see cref="CellCast"/> casts the strings by the rules of INSERT.</item>
/// </list>
/// Each step adds what it guesses, skips or changes to a <see cref="ReadReport"/>. Arrow and Avro have types, and need no second step.
/// </remarks>
internal static class TableFile
{
    private static readonly string[] s_text = [".csv", ".tsv", ".tab", ".psv"];
    private static readonly string[] s_jsonLines = [".jsonl", ".ndjson"];
    private static readonly string[] s_arrow = [".arrow", ".feather", ".ipc"];

    /// <summary>What a person may save a table as, in words.</summary>
    public const string Formats = "Parquet, CSV, TSV, JSON, Avro, Excel or Arrow";

    /// <summary>Whether a file is such a table, by its name; it may be compressed, <c>.csv.gz</c>.</summary>
    public static bool Is(string path) => Packed.Is(path, out var inner) ? inner.Length == 0 || Is(inner)
        : LineTable.Is(path) || IsPlainText(path) || IsJson(path) || HasExtension(path, s_arrow) || Workbook.Is(path) || AvroTable.Is(path)
            || NetCdfFile.IsTable(path);

    /// <summary>The name under which a file that programs could also read is uploaded as a table. Other names stay.</summary>
    public static string AsTable(string path) => NetCdfFile.Is(path) ? path + NetCdfFile.TableExtension : TxtFiles.AsTable(path);

    /// <summary>Whether it is such a table, or one of the <see cref="TxtFiles"/>, whose content decides.</summary>
    public static bool MayBe(string path) => Is(path) || TxtFiles.Is(path);

    /// <summary>Whether a file is text that is not compressed, by its name.</summary>
    public static bool IsPlainText(string path) => HasExtension(path, s_text);

    /// <summary>Whether a file is JSON or JSON Lines that is not compressed, by its name.</summary>
    public static bool IsJson(string path) => HasExtension(path, [".json", .. s_jsonLines]);

    /// <summary>Whether its name says that each object is a row.</summary>
    public static bool IsJsonLines(string path) => HasExtension(path, s_jsonLines);

    /// <summary>Writes the table as Parquet.</summary>
    /// <param name="file">The file.</param>
    /// <param name="path">What errors call it, and what tells its format.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="folder">Where the Parquet file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <param name="table">The columns of the table that the rows are for; null for a new one.</param>
    /// <param name="report">Takes what is guessed, skipped or changed; null if the facts are enough.</param>
    /// <returns>The Parquet file, and what was found out of the other.</returns>
    /// <exception cref="DamagedFileException">It is no table; the message says where, and what to do.</exception>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertAsync(
        string file, string path, TextOptions options, TaskFolder folder, CancellationToken ct, KnownColumns? table = null,
        ReadReport? report = null)
    {
        try
        {
            var context = new ReadContext(options, await (table ?? KnownColumns.None).WithAsync(options, ct)) { Report = report ?? new() };
            var (parquet, facts) = Packed.Is(path, out _)
                ? await ZippedTables.ConvertAsync(file, path, context, folder, ct)
                : await ConvertAsync(await Packed.OpenAsync(file, path, folder, ct), context, folder, ct);
            return (parquet, facts with { Hint = context.Report.Hint, Warnings = context.Report.Warnings });
        }
        catch (Exception e) when (
            e is FormatException or InvalidDataException or DecoderFallbackException or SqlException or NotSupportedException)
        {
            throw new DamagedFileException(path, TextEncodings.MessageOf(e), e);
        }
    }

    /// <summary>Converts a file that is not compressed.</summary>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertAsync(
        (string File, string Name) unpacked, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var (file, name) = unpacked;
        if (LineTable.Is(name)) return await LineTable.ConvertAsync(file, context, folder, ct);
        if (Workbook.Is(name)) return await TextTable.ConvertWorkbookAsync(file, context, folder, ct);
        if (IsJson(name))
            return (await JsonTable.ConvertAsync(file, IsJsonLines(name), context, folder, ct), new TableFacts("JSON"));
        if (HasExtension(name, s_arrow))
        {
            var converted = await ArrowTable.ConvertAsync(file, context.Report, folder, ct);
            return (await CastAsync(converted, name, context, folder, ct), new TableFacts("Arrow"));
        }

        if (AvroTable.Is(name))
        {
            var converted = await AvroTable.ConvertAsync(file, context.Report, folder, ct);
            return (await CastAsync(converted, name, context, folder, ct), new TableFacts("Avro"));
        }

        if (NetCdfFile.IsTable(AsTable(name)))
        {
            var converted = await NetCdfTable.ConvertAsync(file, context, folder, ct);
            return (await CastAsync(converted, name, context, folder, ct), new TableFacts("NetCDF"));
        }

        return HasExtension(name, [DatasetFolders.Extension])
            ? (await CastAsync(file, name, context, folder, ct), new TableFacts("Parquet"))
            : await TextTable.ConvertAsync(file, context with { Name = name }, folder, ct);
    }

    // A file that has types keeps them, except where the options say otherwise. The commit checks it against the table's.
    private static async Task<string> CastAsync(string parquet, string name, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        if (context.Options.Types.Count == 0 && context.Options.Aliases is null) return parquet;
        var footer = await FooterReader.ReadAsync(parquet, name, ct);
        List<string> written = [.. footer.Columns.Select(column => column.Name)];
        var names = ColumnAliases.Parse(context.Options.Aliases).Apply(written);
        var casts = footer.Columns.Zip(names, (column, own) => context.Known.TypeOf(own!) is { Source: TypeSource.Option } given
            ? new ColumnCast(own!, given.Type) { From = column.Type, Source = given.Source }
            : new ColumnCast(own!, footer.OriginalType(column)) { From = column.Type }).ToList();
        if (casts.TrueForAll(cast => cast.Source is null) && names.SequenceEqual(written)) return parquet;
        await NewParquet.CheckAsync(parquet, name, ct);
        var target = folder.File("typed.parquet");
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        await CellCast.WriteAsync(session, parquet, casts, target, ct);
        return target;
    }

    private static bool HasExtension(string path, string[] extensions) =>
        extensions.Any(extension => path.EndsWith(extension, StringComparison.OrdinalIgnoreCase));
}
