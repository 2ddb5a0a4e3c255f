using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Pipeline.Streams;

/// <summary>A Kafka record that was read, by which its topic is recognised. Not every Kafka service has topic ids.</summary>
/// <param name="Sequence">Its offset.</param>
/// <param name="Hash">A hash of its value and its producer's timestamp.</param>
internal sealed record RecordFingerprint(long Sequence, long Hash)
{
    public static RecordFingerprint Of(in StreamEvent record) =>
        new(record.SequenceNumber, BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(record.Body.Span)) ^ record.Timestamp);

    /// <summary>That of a log which has an id, as a table does.</summary>
    public static RecordFingerprint Of(string id) => Of(new StreamEvent(System.Text.Encoding.UTF8.GetBytes(id), 0, 0, null));
}

/// <summary>Tells whether a log was deleted and created again since a partition read it, which makes its position meaningless.</summary>
internal static class LogIdentity
{
    // Hubs count enqueued times in milliseconds.
    private const long Precision = 1_000;

    /// <param name="log">The logs.</param>
    /// <param name="hub">The hub or topic.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="range">The partition's events now.</param>
    /// <param name="read">How far it was read. Without its last record, a topic is not read to compare that.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public static async Task<bool> IsReplacedAsync(
        IPartitionLog log, string hub, int partition, LogRange range, PartitionState read, CancellationToken cancellationToken)
    {
        if (read.LastSequence < 0)
            return false;
        // An empty partition of a hub may not say where it ends.
        if (range.Last < read.LastSequence && (range.Last >= range.First || KafkaTopic.Of(hub) is not null))
            return true;
        if (read.LastRecord is not { } known)
        {
            return read.LastEnqueued is { } enqueued && await log.CreatedAtAsync(hub, cancellationToken) is { } created
                && Micros.Of(created) > enqueued + Precision;
        }

        if (known.Sequence < range.First)
            return false;
        // Compaction may have removed the record.
        await foreach (var records in log.ReadAsync(hub, partition, known.Sequence, known.Sequence, cancellationToken))
            return RecordFingerprint.Of(records[0]) != known;
        return false;
    }
}

/// <summary>A partition cannot continue, because its log is not the one that it has read.</summary>
internal sealed class LogReplacedException(string message) : Exception(message), IConflict;
