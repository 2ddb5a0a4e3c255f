namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>What stands before every request.</summary>
/// <param name="Api">What is asked.</param>
/// <param name="Version">In which version.</param>
/// <param name="CorrelationId">The answer carries it too.</param>
/// <param name="ClientId">What the client calls itself.</param>
internal readonly record struct RequestHeader(ApiKey Api, short Version, int CorrelationId, string? ClientId)
{
    public static RequestHeader Read(MessageReader from) => new((ApiKey)from.Int16(), from.Int16(), from.Int32(), from.NullableString());
}
