namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>How a batch's records are compressed, by the protocol's numbers.</summary>
internal enum Compression
{
    None = 0,
    Gzip = 1,
    Snappy = 2,
    Lz4 = 3,
    Zstandard = 4,
}
