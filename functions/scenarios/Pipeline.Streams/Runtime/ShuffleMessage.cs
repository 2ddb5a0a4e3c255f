using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Pipeline.Streams;

/// <summary>What a partition of the input tells one partition of the shuffle about a commit: its watermark, and partial rows where there are any.</summary>
/// <param name="Stream">The stream.</param>
/// <param name="Generation">Its generation.</param>
/// <param name="Source">The partition that sends.</param>
/// <param name="Commit">Its commit. Each commit sends one message to every partition of the shuffle, so that none can be missing unnoticed.</param>
/// <param name="Watermark">Its watermark, in microseconds since 1970; null for none yet.</param>
/// <param name="Idle">Whether it is idle, so that it holds nobody back.</param>
/// <param name="Reference">Where the rows are in the container of states, if they are too large for a message.</param>
/// <param name="Rows">A Parquet file of partial rows; empty for none.</param>
internal sealed record ShuffleMessage(
    string Stream, int Generation, int Source, long Commit, long? Watermark, bool Idle, string? Reference, ReadOnlyMemory<byte> Rows)
{
    /// <summary>The most bytes of rows that go into a message; a hub takes messages of one megabyte.</summary>
    public const int MaxInlineBytes = 700 * 1024;

    private const byte Version = 1;
    private const byte VersionWithProgress = 2;
    private const byte IdleSender = 1;
    private const byte EndOfCycle = 2;
    private const byte RereadingSender = 3;
    private const int FixedBytes = 1 + 4 + 4 + 8 + 8 + 1;

    /// <summary>Its place in the shuffle hub, once it is received.</summary>
    public long SequenceNumber { get; init; }

    /// <summary>Whether its commit has ended a <see cref="CommitCycle"/>.</summary>
    public bool EndsCycle { get; init; }

    /// <inheritdoc cref="OutboxEntry.IsRereading"/>
    public bool IsRereading { get; init; }

    /// <inheritdoc cref="OutboxEntry.Progress"/>
    public SenderProgress? Progress { get; init; }

    /// <summary>The message as bytes.</summary>
    public byte[] Encode()
    {
        var (stream, reference) = (Encoding.UTF8.GetBytes(Stream), Encoding.UTF8.GetBytes(Reference ?? ""));
        var progress = Progress?.Encode() ?? [];
        var bytes = new byte[FixedBytes + 4 + stream.Length + reference.Length + Rows.Length + progress.Length];
        var at = bytes.AsSpan();
        at[0] = Progress is null ? Version : VersionWithProgress;
        BinaryPrimitives.WriteInt32LittleEndian(at[1..], Generation);
        BinaryPrimitives.WriteInt32LittleEndian(at[5..], Source);
        BinaryPrimitives.WriteInt64LittleEndian(at[9..], Commit);
        BinaryPrimitives.WriteInt64LittleEndian(at[17..], Watermark ?? long.MinValue);
        at[25] = EndsCycle ? EndOfCycle : default;
        if (IsRereading) at[25] = RereadingSender;
        if (Idle) at[25] = IdleSender;
        BinaryPrimitives.WriteUInt16LittleEndian(at[26..], (ushort)stream.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(at[28..], (ushort)reference.Length);
        stream.CopyTo(at[30..]);
        reference.CopyTo(at[(30 + stream.Length)..]);
        Rows.Span.CopyTo(at[(30 + stream.Length + reference.Length)..]);
        progress.CopyTo(at[^progress.Length..]);
        return bytes;
    }

    /// <summary>Reads a partition's messages from the hub's log. A batch is valid until the next one is requested.</summary>
    public static async IAsyncEnumerable<List<ShuffleMessage>> ReadAsync(
        StreamPlace place, long first, long last, WorkerServices services, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var range = await services.Log.RangeAsync(services.Shuffle.Hub, place.Partition, cancellationToken);
        (first, last) = (Math.Max(first, range.First), Math.Min(last, range.Last));
        if (first > last)
            yield break;
        await foreach (var events in services.Log.ScanAsync(services.Shuffle.Hub, place.Partition, first, last, false, cancellationToken))
            yield return [.. events.Select(Decode).OfType<ShuffleMessage>()
                .Where(m => (m.Stream, m.Generation) == (place.Stream, place.Generation))];
    }

    /// <summary>Reads a message; null for what is none of ours.</summary>
    public static ShuffleMessage? Decode(StreamEvent received)
    {
        var at = received.Body.Span;
        if (at.Length < FixedBytes + 4 || at[0] is not (Version or VersionWithProgress))
            return null;
        int stream = BinaryPrimitives.ReadUInt16LittleEndian(at[26..]), reference = BinaryPrimitives.ReadUInt16LittleEndian(at[28..]);
        var (progress, trailer) = (at[0] == VersionWithProgress ? SenderProgress.Decode(at) : null).GetValueOrDefault();
        if (at.Length < 30 + stream + reference + trailer || (at[0] == VersionWithProgress && progress is null))
            return null;
        var watermark = BinaryPrimitives.ReadInt64LittleEndian(at[17..]);
        return new ShuffleMessage(
            Encoding.UTF8.GetString(at.Slice(30, stream)),
            BinaryPrimitives.ReadInt32LittleEndian(at[1..]),
            BinaryPrimitives.ReadInt32LittleEndian(at[5..]),
            BinaryPrimitives.ReadInt64LittleEndian(at[9..]),
            watermark == long.MinValue ? null : watermark,
            at[25] == IdleSender,
            reference == 0 ? null : Encoding.UTF8.GetString(at.Slice(30 + stream, reference)),
            received.Body[(30 + stream + reference)..^trailer])
        {
            SequenceNumber = received.SequenceNumber,
            EndsCycle = at[25] == EndOfCycle,
            IsRereading = at[25] == RereadingSender,
            Progress = progress,
        };
    }
}
