using System.Buffers.Binary;
using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>
/// What an input partition had read when it sent a message to the shuffle. Times are the hub's, in microseconds since 1970.
/// </summary>
/// <param name="Position">The last event or, of a partition that reads a view, the number of its commit.</param>
/// <param name="Enqueued">When the hub took the last event; 0 for none.</param>
/// <param name="Through">The partition's next event is not expected before this time.</param>
internal sealed record SenderProgress(long Position, long Enqueued, long Through)
{
    private const int FixedBytes = (3 * sizeof(long)) + sizeof(int);

    /// <summary>Of a partition that reads a view: the source positions that the view's rows cover; otherwise null.</summary>
    public IReadOnlyList<SourcePosition>? Sources { get; init; }

    /// <summary>The source positions of a sender, given its last message; none if an earlier version has sent that message.</summary>
    public static IReadOnlyList<SourcePosition> PositionsOf(ActiveStream stream, int sender, SenderProgress? last) =>
        last is null ? [] : [SourcePosition.Of(stream, sender, last.Position), .. last.Sources ?? []];

    /// <summary>The source positions that a shuffle partition has taken from a sender.</summary>
    public static IReadOnlyList<SourcePosition> PositionsOf(ActiveStream stream, int sender, IReadOnlyDictionary<int, SourceState> taken) =>
        taken.TryGetValue(sender, out var known) ? PositionsOf(stream, sender, known.Progress) : [SourcePosition.Of(stream, sender, -1)];

    /// <summary>Reads the end of a message, and returns how many bytes that end has; null if it is not valid.</summary>
    public static (SenderProgress Progress, int Bytes)? Decode(ReadOnlySpan<byte> message)
    {
        if (message.Length < FixedBytes) return null;
        var end = message[^FixedBytes..];
        var listed = BinaryPrimitives.ReadInt32LittleEndian(end[24..]);
        if (listed < 0 || listed > message.Length - FixedBytes) return null;
        var progress = new SenderProgress(
            BinaryPrimitives.ReadInt64LittleEndian(end), BinaryPrimitives.ReadInt64LittleEndian(end[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(end[16..]));
        try
        {
            var json = message[^(FixedBytes + listed)..^FixedBytes];
            return (progress with { Sources = listed == 0 ? null : JsonSerializer.Deserialize<List<SourcePosition>>(json) },
                FixedBytes + listed);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The bytes that end a message.</summary>
    public byte[] Encode()
    {
        var json = Sources is null ? [] : JsonSerializer.SerializeToUtf8Bytes(Sources);
        Span<byte> end = stackalloc byte[FixedBytes];
        BinaryPrimitives.WriteInt64LittleEndian(end, Position);
        BinaryPrimitives.WriteInt64LittleEndian(end[8..], Enqueued);
        BinaryPrimitives.WriteInt64LittleEndian(end[16..], Through);
        BinaryPrimitives.WriteInt32LittleEndian(end[24..], json.Length);
        return [.. json, .. end];
    }
}
