using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Finds an event's partition key and time in its fields.</summary>
/// <param name="Key">The field with the key; null for none.</param>
/// <param name="Time">The field with the time; null for none.</param>
internal sealed record EventFields(string? Key, string? Time)
{
    private readonly byte[][]? _keyPath = Steps(Key);
    private readonly byte[][]? _timePath = Steps(Time);

    /// <summary>Whether an event's fields need not be read at all.</summary>
    public bool AreNone => Key is null && Time is null;

    /// <summary>An event with a JSON object as its body.</summary>
    /// <exception cref="CliException">It is no object, or its time is none.</exception>
    public EventToSend OfJson(ReadOnlyMemory<byte> body, EventPlace where)
    {
        if (AreNone)
            return new EventToSend(body, null);
        try
        {
            return new EventToSend(body, Text(body.Span, _keyPath), ReadTime(Text(body.Span, _timePath), where));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new CliException(CliFault.InvalidInput($"{where} is not JSON, so it has no {(Key is null ? $"time '{Time}'" : $"key '{Key}'")}: {e.Message}"), e);
        }
    }

    /// <summary>An event that is a record of CSV.</summary>
    /// <exception cref="CliException">Its time is none.</exception>
    public EventToSend OfRecord(ReadOnlyMemory<byte> body, IReadOnlyList<string> fields, int keyAt, int timeAt, EventPlace where) => new(
        body, Field(fields, keyAt), ReadTime(Field(fields, timeAt), where));

    private static string? Field(IReadOnlyList<string> fields, int at) => at >= 0 && at < fields.Count && fields[at].Length > 0 ? fields[at] : null;

    private static byte[][]? Steps(string? path) => path is null ? null : [.. path.Split('.').Select(Encoding.UTF8.GetBytes)];

    // Reads to the end, so that an event that is not JSON is never sent.
    private static string? Text(ReadOnlySpan<byte> json, byte[][]? path)
    {
        if (path is null)
            return null;
        var reader = new Utf8JsonReader(json);
        reader.Read();
        var text = Text(ref reader, json, path);
        reader.Read();
        return text;
    }

    // Leaves the reader at the end of the value at which it stands. Of a field that is repeated, the last counts.
    private static string? Text(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, ReadOnlySpan<byte[]> path)
    {
        Nesting.EnsureStack();
        string? text = null;
        if (path.IsEmpty || reader.TokenType != JsonTokenType.StartObject)
        {
            var (start, token) = ((int)reader.TokenStartIndex, reader.TokenType);
            reader.Skip();
            return !path.IsEmpty || token == JsonTokenType.Null ? null
                : token == JsonTokenType.String ? reader.GetString()
                : Encoding.UTF8.GetString(json[start..(int)reader.BytesConsumed]);
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isNext = reader.ValueTextEquals(path[0]);
            reader.Read();
            if (isNext)
                text = Text(ref reader, json, path[1..]);
            else
                reader.Skip();
        }

        return text;
    }

    private DateTimeOffset? ReadTime(string? text, EventPlace where)
    {
        if (Time is null)
            return null;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var time))
            return time;
        // Numbers are milliseconds, as most programs write them that write no text.
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var milliseconds) && Math.Abs(milliseconds) < 62_000_000_000_000)
            return DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
        throw new CliException(CliFault.InvalidInput($"{where} has {(text is null ? $"no '{Time}'" : $"'{Shown(text)}' as its '{Time}', which is not a time")}; --speed needs it."));
    }

    private static string Shown(string text) => Rendering.Shown.Text(text.Length > 40 ? text[..40] + "…" : text);
}

/// <summary>Where an event stands in its input. It becomes a string only for an error.</summary>
internal readonly record struct EventPlace(string Kind, long Number, string Input)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Kind} {Number} of {Input}";
}
