using System.IO.Compression;
using System.Text;
using nietras.SeparatedValues;
using Parquet;
using Parquet.Schema;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Makes Parquet of a table that is saved as text, separated by commas, semicolons, tabs or bars, in any encoding. It is read twice: all rows say what types the
/// columns have, and then they are written. Where every value has its plain spelling, <see cref="PlainText"/> is faster.
/// </summary>
internal static class TextTable
{
    private const int CellsPerGroup = 4_000_000;
    private const int MostRowsPerGroup = 122_880;

    /// <summary>Writes the table as Parquet.</summary>
    /// <param name="file">The text file, which is not compressed.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="folder">Where the Parquet file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>The Parquet file, how the table was written, and in which encoding.</returns>
    /// <exception cref="FormatException">It is no table; the message says where, and what to do.</exception>
    public static async Task<(string Parquet, TextLayout Layout, Encoding Encoding)> ConvertAsync(string file, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        var target = folder.File("table.parquet");
        if (await PlainText.TryConvertAsync(file, target, folder, options, ct) is { } plain) return (target, plain, Encoding.UTF8);
        var encoding = options.Encoding is { } name ? TextEncodings.Named(name) : await TextEncodings.FindAsync(file, ct);
        var dialect = TextDialect.Read(file, encoding, options, ct);
        List<TextColumn> seen;
        try
        {
            seen = Look(file, encoding, dialect, ct);
        }
        catch (FormatException) when (dialect is { HasQuotes: true, Escape: not QuoteEscape.Backslash })
        {
            // Far down, an inch may stand where quotes else enclose nothing.
            var inches = dialect with { HasQuotes = false };
            if (!TryLook(file, encoding, inches, out seen, ct)) throw;
            dialect = inches;
        }

        var layout = TextLayout.Settle(seen, dialect, options);
        await using (var content = File.Create(target)) await WriteAsync(file, encoding, layout, content, ct);
        return (layout.Columns.Any(c => c.Form.Cast is not null) ? await CastAsync(target, layout, folder, ct) : target, layout, encoding);
    }

    private static bool TryLook(string file, Encoding encoding, TextDialect dialect, out List<TextColumn> seen, CancellationToken ct)
    {
        try
        {
            seen = Look(file, encoding, dialect, ct);
            return !seen.Exists(c => c.HasQuoted);
        }
        catch (FormatException)
        {
            seen = [];
            return false;
        }
    }

    private static List<TextColumn> Look(string file, Encoding encoding, TextDialect dialect, CancellationToken ct)
    {
        using var text = TextEncodings.Read(file, encoding);
        return Look(text, dialect, ct);
    }

    /// <summary>Looks at what the values of each column can be.</summary>
    /// <param name="text">The file, or some of its lines.</param>
    /// <param name="dialect">How it is written.</param>
    /// <param name="ct">Stops the work.</param>
    /// <param name="columns">What other lines have told.</param>
    /// <exception cref="FormatException">A row is damaged, or the total of others.</exception>
    internal static List<TextColumn> Look(TextReader text, TextDialect dialect, CancellationToken ct, List<TextColumn>? columns = null)
    {
        columns ??= [.. dialect.Names.Select(_ => new TextColumn())];
        (int Line, string[] Cells)? total = null;
        using var reader = dialect.Open(text);
        while (reader.MoveNext())
        {
            ct.ThrowIfCancellationRequested();
            var row = reader.Current;
            if (!IsRow(row, dialect)) continue;
            if (total is var (_, cells)) Add(cells); // There are rows below it, so that it is one of them.
            total = null;
            var isFirst = true;
            for (var i = 0; i < row.ColCount && total is null; i++)
            {
                var value = row[i].Span.Trim();
                if (isFirst && !value.IsEmpty && TextValues.IsTotal(value)) total = (TextDialect.LineOf(row), CellsOf(row));
                else if (i < columns.Count) columns[i].Add(value);
                else if (!value.IsEmpty) throw new FormatException($"Line {TextDialect.LineOf(row)} has {row.ColCount} values, but the table has {columns.Count} columns. Quote values that contain '{dialect.Separator}'.");
                isFirst &= value.IsEmpty;
            }
        }

        if (total is var (line, last))
        {
            if (columns.Zip(last).Any(c => c.First.IsSum(c.Second))) throw new FormatException($"Line {line} is the total of the rows above it. Delete it, as it would be counted twice.");
            Add(last);
        }

        return columns;

        void Add(string[] row)
        {
            foreach (var (column, value) in columns.Zip(row)) column.Add(value);
        }
    }

