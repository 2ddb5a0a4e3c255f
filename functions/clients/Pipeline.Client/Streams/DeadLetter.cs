namespace Pipeline.Streams;

/// <summary>A dead letter: an event that could not be read.</summary>
/// <param name="Partition">The partition of the hub.</param>
/// <param name="SequenceNumber">The event's sequence number in the partition.</param>
/// <param name="EnqueuedTime">When the hub received the event.</param>
/// <param name="Reason">Why it could not be read.</param>
/// <param name="Body">The beginning of the event body; base64 if it is not text.</param>
public sealed record DeadLetter(int Partition, long SequenceNumber, DateTimeOffset EnqueuedTime, string Reason, string Body);
