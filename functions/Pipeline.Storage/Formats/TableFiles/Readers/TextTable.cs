using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// Makes Parquet of a table that is saved as text, separated by commas, semicolons, tabs or bars, in any encoding. It is read twice: to
/// choose the types, and to convert the cells. Where every value has its plain spelling, <see cref="PlainText"/> is faster.
/// </summary>
internal static class TextTable
{
    // The label of a subtotal is among a row's first values.
    private const int MaxLabelPosition = 3;

    /// <summary>Converts a text file, which is not compressed.</summary>
    /// <exception cref="FormatException">It is no table; the message says where, and what to do.</exception>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertAsync(
        string file, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var target = folder.File("table.parquet");
        var attempt = context with { Report = new ReadReport() };
        if (await PlainText.TryConvertAsync(file, target, folder, attempt, ct) is { } plain)
        {
            context.Report.Add(attempt.Report);
            return (target, Describe(plain, Encoding.UTF8));
        }

        var encoding = await TextEncodings.ChooseAsync(file, context, ct);
        var layout = await ConvertAsync(file, encoding, TextDialect.Read(file, encoding, context, ct), context, target, folder, ct);
        return (target, Describe(layout, encoding));
    }

    /// <summary>Converts a sheet of a workbook.</summary>
    /// <exception cref="FormatException">It is no table; the message says where, and what to do.</exception>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertWorkbookAsync(
        string workbook, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var (file, sheet, durations) = await Workbook.ToTextAsync(workbook, context.Options.Sheet, context.Report, folder);
        var options = context.Options with { Separator = Workbook.Separator };
        context = context with { Options = options, DurationColumns = durations, IsWorkbook = true };
        using var start = PortableFile.OpenText(file);
        var dialect = TextDialect.Read(start, context, mayLackQuotes: false) with { QuotesStrings = true };
        var target = folder.File("table.parquet");
        var layout = await ConvertAsync(file, Encoding.UTF8, dialect, context, target, folder, ct);
        var facts = Describe(layout, Encoding.UTF8);
        return (target, facts with { Format = "Excel", Encoding = null, Separator = null, Sheet = sheet });
    }

    /// <summary>Adds the cells of some lines to what is known of the columns.</summary>
    /// <param name="text">The file, or some of its lines.</param>
    /// <param name="dialect">How it is written.</param>
    /// <param name="columns">What the cells of each column can be.</param>
    /// <param name="report">Takes the rows that are skipped.</param>
    /// <param name="ct">Stops the work.</param>
    /// <param name="isTail">Whether the lines are the file's last ones, and the columns lack some rows above them.</param>
    /// <returns>The number of rows.</returns>
    /// <exception cref="FormatException">A row is corrupt, a subtotal, or the total of the others.</exception>
    public static long Profile(
        TextReader text, TextDialect dialect, List<TextColumn> columns, ReadReport report, CancellationToken ct, bool isTail = false)
    {
        using var reader = new TextCells(text, dialect);
        // A row with a label such as "Total" counts only once it is clear that it is not the sum of those above.
        var total = new List<(CellKind Kind, string Text)>();
        var (totalLine, startsWithTotal) = (0L, false);
        var rows = 0L;
        ReadDefect? ofLastRow = null;
        for (; reader.Read(); rows++)
        {
            ct.ThrowIfCancellationRequested();
            AddTotal(isLast: false);
            CheckWidth(reader, columns.Count, dialect);
            var isTotal = HasSubtotalLabel(reader);
            startsWithTotal = isTotal && TextValues.IsTotal(reader.FirstValue);
            if (isTotal) totalLine = reader.Line;
            ofLastRow = startsWithTotal ? null : LastRow.FindDefect(reader, columns, knowsSums: !isTail);
            for (var i = 0; i < columns.Count; i++)
            {
                var cell = reader[i];
                if (isTotal) total.Add((cell.Kind, cell.Text.ToString()));
                else columns[i].Add(cell);
            }
        }

        if (startsWithTotal && columns.Zip(TotalNumbers()).Any(c => c.First.Point.IsSum(c.Second) || c.First.Comma.IsSum(c.Second)))
        {
            throw new FormatException($"Line {totalLine} is the total of the rows above it. Delete it, as it would be counted twice, "
                + $"or {TrailerLines.Advise(dialect, [Label()])}");
        }

        AddTotal(isLast: true);
        reader.Report(report);
        if (ofLastRow is not null) report.Add(ofLastRow);
        return rows;

        string Label() => total.Select(cell => cell.Text.Trim()).First(text => text.Length > 0);

        List<string> TotalNumbers() => [.. columns.Zip(total, (column, cell) => column.Style.Strip(cell.Text.Trim()).ToString())];

        void AddTotal(bool isLast)
        {
            if (total.Count == 0) return;
            if (IsSubtotal(columns, TotalNumbers()))
            {
                var trailer = startsWithTotal && !isLast ? TrailerLines.AdviseIfLast(reader, dialect, Label()) : "";
                throw new FormatException($"Line {totalLine} is a subtotal of the rows above it, which would be counted twice. "
                    + $"Delete the subtotal rows, in Excel with Data > Subtotal > Remove All.{trailer}");
            }

            foreach (var (column, (kind, value)) in columns.Zip(total))
            {
                column.Add(new Cell(kind, value));
                column.Point.EndSection();
                column.Comma.EndSection();
            }

            total.Clear();
        }
    }

    /// <summary>Chooses the names and types of the columns, and reports those that may not be what the user expects.</summary>
    /// <param name="dialect">How the file is written.</param>
    /// <param name="seen">What the cells of each column can be.</param>
    /// <param name="open">Opens the file at its start.</param>
    /// <param name="context">The options, the known types and the report.</param>
    /// <exception cref="FormatException">A column can be read in two ways.</exception>
    public static TextLayout Choose(TextDialect dialect, List<TextColumn> seen, Func<TextReader> open, ReadContext context)
    {
        var chooser = new TypeChooser(context, seen, prefersPoint: dialect.Separator == ',');
        var columns = chooser.Choose([.. dialect.Names.Select(name => name is null ? null : CleanName(name, dialect, context))]);
        ReportDialect(dialect, context);
        using var reader = new TextCells(open(), dialect);
        TextHints.Report(reader, columns, seen, hasHeader: dialect.HeaderLine > 0, context.Report);
        if (columns is [{ HasQuotedEmpty: true, Form.Type: TextType.Text } only])
        {
            context.Report.Add($"In '{only.Name}', \"\" is read as an empty string. "
                + "In a file with one column, Pipeline and pandas write null in the same way.");
        }

        return new TextLayout(dialect, columns) { Order = chooser.Order };
    }

    private static async Task<TextLayout> ConvertAsync(
        string file, Encoding encoding, TextDialect dialect, ReadContext context, string target, TaskFolder folder, CancellationToken ct)
    {
        List<TextColumn> seen;
        try
        {
            seen = ProfileColumns();
        }
        catch (QuotingException) when (dialect is { QuotesStrings: false, Escape: not QuoteEscape.Backslash })
        {
            if (context.Options.HasQuotes == true || !UnquotedFiles.Matches(Open(), dialect, ct)) throw;
            UnquotedFiles.Report(context.Report);
            dialect = dialect with { HasQuotes = false };
            seen = ProfileColumns();
        }

        var layout = Choose(dialect, seen, Open, context);
        TrailerLines.RejectUndeclared(Open, layout, seen, context);
        using var reader = new TextCells(Open(), dialect);
        await CellConverter.ConvertAsync(reader, layout.Columns, context, target, folder, ct);
        return layout;

        TextReader Open() => TextEncodings.Read(file, encoding);

        List<TextColumn> ProfileColumns()
        {
            var columns = dialect.Names.Select((_, i) => new TextColumn(context.Options, context.DurationColumns.Contains(i))).ToList();
            Profile(Open(), dialect, columns, context.Report, ct);
            return columns;
        }
    }

    private static void ReportDialect(TextDialect dialect, ReadContext context)
    {
        if (dialect.Separator is not (',' or TextDialect.NoSeparator) && !context.IsWorkbook)
            context.Report.Add(ReadChoice.OfSeparator(dialect.Separator, BasisOf(context.Options.Separator)));
        if (dialect.HeaderLine != 1) context.Report.Add(ReadChoice.OfHeader(dialect.HeaderLine, BasisOf(context.Options.Header)));

        static LayoutBasis BasisOf(object? option) => option is null ? LayoutBasis.File : LayoutBasis.Option;
    }

    private static void CheckWidth(TextCells row, int width, TextDialect dialect)
    {
        for (var i = width; i < row.Count; i++)
        {
            if (row[i].Text.IsWhiteSpace()) continue;
            throw new FormatException($"Line {row.Line} has {row.Count} values, but the table has {width} columns. "
                + $"Quote values that contain '{dialect.Separator}'.");
        }
    }

    private static bool HasSubtotalLabel(TextCells row)
    {
        for (var (i, values) = (0, 0); i < row.Count && values < MaxLabelPosition; i++)
        {
            if (row[i].Text.Trim() is not { IsEmpty: false } value) continue;
            if (TextValues.IsSubtotal(value)) return true;
            values++;
        }

        return false;
    }

    // A shop may be called Total, so all numbers of the row must be sums. Below a single row, equal numbers in a full row may be chance.
    private static bool IsSubtotal(List<TextColumn> columns, List<string> row)
    {
        var numbers = columns.Zip(row).Where(cell => TextValues.IsNumber(cell.Second)).ToList();
        var minCells = row.Contains("") ? 1 : 2;
        return numbers.Count > 0
            && numbers.TrueForAll(n => n.First.Point.IsSubtotal(n.Second, minCells) || n.First.Comma.IsSubtotal(n.Second, minCells));
    }

    // Names of several lines are common in spreadsheets, and of no use in SQL.
    private static string CleanName(string written, TextDialect dialect, ReadContext context)
    {
        var isEscaped = !dialect.QuotesStrings && !context.Options.Keep.HasFlag(KeepOptions.Apostrophes)
            && CsvFormulas.MayBeEscaped(written) && !CsvFormulas.IsQuotation(written);
        var name = string.Join(' ', written[(isEscaped ? 1 : 0)..].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (isEscaped) context.Report.Count(CellChange.RemovedApostrophe, name);
        return name;
    }

    private static TableFacts Describe(TextLayout layout, Encoding encoding)
    {
        var numbers = layout.Columns.Where(column => column.Form.Type is TextType.Number or TextType.Digits).ToList();
        var separator = layout.Dialect.Separator == TextDialect.NoSeparator ? null : $"{layout.Dialect.Separator}";
        var mark = numbers is [var first, ..] ? first.Form.Mark : (DecimalMark?)null;
        return new TableFacts("text", encoding.WebName, separator, layout.Dialect.HeaderLine, mark, layout.Order);
    }
}
