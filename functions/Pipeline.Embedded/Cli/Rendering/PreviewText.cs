using System.Globalization;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Shows what an upload would make of a file.</summary>
internal static class PreviewText
{
    public static void Answer(CliContext context, TablePreview preview) => context.Answer(
        preview, CliJson.Readable.TablePreview,
        (writer, one) => CsvText.Write(writer, ["name", "type"], one.Columns, c => [c.Name, c.Type]),
        one =>
        {
            context.Out.WriteLine(string.Join(" · ", Facts(one.File)));
            if (one.File.Hint is { } hint) context.Out.WriteLine(Shown.Text(hint));
            context.Out.Write(TextTable.Of([new("column"), new("type")], one.Columns, c => [c.Name, c.Type]).Render(context.Out.Width, out _));
            context.WriteTable(TextTable.Of([.. one.Columns.Select(c => new TextTable.Column(c.Name, ResultText.IsNumber(c.Type)))], one.Rows, row => ResultText.Fields(row, one.Columns)));
            if (one.RowCount > one.Rows.Count) context.Out.WriteLine($"… {Shown.Number(one.Rows.Count)} of {Shown.Count(one.RowCount.Value, "row")}");
        });

    private static IEnumerable<string> Facts(TableFacts file)
    {
        yield return file.Format;
        if (file.Sheet is not null) yield return $"sheet {Shown.Text(file.Sheet)}";
        if (file.Encoding is not null) yield return file.Encoding;
        if (file.Separator is not null) yield return $"separated by {(file.Separator == "\t" ? "tabs" : file.Separator)}";
        if (file.Header is { } line) yield return line == 0 ? "no header" : string.Create(CultureInfo.InvariantCulture, $"header in line {line}");
        if (file.Decimal is { } mark) yield return mark == DecimalMark.Comma ? "decimal comma" : "decimal point";
        if (file.DateOrder is { } order) yield return order == DateOrder.Dmy ? "day-first dates" : "month-first dates";
    }
}
