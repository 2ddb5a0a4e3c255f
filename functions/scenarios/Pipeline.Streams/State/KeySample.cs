using System.Runtime.InteropServices;

namespace Pipeline.Streams;

/// <summary>What a <see cref="KeySampler"/> has seen in one partition.</summary>
/// <param name="All">The lowest hashes since the generation began, 8 bytes each.</param>
/// <param name="Recent">The lowest hashes of the latest hour with events.</param>
/// <param name="Hour">That hour of the hub's clock, counted from 1970.</param>
internal sealed record KeySample(byte[] All, byte[] Recent, long Hour)
{
    /// <summary>The hashes of <see cref="All"/> or <see cref="Recent"/>.</summary>
    public static ulong[] HashesOf(byte[]? bytes) => MemoryMarshal.Cast<byte, ulong>(bytes.AsSpan()).ToArray();

    /// <summary>The alarm for keys that have arrived in several partitions; null if the samples show none.</summary>
    public static StreamAlarm? Compare(IReadOnlyList<(int Partition, KeySample Sample)> samples, DateTimeOffset now)
    {
        var keys = samples.SelectMany(s => HashesOf(s.Sample.All).Union(HashesOf(s.Sample.Recent)).Select(hash => (hash, s.Partition)))
            .ToLookup(k => k.hash, k => k.Partition);
        var split = keys.Where(k => k.Skip(1).Any()).ToList();
        return split.Count == 0 ? null : new StreamAlarm(
            StreamAlarm.KeySplit,
            $"Events with the same 'partitionKey' have arrived in different partitions ({split.Count} of {keys.Count} sampled keys, "
            + $"for example in partitions {string.Join(" and ", split[0].Order().Take(2))}), so their results are split. Senders use "
            + "different partitioners (Kafka's Java client hashes with murmur2, librdkafka with crc32), use another key or none, or the "
            + "hub's partition count has changed. Remove 'partitionKey' from the spec, apply it, and rewind the stream to the earliest "
            + "event.",
            now);
    }
}
