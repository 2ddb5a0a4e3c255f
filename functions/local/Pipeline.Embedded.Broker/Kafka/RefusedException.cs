using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka;

/// <summary>What a client asks of a partition is refused.</summary>
/// <param name="error">What the client is told.</param>
/// <param name="message">Why, for the log: few answers have room for it.</param>
internal sealed class RefusedException(ErrorCode error, string message) : Exception(message)
{
    /// <summary>What the client is told.</summary>
    public ErrorCode Error { get; } = error;
}
