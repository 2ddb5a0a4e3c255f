using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using PureHDF;
using PureHDF.Selections;
using PureHDF.VOL.Native;

namespace Pipeline.NetCdf;

/// <summary>Reads a NetCDF-4 file, which is HDF5.</summary>
/// <param name="isOfStream">Tells the errors of the stream from those of a corrupt file.</param>
internal sealed class NetCdf4Reader(Predicate<Exception> isOfStream)
{
    // A row of a slab crosses many chunks. In the library's default cache of 1 MB, each would be decompressed again for every row.
    private const ulong ChunkCacheBytes = 256 << 20;
    private const int ChunkCacheSlots = 1 << 16;

    // Links may lead round in a circle.
    private const int MaxGroups = 10_000;
    private const int MaxGroupDepth = 32;

    // The mark of a variable that has the name of a dimension, and is not its coordinate.
    private const string NoCoordinate = "_nc4_non_coord_";

    public static bool Matches(ReadOnlySpan<byte> file) => file is [0x89, (byte)'H', (byte)'D', (byte)'F', ..];

    /// <exception cref="FormatException">The file is corrupt.</exception>
    public NetCdfFile Open(Stream content) => Guard(() =>
    {
        var file = H5File.Open(content, leaveOpen: true);
        try
        {
            return new NetCdfFile(ReadGroups(file), file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    });

    // PureHDF reports corrupt files and unsupported filters with exceptions of any type.
    private T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is not FormatException && !isOfStream(e))
        {
            for (var cause = e.InnerException; cause is not null; cause = cause.InnerException)
            {
                if (isOfStream(cause)) ExceptionDispatchInfo.Throw(cause);
            }

            throw new FormatException(
                $"Cannot read the NetCDF-4 file: {e.GetBaseException().Message} If it is intact, save it without compression or with zlib.",
                e);
        }
    }

    // A dimension without coordinates is stored as a dataset too.
    private static bool IsVariable(IH5Dataset dataset) =>
        (Attribute(dataset, "NAME") as string)?.StartsWith("This is a netCDF dimension", StringComparison.Ordinal) != true;

    private List<NetCdfVariable> ReadGroups(NativeFile file)
    {
        var variables = new List<NetCdfVariable>();
        var pending = new Queue<(IH5Group Group, string Prefix, ImmutableDictionary<string, string> Scope, int Depth)>([(file, "", [], 0)]);
        for (var count = 0; pending.TryDequeue(out var next); count++)
        {
            if (count == MaxGroups || next.Depth == MaxGroupDepth) throw new FormatException("Its groups are too many, or form a cycle.");
            var children = next.Group.Children().ToList();
            var datasets = children.OfType<NativeDataset>().ToList();
            // A group sees the dimensions of those above it.
            var scope = next.Scope.SetItems(datasets.Where(IsScale).Select(one => KeyValuePair.Create(one.Name, next.Prefix + one.Name)));
            variables.AddRange(datasets.Where(IsVariable).Select(dataset => Open(dataset, next.Prefix, DimensionsOf(dataset))));
            foreach (var group in children.OfType<IH5Group>())
                pending.Enqueue((group, $"{next.Prefix}{group.Name}.", scope, next.Depth + 1));

            List<(string, long)> DimensionsOf(NativeDataset dataset) =>
            [
                .. DimensionNames(file, dataset).Zip(
                    dataset.Space.Dimensions,
                        (name, length) => (scope.GetValueOrDefault(name) ?? next.Prefix + name, checked((long)length))),
            ];
        }

        return variables;
    }

    private static bool IsScale(IH5Dataset dataset) => Attribute(dataset, "CLASS") is "DIMENSION_SCALE";

    private static IEnumerable<string> DimensionNames(NativeFile file, NativeDataset dataset)
    {
        if (dataset.AttributeExists("DIMENSION_LIST"))
            return dataset.Attribute("DIMENSION_LIST").Read<NativeObjectReference1[][]>().Select(scales => file.Get(scales[0]).Name);
        var isOwn = dataset.Space.Dimensions.Length == 1 || IsScale(dataset);
        return dataset.Space.Dimensions.Select((_, i) => isOwn && i == 0 ? dataset.Name : $"dim_{i}");
    }

    private NetCdfVariable Open(NativeDataset dataset, string group, List<(string, long)> dimensions)
    {
        var name = group + dataset.Name.Replace(NoCoordinate, "", StringComparison.Ordinal);
        var variable = dataset.Type switch
        {
            { Class: H5DataTypeClass.String, Size: 1 } => new CharVariable(name, dimensions, Read<byte>),
            { Class: H5DataTypeClass.String } or { Class: H5DataTypeClass.VariableLength, VariableLength.BaseType.Size: 1 } =>
                new TextVariable(name, dimensions, Read<string>),
            { Class: H5DataTypeClass.FixedPoint or H5DataTypeClass.FloatingPoint } type => new NumericVariable(
                name, dimensions, TypeOf(type), slab => Guard(() => Numbers(type, new DatasetValues(dataset, slab))))
            {
                IsPrefilled = dataset.FillValue.Value is not null,
            },
            _ => new NetCdfVariable(name, dimensions),
        };
        return variable with
        {
            Group = group,
            Attribute = attribute => Guard(() => Attribute(dataset, attribute)),
            Chunk = dataset.Layout.Class == H5DataLayoutClass.Chunked ? [.. dataset.Layout.Chunks.Select(length => (long)length)] : [],
        };

        T[] Read<T>(Slab slab) => Guard(new DatasetValues(dataset, slab).Read<T>);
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
