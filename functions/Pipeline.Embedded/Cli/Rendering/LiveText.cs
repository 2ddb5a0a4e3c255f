using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Writes pages of rows one after the other, each at once.</summary>
/// <param name="writer">Where to.</param>
/// <param name="format">As what.</param>
/// <param name="width">How many cells a line has; null where there is no such limit.</param>
internal sealed class LiveText(TextWriter writer, OutputFormat format, int? width)
{
    private const int LongestCell = 48;

    private IReadOnlyList<ResultColumn>? _columns;
    private string[] _types = [];
    private int[] _widths = [];
    private long _rows;

    /// <summary>Whether CSV and tab-separated text lack the line of column names.</summary>
    public bool NoHeader { get; init; }

    /// <summary>Writes a page; before the first one that has columns, their names.</summary>
    public void Write(JobResult page)
    {
        if (page.Columns.Count == 0) return;
        if (_columns is null) Begin(page);
        if (format == OutputFormat.Json)
            ResultText.WriteJsonRows(writer, page.Rows, isFirst: _rows == 0);
        else
            foreach (var row in page.Rows) Write(row);
        _rows += page.Rows.Count;
        writer.Flush();
    }

    /// <summary>Writes what follows the last row.</summary>
    public void End()
    {
        if (format == OutputFormat.Json && _columns is not null) ResultText.EndJson(writer, new JobResult(_columns, [], _rows, []));
        writer.Flush();
    }

    private void Begin(JobResult page)
    {
        _columns = page.Columns;
        _types = [.. _columns.Select(c => c.Type)];
        string[] names = [.. _columns.Select(c => c.Name)];
        if (NoHeader) return;
        if (format == OutputFormat.Json) ResultText.BeginJson(writer, page);
        else if (format == OutputFormat.Csv) CsvText.WriteRecord(writer, CsvFormulas.Escape([.. names]));
        else if (format == OutputFormat.Tsv) WriteTabbed(names);
        else if (format == OutputFormat.Table)
        {
            var cells = page.Rows.Select(Cells).Append([.. names.Select(Shown.Text)]).ToList();
            _widths = [.. names.Select((_, i) => cells.Max(row => row[i].Length))];
            WriteLine(cells[^1]);
        }
    }

    private void Write(JsonElement row)
    {
        if (format == OutputFormat.Csv) CsvText.WriteRecord(writer, CsvFormulas.Escape(FileFields(row), _types));
        else if (format == OutputFormat.Tsv) WriteTabbed(FileFields(row));
        else if (format == OutputFormat.Table) WriteLine(Cells(row));
        else writer.Write($"{{{string.Join(',', row.EnumerateArray().Zip(_columns!, (value, column) => $"{JsonSerializer.Serialize(column.Name, CliJson.Compact.String)}:{value.GetRawText()}"))}}}\n");
    }

    private void WriteTabbed(string?[] fields)
    {
        if (TsvText.FindUnwritable(fields) is >= 0 and var column)
            throw new CliException(CliFault.Conflict(TsvText.Unwritable(_columns![column].Name)));
        TsvText.WriteRecord(writer, fields);
    }

    // The values as the file of a stored result has them. As JSON, a decimal has lost its scale.
    private string?[] FileFields(JsonElement row)
    {
        var fields = ResultText.Fields(row, _columns);
        for (var i = 0; i < fields.Length; i++)
        {
            if (fields[i] is not { } text) continue;
            if (_types[i] == "JSON") fields[i] = row[i].GetRawText();
            else if (_types[i].Split('(', ',', ')') is ["DECIMAL", _, var scale, ""]) fields[i] = WithScale(text, scale);
        }

        return fields;
    }

    private static string WithScale(string number, string scale)
    {
        if (number.Contains('e', StringComparison.OrdinalIgnoreCase))
            number = decimal.Parse(number, NumberStyles.Float, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture);
        var (parts, places) = (number.Split('.'), int.Parse(scale, CultureInfo.InvariantCulture));
        return places == 0 ? parts[0] : $"{parts[0]}.{(parts is [_, var fraction] ? fraction : "").PadRight(places, '0')}";
    }

    private string[] Cells(JsonElement row) => [.. ResultText.Fields(row, _columns).Select(field => Shown.Text(field ?? "null") is var text && text.Length > LongestCell ? text[..(LongestCell - 1)] + "…" : text)];

    // Later rows stand below the first ones, whose widths are kept.
    private void WriteLine(string[] cells)
    {
        var line = string.Join("  ", cells.Select((cell, i) => ResultText.IsNumber(_columns![i].Type) ? cell.PadLeft(_widths[i]) : cell.PadRight(_widths[i]))).TrimEnd();
        writer.WriteLine(line.Length > width ? line[..(width.Value - 1)] + "…" : line);
    }
}
