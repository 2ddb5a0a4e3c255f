using System.Collections.Concurrent;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What a task reads: the session that the tables are added to, and a record of what was fetched for them.</summary>
/// <param name="Session">The task's database.</param>
/// <param name="Folder">Where local files go.</param>
public sealed record TaskInput(DuckDbSession Session, TaskFolder Folder)
{
    private long _bytesRead;
    private long _rowsRead;
    private long _rowsTaken;
    private long _bytesSpilled;
    private bool _isDivided;

    /// <summary>The slices of datasets' files that were fetched, and where they are.</summary>
    internal ConcurrentQueue<(ParquetSlice Slice, LocalSlice Local)> Slices { get; } = [];

    /// <summary>The figures so far.</summary>
    public TaskReport Report => new(
        RowsRead: Interlocked.Read(ref _rowsRead), BytesRead: Interlocked.Read(ref _bytesRead), RowsTaken: Interlocked.Read(ref _rowsTaken),
        IsDivided: _isDivided, BytesSpilled: Math.Max(_bytesSpilled, Session.BytesSpilled))
    {
        IsInPlace = !Slices.IsEmpty && Slices.All(slice => slice.Local.IsInPlace),
    };

    /// <summary>Whether its tables have just been resolved, so that their files may be read from the <see cref="ChunkCache"/>.</summary>
    internal bool UsesCache { get; init; }

    /// <summary>Lets the job's next task compute, once this one only waits for the disk.</summary>
    internal Action? ReleaseCore { get; init; }

    /// <summary>The scored rows that lie outside their model's training range.</summary>
    internal long RowsOutsideRange { get; set; }

    internal void CountPart(TaskReport part)
    {
        _isDivided = true;
        _bytesSpilled = Math.Max(_bytesSpilled, part.BytesSpilled);
        Interlocked.Add(ref _rowsTaken, part.RowsTaken);
        Interlocked.Add(ref _rowsRead, part.RowsRead);
        Interlocked.Add(ref _bytesRead, part.BytesRead);
    }

    internal void Count(ShuffleSegment segment) => CountTaken(segment.Rows, segment.Length);

    /// <summary>Counts what an earlier task left.</summary>
    internal void CountTaken(long rows, long bytes)
    {
        Interlocked.Add(ref _rowsTaken, rows);
        Interlocked.Add(ref _bytesRead, bytes);
    }

    internal void Count(BatchFile file, LocalSlice local)
    {
        Interlocked.Add(ref _rowsRead, local.RowsFetched ?? file.Rows);
        Interlocked.Add(ref _bytesRead, local.IsInPlace ? file.Bytes : local.BytesFetched + local.BytesCached);
    }
}
