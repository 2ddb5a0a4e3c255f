using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.Vectors;

namespace Pipeline.Sql;

/// <summary>A chunk of rows, and a selection vector that orders them by partition.</summary>
internal sealed unsafe partial class PartitionedChunk : IDisposable
{
    private readonly DuckDBDataChunk _chunk;
    private readonly nint[] _vectors;
    private readonly nint _selection;

    // Where each partition starts in the selection vector, and where the last one ends.
    private readonly int[] _offsets;

    /// <summary>Takes ownership of a chunk that has so many columns, followed by each row's partition as an INTEGER.</summary>
    public PartitionedChunk(DuckDBDataChunk chunk, int columns, int partitions)
    {
        var rows = (int)DuckDBDataChunkGetSize(chunk);
        _chunk = chunk;
        _vectors = VectorsOf(chunk, columns);
        _selection = CreateSelection(rows);
        var partitionOf = new ReadOnlySpan<int>(DuckDBVectorGetData(DuckDBDataChunkGetVector(chunk, columns)), rows);
        _offsets = CountingSort(partitionOf, partitions, new Span<int>(DataOf(_selection), rows));
    }

    public static nint[] VectorsOf(DuckDBDataChunk chunk, int columns)
    {
        var vectors = new nint[columns];
        for (var column = 0; column < columns; column++) vectors[column] = DuckDBDataChunkGetVector(chunk, column);
        return vectors;
    }

    public int RowsOf(int partition) => _offsets[partition + 1] - _offsets[partition];

    /// <summary>The total length of the values of a VARCHAR or BLOB column.</summary>
    public long BytesOfStrings(int column)
    {
        var values = (DuckDBString*)DuckDBVectorGetData(_vectors[column]);
        var validity = DuckDBVectorGetValidity(_vectors[column]);
        var bytes = 0L;
        for (var row = 0; row < _offsets[^1]; row++)
        {
            if (!VectorCodec.IsNull(validity, row)) bytes += values[row].Length;
        }

        return bytes;
    }

    /// <summary>Copies the rows of a partition, in their order, to vectors that have room for them after an offset.</summary>
    public void CopyTo(int partition, nint[] target, int offset)
    {
        for (var column = 0; column < target.Length; column++)
            Copy(_vectors[column], target[column], _selection, _offsets[partition + 1], _offsets[partition], offset);
    }

    public void Dispose()
    {
        DestroySelection(_selection);
        _chunk.Dispose();
    }

    // A job of a few seconds would end before tiered compilation gets to this.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int[] CountingSort(ReadOnlySpan<int> partitionOf, int partitions, Span<int> order)
    {
        var offsets = new int[partitions + 1];
        foreach (var partition in partitionOf) offsets[partition]++;
        for (var partition = 1; partition <= partitions; partition++) offsets[partition] += offsets[partition - 1];
        for (var row = partitionOf.Length - 1; row >= 0; row--) order[--offsets[partitionOf[row]]] = row;
        return offsets;
    }

    [LibraryImport("duckdb", EntryPoint = "duckdb_create_selection_vector")]
    private static partial nint CreateSelection(long size);

    [LibraryImport("duckdb", EntryPoint = "duckdb_selection_vector_get_data_ptr")]
    private static partial int* DataOf(nint selection);

    [LibraryImport("duckdb", EntryPoint = "duckdb_destroy_selection_vector")]
    private static partial void DestroySelection(nint selection);

    [LibraryImport("duckdb", EntryPoint = "duckdb_vector_copy_sel")]
    private static partial void Copy(nint source, nint target, nint selection, long end, long start, long targetOffset);
}