    private static string[] CellsOf(SepReader.Row row)
    {
        var cells = new string[row.ColCount];
        for (var i = 0; i < cells.Length; i++) cells[i] = row[i].Span.Trim().ToString();
        return cells;
    }

    // The types that were asked for.
    private static async Task<string> CastAsync(string file, TextLayout layout, TaskFolder folder, CancellationToken ct)
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var target = folder.File("typed.parquet");
        var select = layout.Columns.Select(c => c.Form.Cast is { } type ? $"CAST({Value(c, type)} AS {type}) AS {SqlText.Name(c.Name)}" : SqlText.Name(c.Name));
        var sql = $"SELECT {string.Join(", ", select)} FROM read_parquet({SqlText.File(file)})";
        try
        {
            await session.WriteResultAsync(sql, await session.DescribeAsync(sql, ct), target, "zstd", [], ct);
            return target;
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            throw new FormatException($"Cannot convert to the requested types: {e.Message.Split('\n')[0]}", e);
        }
    }

    // As a date, a number counts the days as Excel does.
    private static string Value(TextLayout.Column column, string type) =>
        column.Form.Type == TextType.Digits && (type.StartsWith("DATE", StringComparison.OrdinalIgnoreCase) || type.StartsWith("TIMESTAMP", StringComparison.OrdinalIgnoreCase))
            ? $"TIMESTAMP '1899-12-30' + to_seconds(round(CAST({SqlText.Name(column.Name)} AS DOUBLE) * 86400))" : SqlText.Name(column.Name);

    private static async Task WriteAsync(string file, Encoding encoding, TextLayout layout, Stream content, CancellationToken ct)
    {
        var (dialect, columns) = (layout.Dialect, layout.Columns.Select(c => Column.Of(c.Index, c.Name, c.Form)).ToList());
        await using var writer = await ParquetWriter.CreateAsync(new global::Parquet.Schema.ParquetSchema(columns.Select(c => c.Field)), content, new ParquetOptions { CompressionMethod = CompressionMethod.Zstd, CompressionLevel = CompressionLevel.Fastest }, cancellationToken: ct);
        using var reader = dialect.Open(TextEncodings.Read(file, encoding));
        var most = Math.Clamp(CellsPerGroup / columns.Count, 1, MostRowsPerGroup);
        for (var isFirst = true; ; isFirst = false)
        {
            var rows = Fill(reader, dialect, columns, most);
            if (rows == 0 && !isFirst) return;
            using var group = writer.CreateRowGroup();
            foreach (var column in columns) await column.WriteAsync(group, ct);
            group.CompleteValidate();
        }
    }

    private static int Fill(SepReader reader, TextDialect dialect, List<Column> columns, int most)
    {
        var rows = 0;
        while (rows < most && reader.MoveNext())
        {
            var row = reader.Current;
            if (!IsRow(row, dialect)) continue;
            rows++;
            foreach (var column in columns) column.Add(column.Index < row.ColCount ? row[column.Index].Span : default);
        }

        return rows;
    }

    private static bool IsRow(SepReader.Row row, TextDialect dialect)
    {
        // Where the first row is too long to be looked at, it follows the names.
        if (TextDialect.LineOf(row) < (dialect.FirstLine == int.MaxValue ? dialect.HeaderLine + 1 : dialect.FirstLine)) return false;
        // A quote that is never closed takes all that follows.
        if (dialect.HasQuotes && row.LineNumberToExcl - row.LineNumberFrom > 1 && row.Span.Count('"') % 2 != 0)
            throw new FormatException(
                $"Unterminated quote in line {TextDialect.LineOf(row)}. Escape a quote inside a value by doubling it.");
        var (values, isFence) = (0, false);
        for (var i = 0; i < row.ColCount; i++)
        {
            var value = row[i].Span.Trim();
            if (value.IsEmpty) continue;
            values++;
            isFence |= value is "```";
        }

        // Tables that are copied out of Markdown end so.
        return values > 0 && !(isFence && values == 1);
    }

    /// <summary>A column of the table that is written.</summary>
    private abstract class Column(int index, DataField data)
    {
        public int Index => index;

        public DataField Field => data;

        public static Column Of(int index, string name, TextForm form) => form.Type switch
        {
            TextType.Truth => new Column<bool>(index, new DataField<bool?>(name), static (value, _) => TextValues.TryTruth(value, out var truth) ? truth : null, form),
            TextType.Whole => new Column<long>(index, new DataField<long?>(name), static (value, form) => TextValues.TryNumber(value, Mark(form), out var whole, out _) ? whole : null, form),
            TextType.Number => new Column<double>(index, new DataField<double?>(name), static (value, form) => TextValues.TryNumber(value, Mark(form), out _, out var number) ? number : null, form),
            TextType.Day => new Column<DateTime>(index, new DateTimeDataField(name, DateTimeFormat.Date, isNullable: true), Moment, form),
            TextType.Time => new Column<DateTime>(index, new DateTimeDataField(name, DateTimeFormat.Timestamp, isAdjustedToUTC: false, DateTimeTimeUnit.Micros, isNullable: true), Moment, form),
            TextType.Moment => new Column<DateTime>(index, new DateTimeDataField(name, DateTimeFormat.Timestamp, isAdjustedToUTC: true, DateTimeTimeUnit.Micros, isNullable: true), Moment, form),
            _ => new Texts(index, new DataField<string>(name), form),
        };

        public abstract void Add(ReadOnlySpan<char> value);

        public abstract Task WriteAsync(ParquetRowGroupWriter group, CancellationToken ct);

        protected static char Mark(TextForm form) => form.Mark == DecimalMark.Comma ? ',' : '.';

        private static DateTime? Moment(ReadOnlySpan<char> value, TextForm form) =>
            TextValues.TryMoment(value, form.Order, out var time, out _, out var offset) ? DateTime.SpecifyKind(time - (offset ?? TimeSpan.Zero), DateTimeKind.Utc) : null;
    }

    private delegate T? Parser<T>(ReadOnlySpan<char> value, TextForm form) where T : struct;

    private sealed class Column<T>(int index, DataField data, Parser<T> parse, TextForm form) : Column(index, data) where T : struct
    {
        private readonly List<T?> _values = [];

        public override void Add(ReadOnlySpan<char> value) => _values.Add(parse(value.Trim(), form));

        public override async Task WriteAsync(ParquetRowGroupWriter group, CancellationToken ct)
        {
            await group.WriteAsync<T>(Field, _values.ToArray(), cancellationToken: ct);
            _values.Clear();
        }
    }

    private sealed class Texts(int index, DataField data, TextForm form) : Column(index, data)
    {
        private readonly List<string?> _values = [];

        public override void Add(ReadOnlySpan<char> value) => _values.Add(
            value.IsEmpty || (form.Type == TextType.Digits && TextValues.IsNothing(value)) ? null
            : form.Type == TextType.Digits ? TextValues.PlainNumber(value.Trim(), Mark(form))
            : CsvFormulas.Unescape(value).ToString());

        public override async Task WriteAsync(ParquetRowGroupWriter group, CancellationToken ct)
        {
            await group.WriteAsync(Field, _values!);
            _values.Clear();
        }
    }
}
