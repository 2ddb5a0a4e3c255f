namespace Pipeline.NetCdf;

/// <summary>An uncompressed array in a seekable file.</summary>
internal sealed class StridedArray
{
    private readonly Stream _file;
    private readonly long _begin;
    private readonly NumberType _type;
    private readonly long[] _strides;

    /// <param name="file">The file.</param>
    /// <param name="begin">The position of the first element.</param>
    /// <param name="type">The type of the elements.</param>
    /// <param name="shape">The length of each dimension, in row-major order.</param>
    /// <param name="recordBytes">The distance between the slices along the first; null if nothing lies between them.</param>
    /// <exception cref="FormatException">The file ends before the last element.</exception>
    public StridedArray(Stream file, long begin, NumberType type, IReadOnlyList<long> shape, long? recordBytes = null)
    {
        (_file, _begin, _type) = (file, begin, type);
        _strides = [.. shape.Select((_, i) => shape.Skip(i + 1).Aggregate((long)type.Size, (bytes, length) => bytes * length))];
        if (recordBytes is { } distance) _strides[0] = distance;
        var end = (double)begin + type.Size + shape.Zip(_strides, (length, stride) => (length - 1.0) * stride).Sum();
        if (end > file.Length && !shape.Contains(0)) throw new FormatException("The file is truncated. Write or copy it again.");
    }

    public NumberArray Read(Slab slab)
    {
        var bytes = new byte[checked(slab.Cells * _type.Size)];
        if (bytes.Length > 0) Read(slab, 0, _begin, bytes);
        return new NumberArray(_type, bytes);
    }

    private void Read(Slab slab, int dimension, long position, Span<byte> into)
    {
        Nesting.EnsureStack();
        var (start, count) = dimension < _strides.Length ? slab.Ranges[dimension] : (0, 1);
        var (stride, slice) = (dimension < _strides.Length ? _strides[dimension] : _type.Size, into.Length / count);
        if (slice == stride)
        {
            _file.Position = position + (start * stride);
            _file.ReadExactly(into);
            return;
        }

        for (var i = 0; i < count; i++) Read(slab, dimension + 1, position + ((start + i) * stride), into.Slice(i * slice, slice));
    }
}
