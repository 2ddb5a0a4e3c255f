using System.Buffers;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Replaces values in the bodies of events before anything else of a stream sees them, so that its state, quarantine and sinks have pseudonyms alone. All
/// other bytes of an event stay.</summary>
internal sealed class EventPseudonyms
{
    private static readonly JsonReaderState s_severalValues = new(new JsonReaderOptions { AllowMultipleValues = true });

    // What of an event that cannot be read might be a real value, nobody can tell.
    private static readonly byte[] s_unreadable = "(Unreadable event, not stored here as the stream is pseudonymised. It remains in the hub for the hub's retention period.)"u8.ToArray();

    private readonly StreamFormat _format;
    private readonly JsonFieldTree _fields;
    private readonly List<string> _names;
    private readonly List<int> _places;
    private readonly int _columns;

    private EventPseudonyms(StreamSpec spec)
    {
        var hidden = spec.Columns.Index().Where(c => spec.Pseudonyms.Contains(c.Item.Name, StringComparer.OrdinalIgnoreCase)).ToList();
        (_format, _columns) = (spec.Format, spec.Columns.Count);
        var paths = hidden.ConvertAll(c => c.Item.Path);
        _fields = JsonFieldTree.Of([.. paths, .. paths.SelectMany(p => spec.Format.Rows?.PathsOf(p) ?? [])]);
        (_names, _places) = ([.. hidden.Select(c => c.Item.Path[0])], [.. hidden.Select(c => c.Index)]);
    }

    /// <summary>What replaces the values of a stream's events; null where it has no pseudonyms.</summary>
    public static EventPseudonyms? Of(StreamSpec spec) => spec.Pseudonyms.Count == 0 ? null : new EventPseudonyms(spec);

    /// <summary>Makes sure that a spec names columns of the events that can hold pseudonyms.</summary>
    public static IReadOnlyList<string> Check(SpecReader reader, IReadOnlyList<string> names, IReadOnlyList<StreamColumn> columns)
    {
        foreach (var name in names)
        {
            if (columns.FirstOrDefault(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } column)
                reader.Fault("pseudonyms", $"There is no column '{name}' in the events.{NearestName.Hint(name, columns.Select(c => c.Name))}");
            else if (column.Type != "VARCHAR")
                reader.Fault("pseudonyms", $"Column '{column.Name}' is {column.Type}, but pseudonyms are strings. Make it VARCHAR.");
        }

        return names;
    }

    /// <summary>The events with pseudonyms. One that cannot be read has a note in place of its body.</summary>
    public IReadOnlyList<StreamEvent> Replace(IReadOnlyList<StreamEvent> events, PseudonymRing ring) => [.. events.Select(e => e with { Body = Replace(e.Body, ring) })];

    private ReadOnlyMemory<byte> Replace(ReadOnlyMemory<byte> body, PseudonymRing ring)
    {
        var unpacked = EventBodies.Unpack(body);
        var text = unpacked ?? body;
        if (EventBodies.IsGzip(text.Span)) return s_unreadable;
        if (text.Span.StartsWith(Encoding.UTF8.Preamble)) text = text[Encoding.UTF8.Preamble.Length..];
        var output = new ArrayBufferWriter<byte>(text.Length + 64);
        try
        {
            if (!_format.IsCsv) ReplaceJson(text.Span, output, ring, encodings: 0);
            else if (!TryReplaceCsv(text.Span, output, ring)) return s_unreadable;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return s_unreadable; // The reader's only word for half of a surrogate pair is the latter.
        }

        return unpacked is null ? output.WrittenMemory : Pack(output.WrittenSpan);
    }

    // What was packed may be larger than an event may be.
    private static byte[] Pack(ReadOnlySpan<byte> text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(text);
        return packed.ToArray();
    }

