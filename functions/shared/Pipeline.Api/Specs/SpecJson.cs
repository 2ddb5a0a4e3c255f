using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Pipeline.Api;

/// <summary>Parses the JSON of documents that somebody sent: bounded, strict about duplicates, clear about where it breaks.</summary>
internal static class SpecJson
{
    /// <summary>The largest spec that is read, in bytes.</summary>
    public const int MaxBytes = 1024 * 1024;

    /// <summary>The largest spec with a long <c>query</c>, which does not count towards <see cref="MaxBytes"/>.</summary>
    internal const int MaxBytesWithQuery = 2 * Sql.SqlParser.MaxBytes;

    private static readonly JsonDocumentOptions Strictly = new()
    {
        MaxDepth = 64,
        AllowDuplicateProperties = false,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    /// <summary>Parses a document.</summary>
    /// <param name="json">The document, JSON in UTF-8.</param>
    /// <param name="limit">How many bytes it may have.</param>
    /// <exception cref="SpecException">It is too large or not well-formed.</exception>
    public static JsonElement Parse(ReadOnlyMemory<byte> json, int limit = MaxBytes)
    {
        if (json.Length > limit && !(limit == MaxBytes && FitsWithoutQuery(json.Span)))
            throw new SpecException("",
                $"The document is {ByteSize.Format(json.Length)}; the limit is {ByteSize.Format(limit)}. "
                + "Put the data in a dataset and reference it.", ProblemTypes.TooLarge);
        json = ToUtf8(json);
        if (!Utf8.IsValid(json.Span))
            throw new SpecException("", WrongByte(json.Span), ProblemTypes.MalformedJson);
        try
        {
            var start = json.Span.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0;
            using var document = JsonDocument.Parse(json[start..], Strictly);
            // The parser lets escapes through that are no characters; only a text with escapes can have them.
            if (json.Span.IndexOf("\\u"u8) >= 0 && !IsText(document.RootElement))
                throw new SpecException("", "The document is not well-formed JSON: it contains an unpaired surrogate (\\ud800 to \\udfff), which is not a character.", ProblemTypes.MalformedJson);
            return document.RootElement.Clone();
        }
        catch (JsonException e)
        {
            var where = e.LineNumber is { } line ? $" at line {line + 1}, column {e.BytePositionInLine + 1}" : "";
            throw new SpecException("", $"The document is not well-formed JSON{where}: {Reason(e)}", ProblemTypes.MalformedJson);
        }
    }

    /// <summary>The document in UTF-8 where it is UTF-16, as some Windows programs save it; else as it is.</summary>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> json) => json.Span switch
    {
        [0xFF, 0xFE, ..] => Encoding.Convert(Encoding.Unicode, Encoding.UTF8, json[2..].ToArray()),
        [0xFE, 0xFF, ..] => Encoding.Convert(Encoding.BigEndianUnicode, Encoding.UTF8, json[2..].ToArray()),
        // JSON begins with an ASCII character, so a zero beside it tells the order of the bytes.
        [not 0, 0, ..] => Encoding.Convert(Encoding.Unicode, Encoding.UTF8, json.ToArray()),
        [0, not 0, ..] => Encoding.Convert(Encoding.BigEndianUnicode, Encoding.UTF8, json.ToArray()),
        _ => json,
    };

    /// <summary>The text of a document that is not JSON, such as a query.</summary>
    /// <exception cref="SpecException">It is neither UTF-8 nor UTF-16. A replaced character would change the query's values.</exception>
    internal static string TextOf(ReadOnlyMemory<byte> document)
    {
        var utf8 = ToUtf8(document).Span;
        return Utf8.IsValid(utf8) ? Encoding.UTF8.GetString(utf8) : throw new SpecException("", WrongByte(utf8));
    }

    private static bool FitsWithoutQuery(ReadOnlySpan<byte> json)
    {
        if (json.Length > MaxBytesWithQuery) return false;
        var reader = new Utf8JsonReader(json, new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip });
        try
        {
            while (reader.Read())
            {
                if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 } && reader.ValueSpan.SequenceEqual("query"u8))
                    return reader.Read() && reader.TokenType == JsonTokenType.String && json.Length - reader.ValueSpan.Length <= MaxBytes;
            }
        }
        catch (JsonException)
        {
            // Then it has no query.
        }

        return false;
    }

    private static string WrongByte(ReadOnlySpan<byte> json)
    {
        var at = 0;
        while (Rune.DecodeFromUtf8(json[at..], out _, out var length) == OperationStatus.Done)
            at += length;
        var before = json[..at];
        var column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        var meant = json[at] >= 0xA0 ? $", which is '{(char)json[at]}' in Windows-1252" : "";
        return $"The document is not UTF-8: line {before.Count((byte)'\n') + 1}, column {column} has byte 0x{json[at]:X2}{meant}. Save it as UTF-8.";
    }

    private static bool IsText(JsonElement element)
    {
        Nesting.EnsureStack();
        try
        {
            return element.ValueKind switch
            {
                JsonValueKind.String => element.GetString() is not null,
                JsonValueKind.Array => element.EnumerateArray().All(IsText),
                JsonValueKind.Object => element.EnumerateObject().All(property => property.Name.Length >= 0 && IsText(property.Value)),
                _ => true,
            };
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    // System.Text.Json puts the position behind its sentence; we have said it already, counted from 1.
    private static string Reason(JsonException e)
    {
        var end = e.Message.IndexOf(" LineNumber:", StringComparison.Ordinal);
        return end < 0 ? e.Message : e.Message[..end];
    }
}
