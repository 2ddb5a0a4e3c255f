using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.Vectors;

namespace Pipeline.Sql;

/// <summary>One of DuckDB's chunks with its flat vectors. It frees them when it is disposed of.</summary>
internal sealed unsafe class OwnedChunk : IDisposable
{
    private readonly DuckDBDataChunk _chunk;

    public OwnedChunk(DuckDBDataChunk chunk, int columns)
    {
        _chunk = chunk;
        Rows = (int)DuckDBDataChunkGetSize(chunk);
        Vectors = new nint[columns];
        for (var column = 0; column < columns; column++) Vectors[column] = DuckDBDataChunkGetVector(chunk, column);
    }

    public nint[] Vectors { get; }

    public int Rows { get; set; }

    /// <summary>An empty one, with room for <see cref="ChunkScan.ChunkRows"/>.</summary>
    public static OwnedChunk Create(DuckDBLogicalType[] types)
    {
        var chunk = DuckDBCreateDataChunk(Array.ConvertAll(types, type => type.DangerousGetHandle()), (ulong)types.Length);
        return chunk.IsInvalid ? throw new InsufficientMemoryException("There is no memory to buffer rows.") : new(chunk, types.Length);
    }

    /// <summary>The total length of the values of a VARCHAR or BLOB column.</summary>
    public long BytesOfStrings(int column)
    {
        var values = (DuckDBString*)DuckDBVectorGetData(Vectors[column]);
        var validity = DuckDBVectorGetValidity(Vectors[column]);
        var bytes = 0L;
        for (var row = 0; row < Rows; row++)
        {
            if (!VectorCodec.IsNull(validity, row)) bytes += values[row].Length;
        }

        return bytes;
    }

    public void ShareWith(DuckDBDataChunk target)
    {
        for (var column = 0; column < Vectors.Length; column++)
            NativeVectors.Reference(DuckDBDataChunkGetVector(target, column), Vectors[column]);
    }

    public void Dispose() => _chunk.Dispose();
}
