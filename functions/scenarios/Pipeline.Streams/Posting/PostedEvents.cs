using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Splits the body of a request into events. All are checked before any is sent.</summary>
internal static class PostedEvents
{
    // Event Hubs' limits, with room for the envelope.
    private const int MaxEventBytes = 1_000_000;
    private const int MaxEvents = 100_000;

    /// <param name="body">A JSON object, an array of objects, or JSON lines.</param>
    /// <param name="key">Where an event's partition key is; null for none.</param>
    /// <exception cref="SpecException">It is anything else, or an event cannot be sent.</exception>
    public static List<OutgoingEvent> Parse(ReadOnlyMemory<byte> body, IPostedKey? key)
    {
        var records = EventBodies.Records(body, StreamFormat.Json) ?? [body];
        if (body.IsEmpty || records.Count > MaxEvents) throw Invalid($"A request must have 1 to {MaxEvents:N0} events.");
        try
        {
            return [.. records.Select((record, index) => ToEvent(record, key, number: index + 1))];
        }
        catch (JsonException) when (JsonDepthScanner.IsTooDeep(body.Span))
        {
            throw Invalid($"An event is {Nesting.TooDeep}.");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Invalid("The body is not valid JSON. Send an object, an array of objects, or one object on each line.");
        }
    }

    /// <summary>The error of a request that is rejected as a whole.</summary>
    public static SpecException Invalid(string reason) => new("", $"{reason} No event was sent.", ProblemTypes.InvalidRequest);

    private static OutgoingEvent ToEvent(ReadOnlyMemory<byte> record, IPostedKey? key, int number)
    {
        using var json = JsonDocument.Parse(record);
        if (json.RootElement.ValueKind != JsonValueKind.Object || record.Length > MaxEventBytes)
            throw Invalid($"Event {number} must be a JSON object of at most {MaxEventBytes:N0} bytes.");
        if (key is null) return new OutgoingEvent(record);
        // A hub takes an empty key for none, but the events whose key is null or empty are a group too.
        return key.Of(json.RootElement, number) is { Length: > 0 } value
            ? new OutgoingEvent(record, value) : new OutgoingEvent(record, PartitionId: "0");
    }
}
