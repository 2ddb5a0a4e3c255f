using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using PureHDF;
using PureHDF.Selections;
using PureHDF.VOL.Native;

namespace Pipeline.Storage.NetCdf;

/// <summary>Reads the root group of a NetCDF-4 file, which is HDF5.</summary>
internal static class NetCdf4Reader
{
    // A row of a slab crosses many chunks. In the library's default cache of 1 MB, each would be decompressed again for every row.
    private const ulong ChunkCacheBytes = 256 << 20;
    private const int ChunkCacheSlots = 1 << 16;

    public static bool Matches(ReadOnlySpan<byte> file) => file is [0x89, (byte)'H', (byte)'D', (byte)'F', ..];

    /// <exception cref="FormatException">The file is corrupt.</exception>
    public static NetCdfFile Open(Stream content) => Guard(() =>
    {
        var file = H5File.Open(content, leaveOpen: true);
        try
        {
            var children = file.Children().ToList();
            var variables = children.OfType<NativeDataset>().Where(IsVariable).Select(dataset => Open(file, dataset));
            return new NetCdfFile([.. variables], file) { Groups = [.. children.OfType<IH5Group>().Select(group => group.Name)] };
        }
        catch
        {
            file.Dispose();
            throw;
        }
    });

    // PureHDF reports corrupt files and unsupported filters with exceptions of any type.
    private static T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is not (FormatException or StorageException))
        {
            for (var cause = e.InnerException; cause is not null; cause = cause.InnerException)
            {
                if (cause is StorageException) ExceptionDispatchInfo.Throw(cause);
            }

            throw new FormatException(
                $"Cannot read the NetCDF-4 file: {e.GetBaseException().Message} If it is intact, save it without compression or with zlib.",
                e);
        }
    }

    // A dimension without coordinates is stored as a dataset too.
    private static bool IsVariable(IH5Dataset dataset) =>
        (Attribute(dataset, "NAME") as string)?.StartsWith("This is a netCDF dimension", StringComparison.Ordinal) != true;

    private static NetCdfVariable Open(NativeFile file, NativeDataset dataset)
    {
        var (lengths, type) = (dataset.Space.Dimensions, dataset.Type);
        var names = dataset.AttributeExists("DIMENSION_LIST")
            ? dataset.Attribute("DIMENSION_LIST").Read<NativeObjectReference1[][]>().Select(scales => file.Get(scales[0]).Name)
            : lengths.Select((_, i) => lengths.Length == 1 ? dataset.Name : $"dim_{i}");
        var dimensions = names.Zip(lengths, (name, length) => (name, checked((long)length))).ToList();
        if (type.Class == H5DataTypeClass.VariableLength && type.VariableLength.BaseType.Size == 1)
            return new TextVariable(dataset.Name, dimensions, slab => Guard(new DatasetValues(dataset, slab).Read<string>));
        if (type.Class is not (H5DataTypeClass.FixedPoint or H5DataTypeClass.FloatingPoint))
            return new NetCdfVariable(dataset.Name, dimensions);
        return new NumericVariable(
            dataset.Name, dimensions, TypeOf(type), name => Guard(() => Attribute(dataset, name)),
            slab => Guard(() => Numbers(type, new DatasetValues(dataset, slab))))
        {
            IsPrefilled = dataset.FillValue.Value is not null,
            Chunk = dataset.Layout.Class == H5DataLayoutClass.Chunked ? [.. dataset.Layout.Chunks.Select(length => (long)length)] : [],
        };
    }

    private static NumberType TypeOf(IH5DataType type)
    {
        if (type.Class == H5DataTypeClass.FloatingPoint) return new NumberType('f', type.Size, IsBigEndian: false);
        return new NumberType(type.FixedPoint.IsSigned ? 'i' : 'u', type.Size, IsBigEndian: false);
    }

    private static object? Attribute(IH5Dataset dataset, string name)
    {
        if (!dataset.AttributeExists(name))
            return null;
        var attribute = dataset.Attribute(name);
        return attribute.Space.Type == H5DataspaceType.Null ? null : attribute.Type.Class switch
        {
            H5DataTypeClass.String or H5DataTypeClass.VariableLength => attribute.Read<string[]>().FirstOrDefault(),
            H5DataTypeClass.FixedPoint or H5DataTypeClass.FloatingPoint => Numbers(attribute.Type, new AttributeValues(attribute)),
            _ => null,
        };
    }

    private static NumberArray Numbers(IH5DataType type, IValues values) => new(
        TypeOf(type), (TypeOf(type).Kind, type.Size) switch
        {
            ('f', 8) => Bytes(values.Read<double>()),
            ('f', 4) => Bytes(values.Read<float>()),
            ('i', 1) => Bytes(values.Read<sbyte>()),
            ('i', 2) => Bytes(values.Read<short>()),
            ('i', 4) => Bytes(values.Read<int>()),
            ('i', 8) => Bytes(values.Read<long>()),
            ('u', 1) => Bytes(values.Read<byte>()),
            ('u', 2) => Bytes(values.Read<ushort>()),
            ('u', 4) => Bytes(values.Read<uint>()),
            ('u', 8) => Bytes(values.Read<ulong>()),
            _ => throw new FormatException($"Numbers of {type.Size} bytes are not supported. Save the field as float64."),
        });

    private static byte[] Bytes<T>(T[] values) where T : unmanaged => MemoryMarshal.AsBytes(values.AsSpan()).ToArray();

    private interface IValues
    {
        T[] Read<T>();
    }

    private sealed class DatasetValues(NativeDataset dataset, Slab slab) : IValues
    {
        public T[] Read<T>()
        {
            var ranges = slab.Ranges;
            var selection = ranges.Count == 0 ? null : new HyperslabSelection(
                ranges.Count, [.. ranges.Select(range => (ulong)range.Start)], [.. ranges.Select(range => (ulong)range.Count)]);
            var cache = new SimpleReadingChunkCache(ChunkCacheSlots, ChunkCacheBytes);
            return slab.Cells == 0 ? [] : dataset.Read<T[]>(new H5DatasetAccess(ChunkCache: cache), selection);
        }
    }

    private sealed class AttributeValues(IH5Attribute attribute) : IValues
    {
        public T[] Read<T>() => attribute.Read<T[]>();
    }
}
