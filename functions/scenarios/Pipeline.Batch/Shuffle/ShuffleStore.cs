using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using DuckDB.NET.Data;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Carries rows from the tasks of one stage to those of another. Each task writes one object, in which the rows of each partition
/// are a range of their own; whoever needs a partition fetches its range of every object.</summary>
/// <remarks>An object is a header (magic, DuckDB's version, length and checksum of the index), the index as JSON, and the segments.</remarks>
public sealed class ShuffleStore(IObjectStore store)
{
    private const ulong Magic = 0x31304C4648534C50; // "PLSHFL01"
    private const int HeaderLength = 20;

    // Most indexes are smaller, so that one read gets all of it.
    private const int FirstRead = 16 << 10;
    private const int BufferLength = 4 << 20;

    // Another version may hash in another way: what the app dealt out before an update does not go with what it deals out now.
    private static readonly uint s_engine = Checksum.Of(Encoding.UTF8.GetBytes(typeof(DuckDBConnection).Assembly.FullName!));

    /// <summary>Writes the object of a task, unless another attempt has.</summary>
    /// <param name="task">The task.</param>
    /// <param name="files">A Parquet file for each partition, or several.</param>
    /// <param name="cancellationToken">Gives up; nothing is written then.</param>
    internal async Task<ObjectInfo> WriteAsync(BatchTaskRef task, IReadOnlyList<WrittenFile> files, CancellationToken cancellationToken)
    {
        var segments = new List<ShuffleSegment>();
        var offset = 0L;
        foreach (var file in files)
        {
            var (length, checksum) = await MeasureAsync(file.Path, cancellationToken);
            segments.Add(new ShuffleSegment(file.Partition, file.Rows, offset, length, checksum));
            offset += length;
        }

        var index = JsonSerializer.SerializeToUtf8Bytes(segments);
        var head = new byte[HeaderLength + index.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(head, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(head.AsSpan(8), s_engine);
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(12), index.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(head.AsSpan(16), Checksum.Of(index));
        index.CopyTo(head, HeaderLength);
        await using var content = new JoinedFiles(head, [.. files.Select(f => f.Path)]);
        return await store.CommitAsync(JobFiles.Container, BatchFiles.Shuffle(task), content, cancellationToken);
    }

    /// <summary>What an object has.</summary>
    /// <exception cref="LostShuffleException">It is missing or damaged.</exception>
    internal async Task<IReadOnlyList<ShuffleSegment>> ReadIndexAsync(BatchTaskRef task, CancellationToken cancellationToken)
    {
        var head = new byte[FirstRead];
        var read = await ReadAsync(task, 0, head, cancellationToken);
        if (read < HeaderLength || BinaryPrimitives.ReadUInt64LittleEndian(head) != Magic)
            throw new LostShuffleException(task, "corrupt");
        if (BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(8)) != s_engine)
            throw new LostShuffleException(task, "from a different version of the app");
        var length = BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(12));
        if (length < 0)
            throw new LostShuffleException(task, "corrupt");
        var index = new byte[length];
        var known = Math.Min(length, read - HeaderLength);
        head.AsSpan(HeaderLength, known).CopyTo(index);
        if (known < length && await ReadAsync(task, HeaderLength + known, index.AsMemory(known), cancellationToken) < length - known
            || Checksum.Of(index) != BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(16)))
            throw new LostShuffleException(task, "corrupt");
        var from = new ShuffleObject(task, HeaderLength + length);
        return [.. JsonSerializer.Deserialize<List<ShuffleSegment>>(index)!.Select(s => s with { Object = from })];
    }

    /// <summary>Brings a segment to the local disk.</summary>
    /// <exception cref="LostShuffleException">It is missing or damaged.</exception>
    internal async Task FetchAsync(ShuffleSegment segment, string file, CancellationToken cancellationToken)
    {
        var (task, dataAt) = segment.Object!;
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(segment.Length, BufferLength));
        try
        {
            await using var to = File.Create(file);
            var checksum = 0u;
            for (var done = 0L; done < segment.Length;)
            {
                var part = buffer.AsMemory(0, (int)Math.Min(buffer.Length, segment.Length - done));
                if (await ReadAsync(task, dataAt + segment.Offset + done, part, cancellationToken) < part.Length)
                    throw new LostShuffleException(task, "corrupt");
                checksum = Checksum.Of(part.Span, checksum);
                await to.WriteAsync(part, cancellationToken);
                done += part.Length;
            }

            if (checksum != segment.Checksum)
                throw new LostShuffleException(task, "corrupt");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task<int> ReadAsync(BatchTaskRef task, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadRangeAsync(JobFiles.Container, BatchFiles.Shuffle(task), offset, buffer, null, cancellationToken);
        }
        catch (ObjectNotFoundException e)
        {
            throw new LostShuffleException(task, "missing", e);
        }
    }

    private static async Task<(long Length, uint Checksum)> MeasureAsync(string file, CancellationToken cancellationToken)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferLength);
        try
        {
            await using var content = PortableFile.OpenRead(file);
            var (length, checksum) = (0L, 0u);
            for (int read; (read = await content.ReadAsync(buffer, cancellationToken)) > 0; length += read)
                checksum = Checksum.Of(buffer.AsSpan(0, read), checksum);
            return (length, checksum);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
