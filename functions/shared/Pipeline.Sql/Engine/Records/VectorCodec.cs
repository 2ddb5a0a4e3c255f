using System.Runtime.CompilerServices;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>Reads or writes .NET values in one of DuckDB's flat vectors. DuckDB's .NET library cannot write structs.</summary>
/// <param name="vectorType">The SQL type that the vector must have.</param>
internal abstract unsafe class VectorCodec(string vectorType)
{
    private ulong* _validity;

    public string VectorType { get; } = vectorType;

    /// <summary>The SQL type of a column with such values.</summary>
    public string ColumnType { get; protected init; } = vectorType;

    /// <summary>The property that it reads, if that cannot be null; otherwise null.</summary>
    public string? RequiredBy { get; set; }

    protected IntPtr Vector { get; private set; }

    protected void* Data { get; private set; }

    /// <summary>Binds a codec to each column of a chunk.</summary>
    public static void BindAll(IEnumerable<VectorCodec> codecs, DuckDBDataChunk chunk)
    {
        foreach (var (index, codec) in codecs.Index()) codec.Bind(NativeMethods.DataChunks.DuckDBDataChunkGetVector(chunk, index));
    }

    /// <summary>Reads a vector's validity mask, which is null if all rows have values.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsNull(ulong* validity, int row) => validity is not null && (validity[row >> 6] & (1UL << row)) == 0;

    /// <summary>Turns to another vector, or to one whose memory has moved.</summary>
    public virtual void Bind(IntPtr vector)
    {
        Vector = vector;
        Data = NativeMethods.Vectors.DuckDBVectorGetData(vector);
        _validity = NativeMethods.Vectors.DuckDBVectorGetValidity(vector);
    }

    /// <summary>Whether a cast from a type to <see cref="VectorType"/> either keeps a value or fails.</summary>
    public virtual bool Accepts(DuckDbType type) =>
        CommonType.Of(type.Text, VectorType) == VectorType || (type.IsInteger && DuckDbType.Parse(VectorType).IsInteger);

    public virtual void WriteNull(int row)
    {
        if (_validity is null)
        {
            NativeMethods.Vectors.DuckDBVectorEnsureValidityWritable(Vector);
            _validity = NativeMethods.Vectors.DuckDBVectorGetValidity(Vector);
        }

        _validity[row >> 6] &= ~(1UL << row);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    protected bool IsNull(int row) => IsNull(_validity, row);
}

/// <inheritdoc/>
internal abstract class VectorCodec<T>(string vectorType) : VectorCodec(vectorType)
{
    /// <exception cref="InvalidCastException">The .NET type cannot hold the value.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T? Read(int row) => IsNull(row) ? ReadNull() : ReadValue(row);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(int row, T? value)
    {
        if (value is null) WriteNull(row);
        else WriteValue(row, value);
    }

    public abstract T ReadValue(int row);

    public abstract void WriteValue(int row, T value);

    private T? ReadNull() => RequiredBy is null ? default
        : throw new InvalidCastException($"A row has NULL for {RequiredBy}. Make it nullable, or filter such rows out.");
}

/// <summary>Estimates the memory of the values that some codecs have read or written.</summary>
internal sealed class ByteCounter
{
    /// <summary>The header of an object, and a reference to it.</summary>
    public const int ObjectOverhead = 24;

    public long Bytes { get; set; }
}
