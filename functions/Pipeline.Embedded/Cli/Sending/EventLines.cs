using System.Runtime.CompilerServices;
using System.Text;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Reads events from lines of text: a JSON document a line, or CSV records below a header.</summary>
internal static class EventLines
{
    /// <summary>Reads a stream.</summary>
    /// <param name="stream">The text, in UTF-8.</param>
    /// <param name="name">What faults call it.</param>
    /// <param name="isCsv">Whether it is CSV. Its header is not sent.</param>
    /// <param name="fields">Where keys and times are.</param>
    /// <param name="cancellationToken">Stops.</param>
    public static IAsyncEnumerable<EventToSend> ReadAsync(
        Stream stream, string name, bool isCsv, EventFields fields, CancellationToken cancellationToken) =>
        isCsv ? ReadCsvAsync(stream, name, fields, cancellationToken) : ReadJsonAsync(stream, name, fields, cancellationToken);

    private static async IAsyncEnumerable<EventToSend> ReadJsonAsync(
        Stream stream, string name, EventFields fields, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var lines = new Utf8Lines(stream);
        var number = 0L;
        while (await lines.FillAsync(cancellationToken))
        {
            while (lines.TryRead(out var line))
            {
                number++;
                if (!line.IsEmpty)
                    yield return fields.OfJson(line, new EventPlace("Event", number, name));
            }
        }
    }

    private static async IAsyncEnumerable<EventToSend> ReadCsvAsync(
        Stream stream, string name, EventFields fields, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var reader = new StreamReader(stream, new UTF8Encoding(false), detectEncodingFromByteOrderMarks: true, 64 << 10);
        var records = new CsvRecords(reader);
        var header = records.Fields(await records.ReadAsync(cancellationToken) ?? "");
        var (keyAt, timeAt) = (Find(header, fields.Key, name), Find(header, fields.Time, name));
        for (var number = 1L; await records.ReadAsync(cancellationToken) is { } line; number++)
        {
            if (line.Length == 0)
                continue;
            var values = fields.AreNone ? [] : records.Fields(line);
            yield return fields.OfRecord(Encoding.UTF8.GetBytes(line), values, keyAt, timeAt, new EventPlace("Event", number, name));
        }
    }

    private static int Find(List<string> header, string? column, string name)
    {
        if (column is null)
            return -1;
        var at = header.FindIndex(h => h.Equals(column, StringComparison.OrdinalIgnoreCase));
        return at >= 0 ? at : throw new CliException(CliFault.InvalidInput($"{name} has no column '{column}' in its header.{NearestName.Hint(column, header)}"));
    }
}
