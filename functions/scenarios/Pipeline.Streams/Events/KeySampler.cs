using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Pipeline.Streams;

/// <summary>
/// Samples the values of the partition key that arrive in one partition, by keeping their lowest hashes (a bottom-k sketch). All
/// partitions choose alike, so a key that arrives in two tends to be in both samples, and a key that arrives in one never is.
/// </summary>
/// <param name="columns">The key's columns in the partition's batch.</param>
/// <param name="stored">The sample of the last commit.</param>
internal sealed class KeySampler(EventColumn[] columns, KeySample? stored)
{
    private const int Size = 64;
    private const long HourMicros = 3_600_000_000;

    private readonly List<ulong> _all = [.. KeySample.HashesOf(stored?.All)];

    // Where keys keep changing, the lowest hashes of all time belong to keys that a new sender never uses.
    private readonly List<ulong> _recent = [.. KeySample.HashesOf(stored?.Recent)];
    private long _hour = stored?.Hour ?? 0;

    /// <summary>The sample, for a commit.</summary>
    public KeySample Sample => new(Bytes(_all), Bytes(_recent), _hour);

    /// <summary>Samples the events of the batch.</summary>
    public void Add(EventBatch batch)
    {
        var enqueued = batch.EnqueuedTimes.Values<long>();
        for (var i = 0; i < batch.Count; i++)
        {
            if (enqueued[i] >= (_hour + 1) * HourMicros)
            {
                _hour = enqueued[i] / HourMicros;
                _recent.Clear();
            }

            var hash = Hash(i);
            if (Offer(_recent, hash)) Offer(_all, hash);
        }
    }

    private static bool Offer(List<ulong> lowest, ulong hash)
    {
        if (lowest.Count == Size && hash >= lowest[^1]) return false;
        var at = ~CollectionsMarshal.AsSpan(lowest).BinarySearch(hash);
        if (at < 0) return false;
        lowest.Insert(at, hash);
        if (lowest.Count > Size) lowest.RemoveAt(Size);
        return true;
    }

    private static byte[] Bytes(List<ulong> hashes) => MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(hashes)).ToArray();

    // The same on every machine, unlike HashCode.
    private ulong Hash(int index)
    {
        var hash = 0UL;
        foreach (var column in columns)
        {
            var bytes = column.BytesOf(index);
            hash = Mix(hash + (column.IsValid(index) ? (ulong)bytes.Length + 2 : 1));
            for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
                hash = Mix(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            var rest = 0UL;
            foreach (var one in bytes) rest = BitOperations.RotateLeft(rest, 8) | one;
            hash = Mix(hash ^ rest);
        }

        return hash;
    }

    // The finalizer of SplitMix64.
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
