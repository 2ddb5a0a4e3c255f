using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>A selection vector that orders the rows of a chunk by partition, with a stable counting sort.</summary>
internal sealed unsafe partial class PartitionSorter(int partitions) : IDisposable
{
    private readonly nint _selection = CreateSelection(ChunkScan.ChunkRows);

    // Where each partition starts in the selection vector, and where the last one ends.
    private readonly int[] _offsets = new int[partitions + 1];

    /// <summary>Sorts another chunk, given the INTEGER vector with the partitions of its rows.</summary>
    /// <remarks>A job of a few seconds would end before tiered compilation optimizes it.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Sort(nint vector, int rows)
    {
        var partitionOf = new ReadOnlySpan<int>(NativeMethods.Vectors.DuckDBVectorGetData(vector), rows);
        var order = new Span<int>(DataOf(_selection), ChunkScan.ChunkRows);
        var offsets = _offsets.AsSpan();
        offsets.Clear();
        foreach (var partition in partitionOf) offsets[partition]++;
        for (var partition = 1; partition < offsets.Length; partition++) offsets[partition] += offsets[partition - 1];
        for (var row = rows - 1; row >= 0; row--) order[--offsets[partitionOf[row]]] = row;
    }

    /// <summary>The positions of a partition's rows in the selection vector.</summary>
    public (int Start, int End) RangeOf(int partition) => (_offsets[partition], _offsets[partition + 1]);

    /// <summary>Appends the rows at some of those positions to a chunk that has room for them.</summary>
    public void Copy(OwnedChunk source, int start, int count, OwnedChunk target)
    {
        for (var column = 0; column < target.Vectors.Length; column++)
            Copy(source.Vectors[column], target.Vectors[column], _selection, start + count, start, target.Rows);
        target.Rows += count;
    }

    public void Dispose() => DestroySelection(_selection);

    [LibraryImport("duckdb", EntryPoint = "duckdb_create_selection_vector")]
    private static partial nint CreateSelection(long size);

    [LibraryImport("duckdb", EntryPoint = "duckdb_selection_vector_get_data_ptr")]
    private static partial int* DataOf(nint selection);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_selection_vector")]
    private static partial void DestroySelection(nint selection);

    [LibraryImport("duckdb", EntryPoint = "duckdb_vector_copy_sel")]
    private static partial void Copy(nint source, nint target, nint selection, long end, long start, long targetOffset);
}