    // Takes events apart as EventBodies does.
    private void ReplaceJson(ReadOnlySpan<byte> text, ArrayBufferWriter<byte> output, PseudonymRing ring, int encodings)
    {
        Nesting.EnsureStack();
        var reader = new Utf8JsonReader(text, isFinalBlock: true, s_severalValues);
        var copied = 0;
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.StartObject)
            {
                ReplaceFields(ref reader, text, _fields, output, ref copied, ring);
            }
            else if (EventBodies.EmbeddedJson(ref reader, encodings) is { } inner)
            {
                output.Write(text[copied..(int)reader.TokenStartIndex]);
                ReplaceJson(inner, output, ring, encodings + 1);
                copied = (int)reader.BytesConsumed;
            }
        }

        output.Write(text[copied..]);
    }

    private static void ReplaceFields(ref Utf8JsonReader reader, ReadOnlySpan<byte> text, JsonFieldTree fields, ArrayBufferWriter<byte> output, ref int copied, PseudonymRing ring)
    {
        Nesting.EnsureStack();
        fields.Begin();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var field = fields.Find(ref reader, out _);
            reader.Read();
            if (field >= 0 && fields.Columns(field).Count > 0 && reader.TokenType != JsonTokenType.Null)
            {
                var (start, value) = ((int)reader.TokenStartIndex, TextOf(ref reader, text));
                // It stands for the value that is stored, which is a pseudonym already.
                if (UnavailableValue.Is(Encoding.UTF8.GetString(text[start..(int)reader.BytesConsumed].Trim((byte)'"')))) continue;
                output.Write(text[copied..start]);
                Write(ring.Of(value), '"', output);
                copied = (int)reader.BytesConsumed;
            }
            else if (field >= 0 && fields.Children(field) is { } children && reader.TokenType == JsonTokenType.StartObject)
            {
                ReplaceFields(ref reader, text, children, output, ref copied, ring);
            }
            else
            {
                reader.Skip();
            }
        }
    }

    private static string TextOf(ref Utf8JsonReader reader, ReadOnlySpan<byte> text)
    {
        if (reader.TokenType == JsonTokenType.String) return PseudonymText.OfText(reader.GetString()!);
        var start = (int)reader.TokenStartIndex;
        var isNumber = reader.TokenType == JsonTokenType.Number;
        reader.Skip();
        var value = Encoding.UTF8.GetString(text[start..(int)reader.BytesConsumed]);
        return isNumber ? PseudonymText.OfNumber(value) : value;
    }

    private bool TryReplaceCsv(ReadOnlySpan<byte> text, ArrayBufferWriter<byte> output, PseudonymRing ring)
    {
        var (places, columns, names) = (_format.Header ? null : _places, _columns, new List<string>());
        for (var (at, column) = (0, 0); at < text.Length; at++)
        {
            var start = at;
            if (!TrySkip(text, ref at)) return false;
            var raw = text[start..at];
            var isQuoted = raw is [(byte)'"', ..];
            var value = Encoding.UTF8.GetString(isQuoted ? raw[1..^1] : raw);
            if (isQuoted) value = value.Replace("\"\"", "\"", StringComparison.Ordinal);
            if (places is null) names.Add(value);
            if (places?.Contains(column) == true && !raw.IsEmpty) Write(ring.Of(PseudonymText.OfText(value)), null, output);
            else output.Write(raw);
            column++;
            var isEnd = at >= text.Length || text[at] != _format.Delimiter;
            if (isEnd && column != (places is null ? column : columns) && !(column == 1 && raw.IsEmpty)) return false;
            if (isEnd && places is null)
            {
                (places, columns) = ([.. _names.Select(name => FindName(names, name))], column);
                if (places.Contains(-1)) return false;
            }

            if (isEnd) column = 0;
            if (isEnd && at + 1 < text.Length && text[at] == '\r' && text[at + 1] == '\n') output.Write(text.Slice(at++, 1));
            if (at < text.Length) output.Write(text.Slice(at, 1));
        }

        return places is not null;
    }

    // To the delimiter or line end behind a value; false where a quote has no end, or text behind it.
    private bool TrySkip(ReadOnlySpan<byte> text, ref int at)
    {
        var (isQuoted, isOpen) = (at < text.Length && text[at] == '"', false);
        for (; at < text.Length && (isOpen || (text[at] != _format.Delimiter && text[at] is not ((byte)'\r' or (byte)'\n'))); at++)
        {
            if (isQuoted && text[at] == '"') isOpen = !isOpen;
            else if (isQuoted && !isOpen) return false;
        }

        return !isOpen;
    }

    private static int FindName(List<string> names, string name) =>
        names.IndexOf(name) is var exact and >= 0 ? exact : names.FindIndex(n => n.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static void Write(string pseudonym, char? quote, ArrayBufferWriter<byte> output) => output.Write(Encoding.ASCII.GetBytes($"{quote}{pseudonym}{quote}"));
}
