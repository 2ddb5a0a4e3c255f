using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Splits the body of a request into events. All are checked before any is sent.</summary>
internal static class PostedEvents
{
    // Event Hubs' limits, with room for the envelope.
    private const int MaxEventBytes = 1_000_000;
    private const int MaxKeyLength = 128;
    private const int MaxEvents = 100_000;

    /// <param name="body">A JSON object, an array of objects, or JSON lines.</param>
    /// <param name="keyField">The field with the partition key; empty for none.</param>
    /// <exception cref="SpecException">It is anything else, or an event cannot be sent.</exception>
    public static List<OutgoingEvent> Parse(ReadOnlyMemory<byte> body, string keyField)
    {
        var records = EventBodies.Records(body, StreamFormat.Json) ?? [body];
        if (body.IsEmpty || records.Count > MaxEvents) throw Invalid($"A request must have 1 to {MaxEvents:N0} events.");
        try
        {
            return [.. records.Select((record, index) => ToEvent(record, keyField, number: index + 1))];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Invalid("The body is not valid JSON. Send an object, an array of objects, or one object on each line.");
        }
    }

    private static OutgoingEvent ToEvent(ReadOnlyMemory<byte> record, string keyField, int number)
    {
        using var json = JsonDocument.Parse(record);
        if (json.RootElement.ValueKind != JsonValueKind.Object || record.Length > MaxEventBytes)
            throw Invalid($"Event {number} must be a JSON object of at most {MaxEventBytes:N0} bytes.");
        if (keyField.Length == 0) return new OutgoingEvent(record);
        return RowChanges.Field(json.RootElement, keyField) is { ValueKind: JsonValueKind.String or JsonValueKind.Number } value
            && value.ToString() is { Length: > 0 and <= MaxKeyLength } key
            ? new OutgoingEvent(record, key)
            : throw Invalid($"Event {number} needs a string or a number of 1 to {MaxKeyLength} characters in its field '{keyField}'.");
    }

    private static SpecException Invalid(string reason) => new("", $"{reason} No event was sent.", ProblemTypes.InvalidRequest);
}
