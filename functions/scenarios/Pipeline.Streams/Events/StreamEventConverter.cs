using System.Globalization;
using Azure.Core.Amqp;
using Microsoft.Azure.Functions.Worker.Converters;
using Microsoft.Azure.Functions.Worker.Core;

namespace Pipeline.Streams;

/// <summary>
/// Reads the AMQP messages that the Functions host passes on into events, at half the cost of the official EventData. A converter that
/// cannot read them must say that it failed: the worker takes "unhandled" for no events, and they would be lost.
/// </summary>
internal sealed class StreamEventConverter : IInputConverter
{
    private const string Source = "AzureEventHubsEventData";

    /// <inheritdoc/>
    public ValueTask<ConversionResult> ConvertAsync(ConverterContext context)
    {
        try
        {
            return new(context.Source is CollectionModelBindingData batch
                ? ConversionResult.Success(Array.ConvertAll(batch.ModelBindingData, Read))
                : throw new InvalidOperationException(
                    $"The host passed {context.Source?.GetType().Name ?? "nothing"} instead of a batch of AMQP messages."));
        }
        catch (Exception e)
        {
            return new(ConversionResult.Failed(e));
        }
    }

    /// <summary>Reads a message that an event hub has sent.</summary>
    internal static StreamEvent Read(AmqpAnnotatedMessage message)
    {
        var annotations = message.MessageAnnotations;
        var offset = Convert.ToString(annotations["x-opt-offset"], CultureInfo.InvariantCulture);
        var isNumber = long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && offset[0] != '0';
        return new StreamEvent(
            BodyOf(message.Body),
            Convert.ToInt64(annotations["x-opt-sequence-number"], CultureInfo.InvariantCulture),
            annotations["x-opt-enqueued-time"] switch
            {
                DateTimeOffset time => Micros.Of(time),
                DateTime time => Micros.Of(new DateTimeOffset(DateTime.SpecifyKind(time, DateTimeKind.Utc))),
                var other => throw new InvalidOperationException($"An event's enqueued time is {other ?? "missing"}."),
            },
            isNumber ? null : offset)
        {
            NumericOffset = isNumber ? number : null,
            Carrier = message,
        };
    }

    private static StreamEvent Read(ModelBindingData data) => data.Source == Source
        ? Read(AmqpAnnotatedMessage.FromBytes(data.Content))
        : throw new InvalidOperationException($"The host passed data from '{data.Source}' instead of '{Source}'.");

    // Most events are one piece of bytes; a sender may also write several, or a text.
    private static ReadOnlyMemory<byte> BodyOf(AmqpMessageBody body)
    {
        if (body.TryGetData(out var data))
        {
            var pieces = data!.ToList();
            return pieces is [var whole] ? whole : pieces.SelectMany(piece => piece.ToArray()).ToArray();
        }

        return body.TryGetValue(out var value) && value is string text ? System.Text.Encoding.UTF8.GetBytes(text) : value as byte[] ?? [];
    }
}
