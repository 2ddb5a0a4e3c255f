using System.Text;
using System.Text.Unicode;

namespace Pipeline.Streams;

/// <summary>An event that cannot be read, as a line of a file in quarantine.</summary>
/// <param name="Partition">The partition of the hub.</param>
/// <param name="SequenceNumber">Its place in the partition.</param>
/// <param name="Offset">The hub's own name of its place.</param>
/// <param name="EnqueuedTime">When the hub took it.</param>
/// <param name="Reason">Why it cannot be read.</param>
/// <param name="Body">What was sent, where it is text.</param>
/// <param name="BodyBase64">What was sent, where it is not.</param>
internal sealed record PoisonEvent(
    int Partition, long SequenceNumber, string? Offset, DateTimeOffset EnqueuedTime, string Reason, string? Body, string? BodyBase64)
{
    /// <summary>The <see cref="Partition"/> of a row that a sink has rejected.</summary>
    public const int OfSink = -1;

    /// <summary>The event as it was read.</summary>
    public StreamEvent ToEvent() => new(
        Body is null ? Convert.FromBase64String(BodyBase64 ?? "") : Encoding.UTF8.GetBytes(Body), SequenceNumber, Micros.Of(EnqueuedTime),
        Offset);

    /// <summary>Makes the line of an event.</summary>
    /// <param name="partition">The partition of the hub.</param>
    /// <param name="refused">The event.</param>
    /// <param name="reason">Why it cannot be read, without a full stop.</param>
    public static PoisonEvent Of(int partition, in StreamEvent refused, string reason)
    {
        reason = ForeignFormats.Explain(refused) ?? reason;
        var body = refused.Body.Span;
        var isText = Utf8.IsValid(body);
        return new PoisonEvent(
            partition, refused.SequenceNumber, refused.Offset, Micros.ToTime(refused.Enqueued), char.ToUpperInvariant(reason[0]) + reason[1..] + ".",
            isText ? Encoding.UTF8.GetString(body) : null, isText ? null : Convert.ToBase64String(body));
    }

    /// <summary>Makes the line of an event over which the query failed.</summary>
    public static PoisonEvent Of(int partition, in StreamEvent refused, RefusedEvent failure) => Of(partition, refused,
        $"the query failed on this event: {failure.Reason.TrimEnd('.')}");
}
