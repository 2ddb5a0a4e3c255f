using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// Makes Parquet of a table that is saved as text, separated by commas, semicolons, tabs or bars, in any encoding. It is read twice: to
/// choose the types, and to convert the cells. Where every value has its plain spelling, <see cref="PlainText"/> is faster.
/// </summary>
internal static class TextTable
{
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
        var (file, sheet, durations) = await Workbook.ToTextAsync(workbook, context.Options, context.Report, folder);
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
    /// <exception cref="FormatException">A row is corrupt or cut off, a subtotal, or the total of the others.</exception>
    public static long Profile(
        TextReader text, TextDialect dialect, List<TextColumn> columns, ReadReport report, CancellationToken ct, bool isTail = false)
    {
        using var reader = new TextCells(text, dialect);
        var totals = new TotalRows(dialect, columns);
        var (rows, isCut, lacksLastValue, isUnlabelledTotal) = (0L, false, false, false);
        for (; reader.Read(); rows++)
        {
            ct.ThrowIfCancellationRequested();
            totals.Release(next: reader);
            CheckWidth(reader, columns.Count, dialect);
            var isHeld = totals.TryHold(reader);
            isUnlabelledTotal = !dialect.KeepsTotals && !totals.HoldsTotal && LastRow.IsTotal(reader, columns, knowsSums: !isTail);
            (isCut, lacksLastValue) = (reader.IsCut, !totals.HoldsTotal && LastRow.LacksLastValue(reader, columns));
            for (var i = 0; i < columns.Count && !isHeld; i++) columns[i].Add(reader[i]);
        }

        totals.Release(next: null);
        if (isUnlabelledTotal)
        {
            throw new FormatException("Its last row has no date or key, and is the total of the rows above it. "
                + $"Delete it, as it would be counted twice. {TotalRows.KeepAdvice}");
        }

        reader.Report(report);
        if (lacksLastValue) report.Add(new ReadDefect(ReadDefectKind.TruncatedRow, LostValues: 1));
        if (dialect.KeepsCutRow || !(isCut || lacksLastValue)) return rows;
        throw new FormatException("It ends within a row, so it may be truncated. Get the whole file. If its last line is a trailer, "
            + "name that line's first value with --trailer TEXT. To load the row with nulls, use --keep incomplete.");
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
