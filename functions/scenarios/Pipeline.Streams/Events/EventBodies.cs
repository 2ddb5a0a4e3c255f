using System.Text;
using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Takes apart what senders put into one event: compressed or UTF-16 text, JSON arrays and lines, JSON within a JSON text, several records of CSV.</summary>
internal static class EventBodies
{
    // An event may unpack to so much, however small it is.
    private const int MaxUnpackedBytes = 64 * 1024 * 1024;

    // Each level of JSON inside a string is a copy of nearly the whole event.
    private const int MaxEncodings = 4;

    private static readonly JsonReaderState s_severalValues = new(new JsonReaderOptions { AllowMultipleValues = true });

    /// <summary>The records of an event; null where it is one as it stands, or cannot be taken apart.</summary>
    public static IReadOnlyList<ReadOnlyMemory<byte>>? Records(ReadOnlyMemory<byte> body, StreamFormat format)
    {
        var text = Unpack(body) ?? body;
        if (IsGzip(text.Span)) return null;
        try
        {
            var records = format.IsCsv ? CsvRecords(text, format) : JsonRecords(text, encodings: 0);
            return records is [var only] && only.Equals(body) ? null : records;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null; // The reader throws the latter for a string that is not valid Unicode.
        }
    }

    /// <summary>The JSON inside the string at which a reader stands; null if the current token is anything else.</summary>
    /// <param name="reader">The reader.</param>
    /// <param name="encodings">How many strings enclose the reader's text.</param>
    /// <exception cref="JsonException">There are too many.</exception>
    public static byte[]? EmbeddedJson(ref Utf8JsonReader reader, int encodings)
    {
        if (reader.TokenType != JsonTokenType.String || reader.GetString()!.TrimStart() is not (['{' or '[', ..] and var inner))
            return null;
        return encodings < MaxEncodings ? Encoding.UTF8.GetBytes(inner) : throw new JsonException("JSON is encoded too many times.");
    }

    /// <summary>The records of an event that is not one itself, each with the reason if it is known to be of no use.</summary>
    public static IEnumerable<(ReadOnlyMemory<byte> Body, string? Fault)> Parts(ReadOnlyMemory<byte> body, StreamFormat format)
        => Changes(body, format).SelectMany(change => change.Records);

    /// <summary>The same, by the part of the event that they come from. The records of a part count all or not at all.</summary>
    public static IEnumerable<(ReadOnlyMemory<byte> Part, IReadOnlyList<(ReadOnlyMemory<byte> Body, string? Fault)> Records)> Changes(
        ReadOnlyMemory<byte> body, StreamFormat format) =>
        (Records(body, format) ?? (format.Rows is null ? [] : [body])).Select(part => (part, format.Rows?.Of(part) ?? [(part, null)]));

    /// <summary>Whether bytes start as gzip does. If they cannot be decompressed, they are no text either.</summary>
    public static bool IsGzip(ReadOnlySpan<byte> bytes) => bytes is [0x1F, 0x8B, ..];

    /// <summary>The text of a body that is compressed or UTF-16; null where it is none of these.</summary>
    public static byte[]? Unpack(ReadOnlyMemory<byte> body) => body.Span switch
    {
        var bytes when IsGzip(bytes) => Inflate(body, Decompression.Gzip),
        [0xFF, 0xFE, ..] => Encoding.Convert(Encoding.Unicode, Encoding.UTF8, body[2..].ToArray()),
        [0xFE, 0xFF, ..] => Encoding.Convert(Encoding.BigEndianUnicode, Encoding.UTF8, body[2..].ToArray()),
        var bytes when System.Text.Unicode.Utf8.IsValid(bytes) => null,
        _ => Inflate(body, Decompression.Zlib) ?? Inflate(body, Decompression.Deflate),
    };

    private static byte[]? Inflate(ReadOnlyMemory<byte> body, Func<Stream, Stream> open)
    {
        try
        {
            return Unpacking.Read(body.ToArray(), open, MaxUnpackedBytes) is { Length: > 0 } whole ? whole : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static List<ReadOnlyMemory<byte>> JsonRecords(ReadOnlyMemory<byte> text, int encodings)
    {
        Nesting.EnsureStack();
        if (text.Span.StartsWith(Encoding.UTF8.Preamble))
            text = text[Encoding.UTF8.Preamble.Length..];
        var records = new List<ReadOnlyMemory<byte>>();
        var reader = new Utf8JsonReader(text.Span, isFinalBlock: true, s_severalValues);
        while (reader.Read())
        {
            // The elements of an array are records like the values of lines.
            if (reader.TokenType is JsonTokenType.StartArray or JsonTokenType.EndArray)
                continue;
            if (EmbeddedJson(ref reader, encodings) is { } inner)
            {
                records.AddRange(JsonRecords(inner, encodings + 1));
                continue;
            }
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            records.Add(text[start..(int)reader.BytesConsumed]);
        }
        return records;
    }

    private static List<ReadOnlyMemory<byte>> CsvRecords(ReadOnlyMemory<byte> text, StreamFormat format)
    {
        var records = new List<ReadOnlyMemory<byte>>();
        var (start, quoting) = (0, new CsvQuoting($"{format.Delimiter}"));
        for (var at = 0; at < text.Length; at++)
        {
            quoting.Advance((char)text.Span[at]);
            if (quoting.IsOpen || text.Span[at] != '\n')
                continue;
            records.Add(text[start..(at + 1)]);
            start = at + 1;
        }
        if (start < text.Length)
            records.Add(text[start..]);
        records.RemoveAll(record => record.Span.Trim("\r\n"u8).IsEmpty);
        if (!format.Header || records.Count < 3)
            return records;
        return [.. records.Skip(1).Select(record => (ReadOnlyMemory<byte>)(byte[])[.. records[0].Span, .. record.Span])];
    }
}
