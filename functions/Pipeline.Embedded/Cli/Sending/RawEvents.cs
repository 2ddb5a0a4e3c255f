using System.Runtime.CompilerServices;
using System.Text;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Makes an event of each line as it arrives, without checking it: a pipe may never end.</summary>
internal static class RawEvents
{
    /// <summary>Reads a stream.</summary>
    /// <param name="stream">The text, in UTF-8 unless it has a byte order mark.</param>
    /// <param name="name">What faults call it.</param>
    /// <param name="readers">Who reads the events.</param>
    /// <param name="fields">Where keys and times are.</param>
    /// <param name="ct">Stops.</param>
    public static async IAsyncEnumerable<EventToSend> ReadAsync(
        Stream stream, string name, HubReaders readers, EventFields fields, [EnumeratorCancellation] CancellationToken ct)
    {
        using var text = StrictText.Read(stream);
        for (var number = 1L; ; number++)
        {
            string? line;
            try
            {
                line = await text.ReadLineAsync(ct);
            }
            catch (DecoderFallbackException e)
            {
                throw new CliException(CliFault.InvalidInput($"Cannot read {name}: in line {number} or a later one, it is not UTF-8.",
                    "Convert it to UTF-8, or send it as a file, whose encoding is detected. Earlier lines may have been sent."), e);
            }

            if (line is null) yield break;
            if (number == 1) RejectHeader(line, name, readers);
            if (line.Length == 0) continue;
            foreach (var one in fields.OfLine(Encoding.UTF8.GetBytes(line), new EventPlace("Line", number, name))) yield return one;
        }
    }

    // It would be an event, and the order of its columns would be ignored.
    private static void RejectHeader(string line, string name, HubReaders readers)
    {
        if (readers.Format is not { Delimiter: { } delimiter }) return;
        if (readers.Fields.Except(CsvQuoting.Split(line, delimiter).Select(cell => cell.Trim()), StringComparer.OrdinalIgnoreCase).Any())
            return;
        throw new CliException(CliFault.InvalidInput($"Line 1 of {name} is a header, but each line would be sent as an event.",
            "Send it as a file and without --raw, so that its columns are matched by name."));
    }
}
