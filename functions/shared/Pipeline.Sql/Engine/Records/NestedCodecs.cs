using System.Runtime.CompilerServices;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.Vectors;

namespace Pipeline.Sql;

internal sealed class NullableCodec<T> : VectorCodec<T?>
    where T : struct
{
    private readonly VectorCodec<T> _inner;

    public NullableCodec(VectorCodec<T> inner) : base(inner.VectorType) => (_inner, ColumnType) = (inner, inner.ColumnType);

    public override void Bind(IntPtr vector)
    {
        base.Bind(vector);
        _inner.Bind(vector);
    }

    public override bool Accepts(DuckDbType type) => _inner.Accepts(type);

    public override T? ReadValue(int row) => _inner.ReadValue(row);

    public override void WriteValue(int row, T? value) => _inner.WriteValue(row, value.GetValueOrDefault());

    public override void WriteNull(int row) => _inner.WriteNull(row);
}

/// <summary>For an array, or a type that a <see cref="List{T}"/> can be assigned to.</summary>
internal sealed unsafe class ListCodec<TList, T> : VectorCodec<TList>
    where TList : IEnumerable<T>
{
    private readonly VectorCodec<T> _items;
    private readonly ByteCounter _counter;

    public ListCodec(VectorCodec<T> items, ByteCounter counter) : base($"{items.VectorType}[]") =>
        (_items, _counter, ColumnType) = (items, counter, $"{items.ColumnType}[]");

    public override void Bind(IntPtr vector)
    {
        base.Bind(vector);
        _items.Bind(DuckDBListVectorGetChild(vector));
    }

    public override bool Accepts(DuckDbType type) => type.Name is "LIST" or "ARRAY" && _items.Accepts(type.Children[0].Type);

    public override TList ReadValue(int row)
    {
        var entry = ((DuckDBListEntry*)Data)[row];
        var items = new T[entry.Length];
        for (var i = 0; i < items.Length; i++) items[i] = _items.Read(checked((int)entry.Offset + i))!;
        Count(items.Length);
        IEnumerable<T> list = typeof(TList).IsArray ? items : items.ToList();
        return (TList)list;
    }

    public override void WriteValue(int row, TList value)
    {
        var items = value as IReadOnlyList<T> ?? [.. value];
        var (offset, count) = ((int)DuckDBListVectorGetSize(Vector), items.Count);
        var end = (ulong)checked(offset + count);
        if (DuckDBListVectorReserve(Vector, end) != DuckDBState.Success || DuckDBListVectorSetSize(Vector, end) != DuckDBState.Success)
            throw new InsufficientMemoryException($"There is no memory for a list of {count:N0} values.");
        _items.Bind(DuckDBListVectorGetChild(Vector));
        ((DuckDBListEntry*)Data)[row] = new DuckDBListEntry((ulong)offset, (ulong)count);
        for (var i = 0; i < count; i++) _items.Write(offset + i, items[i]);
        Count(count);
    }

    public override void WriteNull(int row)
    {
        ((DuckDBListEntry*)Data)[row] = default;
        base.WriteNull(row);
    }

    private void Count(long items) => _counter.Bytes += ByteCounter.ObjectOverhead + (items * Unsafe.SizeOf<T>());
}

/// <summary>For a record within another.</summary>
internal sealed class StructCodec<T> : VectorCodec<T>
{
    private readonly RecordMapping _record;
    private Func<int, T>? _read;
    private Action<int, T>? _write;

    public StructCodec(RecordMapping record) : base(TypeOf(record, codec => codec.VectorType)) =>
        (_record, ColumnType) = (record, TypeOf(record, codec => codec.ColumnType));

    public override void Bind(IntPtr vector)
    {
        base.Bind(vector);
        foreach (var (index, field) in _record.Fields.Index()) field.Codec.Bind(DuckDBStructVectorGetChild(vector, index));
    }

    public override bool Accepts(DuckDbType type) => type.Name == "STRUCT" && _record.Fields.All(field =>
        type.Children.Any(child => SqlNames.Same(child.Field ?? "", field.Name) && field.Codec.Accepts(child.Type)));

    public override T ReadValue(int row) => (_read ??= _record.CompileReader<T>())(row);

    public override void WriteValue(int row, T value) => (_write ??= _record.CompileWriter<T>())(row, value);

    public override void WriteNull(int row)
    {
        base.WriteNull(row);
        foreach (var field in _record.Fields) field.Codec.WriteNull(row);
    }

    private static string TypeOf(RecordMapping record, Func<VectorCodec, string> typeOf) =>
        $"STRUCT({string.Join(", ", record.Fields.Select(field => $"{SqlText.Name(field.Name)} {typeOf(field.Codec)}"))})";
}
