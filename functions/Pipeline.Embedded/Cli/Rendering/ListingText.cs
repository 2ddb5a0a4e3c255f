using System.Text;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Writes a command's listing, which the command gives as CSV, with formulas escaped, or as the options ask.</summary>
internal static class ListingText
{
    public static void Write(TextWriter writer, CliSettings settings, Action<TextWriter> writeCsv)
    {
        using var csv = new StringWriter();
        writeCsv(csv);
        foreach (var record in Records(csv.ToString()).Skip(settings.NoHeader ? 1 : 0))
        {
            if (settings.Output == OutputFormat.Csv)
                CsvText.WriteRecord(writer, CsvFormulas.Escape([.. record]));
            else
                TsvText.WriteRecord(writer, record.ConvertAll(Escape));
        }
    }

    // A listing has text that the user cannot change, such as a query's SQL. So it gets the escapes of PostgreSQL's text format.
    private static string? Escape(string? field) => field?.Replace("\\", @"\\", StringComparison.Ordinal)
        .Replace("\t", @"\t", StringComparison.Ordinal).Replace("\r", @"\r", StringComparison.Ordinal)
        .Replace("\n", @"\n", StringComparison.Ordinal);

    // Reads what CsvText has written.
    private static IEnumerable<List<string?>> Records(string csv)
    {
        var (record, field, isQuoted, hadQuotes) = (new List<string?>(), new StringBuilder(), false, false);
        foreach (var character in csv)
        {
            if (character == '"')
            {
                // The second of two quotes opens the field again.
                if (!isQuoted && hadQuotes)
                    field.Append('"');
                (isQuoted, hadQuotes) = (!isQuoted, true);
            }
            else if (isQuoted || character is not (',' or '\r' or '\n'))
            {
                field.Append(character);
            }
            else if (character != '\r')
            {
                record.Add(field.Length > 0 || hadQuotes ? field.ToString() : null);
                (hadQuotes, field.Length) = (false, 0);
                if (character == ',')
                    continue;
                yield return record;
                record = [];
            }
        }
    }
}
