namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Creates topics.</summary>
internal static class CreateTopics
{
    /// <param name="Topics">The topics.</param>
    /// <param name="ValidateOnly">Whether the client only asks if they could be created.</param>
    public sealed record Request(List<Topic> Topics, bool ValidateOnly);

    /// <param name="Name">The topic.</param>
    /// <param name="Partitions">Its partition count; -1 for the default.</param>
    /// <param name="Assignments">For how many partitions the client has chosen brokers.</param>
    /// <param name="Configs">Its settings.</param>
    public sealed record Topic(string Name, int Partitions, int Assignments, List<(string Name, string? Value)> Configs);

    /// <param name="Name">The topic.</param>
    /// <param name="Error">Why it was not created.</param>
    /// <param name="Message">The same, for people.</param>
    public readonly record struct Result(string Name, ErrorCode Error, string? Message = null);

    public static Request Read(MessageReader from)
    {
        var topics = from.Array(static from =>
        {
            var (name, partitions) = (from.String(), from.Int32());
            _ = from.Int16(); // The replication factor: there is one broker.
            var assignments = from.Array(static from => (from.Int32(), from.Array(static from => from.Int32())));
            return new Topic(name, partitions, assignments.Count, from.Array(static from => (from.String(), from.NullableString())));
        });
        _ = from.Int32(); // How long to wait: a topic exists by the time of the answer.
        return new Request(topics, from.Int8() != 0);
    }

    public static void Write(MessageWriter to, IReadOnlyCollection<Result> results)
    {
        to.Int32(0); // No throttling.
        to.Array(results, static (to, result) =>
        {
            to.String(result.Name);
            to.Error(result.Error);
            to.String(result.Message is { Length: > 1_000 } message ? message[..1_000] : result.Message);
        });
    }
}
