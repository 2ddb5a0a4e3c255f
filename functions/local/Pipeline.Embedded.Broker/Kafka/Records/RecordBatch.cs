using System.Buffers.Binary;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>A batch of records as a producer sends it (version 2, that of Kafka 0.11 and later).</summary>
/// <param name="Compression">How the records are compressed.</param>
/// <param name="ProducerId">The producer's id; negative for one that does not want its batches counted.</param>
/// <param name="ProducerEpoch">Counts the producer's new beginnings under that id.</param>
/// <param name="BaseSequence">The first record's number among all that the producer has sent to the partition.</param>
/// <param name="Count">The number of records; at least 1.</param>
/// <param name="Records">The records, compressed or not.</param>
internal readonly record struct RecordBatch(
    Compression Compression, long ProducerId, short ProducerEpoch, int BaseSequence, int Count, ReadOnlyMemory<byte> Records)
{
    /// <summary>The bytes before the records.</summary>
    public const int HeaderSize = 61;

    /// <summary>Where the length stands; it counts what follows it.</summary>
    public const int LengthAt = 8;

    /// <summary>Where the checksum stands, and from where on it holds.</summary>
    public const int ChecksumAt = 17;

    /// <summary>Where the version stands.</summary>
    public const int MagicAt = 16;

    /// <summary>The version that is spoken here.</summary>
    public const sbyte Magic = 2;

    private const int CompressionMask = 0x07;
    private const int TransactionalBit = 0x10;
    private const int ControlBit = 0x20;

    /// <summary>The time from which the records count their own, in milliseconds since 1970; -1 where they have none.</summary>
    public long BaseTimestamp { get; init; } = -1;

    /// <summary>Reads a batch that fills some bytes.</summary>
    /// <exception cref="RefusedException">It is not what it should be, or has been changed on its way.</exception>
    public static RecordBatch Read(ReadOnlyMemory<byte> bytes)
    {
        var header = bytes.Span;
        if (header.Length > MagicAt && header[MagicAt] != Magic)
            throw new RefusedException(ErrorCode.UnsupportedForMessageFormat, $"Record batches must be version {Magic}, not {header[MagicAt]}.");
        if (header.Length < HeaderSize || BinaryPrimitives.ReadInt32BigEndian(header[LengthAt..]) != header.Length - LengthAt - sizeof(int))
            throw new RefusedException(ErrorCode.InvalidRecord, "A request must contain exactly one complete record batch per partition.");
        if (BinaryPrimitives.ReadUInt32BigEndian(header[ChecksumAt..]) != Checksum.Of(header[(ChecksumAt + sizeof(uint))..]))
            throw new RefusedException(ErrorCode.CorruptMessage, "The batch's checksum does not match its contents.");

        var attributes = BinaryPrimitives.ReadInt16BigEndian(header[21..]);
        if ((attributes & (TransactionalBit | ControlBit)) != 0)
            throw new RefusedException(ErrorCode.TransactionalIdAuthorizationFailed, "Transactions are not supported.");
        var count = BinaryPrimitives.ReadInt32BigEndian(header[57..]);
        if (count < 1) throw new RefusedException(ErrorCode.InvalidRecord, "The batch contains no records.");
        return new RecordBatch(
            (Compression)(attributes & CompressionMask), BinaryPrimitives.ReadInt64BigEndian(header[43..]),
            BinaryPrimitives.ReadInt16BigEndian(header[51..]), BinaryPrimitives.ReadInt32BigEndian(header[53..]), count,
            bytes[HeaderSize..])
        {
            BaseTimestamp = BinaryPrimitives.ReadInt64BigEndian(header[27..]),
        };
    }
}
