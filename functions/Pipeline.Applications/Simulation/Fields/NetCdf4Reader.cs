using System.Numerics;
using PureHDF;
using PureHDF.Selections;
using PureHDF.VOL.Native;

namespace Pipeline.Simulation.Programs;

/// <summary>Reads a field from the root group of a NetCDF-4 file, which is HDF5.</summary>
internal static class NetCdf4Reader
{
    public static bool Matches(ReadOnlySpan<byte> file) => file is [0x89, (byte)'H', (byte)'D', (byte)'F', ..];

    /// <inheritdoc cref="NetCdfField.Select"/>
    public static FieldData Read(byte[] content, FieldSelection selection)
    {
        try
        {
            using var file = H5File.Open(new MemoryStream(content, writable: false));
            return NetCdfField.Select([.. file.Children().OfType<IH5Dataset>().Where(IsVariable).Select(d => Open(file, d))], selection);
        }
        // PureHDF reports corrupt files and unsupported filters with exceptions of any type.
        catch (Exception e) when (e is not FormatException)
        {
            throw new FormatException(
                $"Cannot read the NetCDF-4 file: {e.Message} If it is intact, save it without compression or with zlib.", e);
        }
    }

    // A dimension without coordinates is stored as a dataset too.
    private static bool IsVariable(IH5Dataset dataset) =>
        dataset.Type.Class is H5DataTypeClass.FixedPoint or H5DataTypeClass.FloatingPoint
        && (Attribute(dataset, "NAME") as string)?.StartsWith("This is a netCDF dimension", StringComparison.Ordinal) != true;

    private static NetCdfVariable Open(NativeFile file, IH5Dataset dataset)
    {
        var lengths = dataset.Space.Dimensions;
        var names = dataset.AttributeExists("DIMENSION_LIST")
            ? dataset.Attribute("DIMENSION_LIST").Read<NativeObjectReference1[][]>().Select(scales => file.Get(scales[0]).Name)
            : lengths.Select((_, i) => lengths.Length == 1 ? dataset.Name : $"dim_{i}");
        return new NetCdfVariable(
            dataset.Name,
            new NumberType(Kind(dataset.Type), dataset.Type.Size, IsBigEndian: false),
            [.. names.Zip(lengths, (name, length) => (name, checked((long)length)))],
            name => Attribute(dataset, name),
            indices => Numbers(dataset.Type, new DatasetValues(dataset, new HyperslabSelection(
                lengths.Length,
                [.. indices.Select(index => (ulong)(index ?? 0))],
                [.. indices.Zip(lengths, (index, length) => index is null ? length : 1)]))))
        {
            IsPrefilled = dataset.FillValue.Value is not null,
        };
    }

    private static char Kind(IH5DataType type) => type.Class == H5DataTypeClass.FloatingPoint ? 'f' : type.FixedPoint.IsSigned ? 'i' : 'u';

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

    private static double[] Numbers(IH5DataType type, IValues values) =>
        (Kind(type), type.Size) switch
        {
            ('f', 8) => values.Read<double>(),
            ('f', 4) => Convert(values.Read<float>()),
            ('i', 1) => Convert(values.Read<sbyte>()),
            ('i', 2) => Convert(values.Read<short>()),
            ('i', 4) => Convert(values.Read<int>()),
            ('i', 8) => Convert(values.Read<long>()),
            ('u', 1) => Convert(values.Read<byte>()),
            ('u', 2) => Convert(values.Read<ushort>()),
            ('u', 4) => Convert(values.Read<uint>()),
            ('u', 8) => Convert(values.Read<ulong>()),
            _ => throw new FormatException($"Numbers of {type.Size} bytes are not supported. Save the field as float64."),
        };

    private static double[] Convert<T>(T[] values) where T : INumberBase<T> => Array.ConvertAll(values, double.CreateChecked);

    private interface IValues
    {
        T[] Read<T>();
    }

    private sealed class DatasetValues(IH5Dataset dataset, Selection? selection) : IValues
    {
        public T[] Read<T>() => dataset.Read<T[]>(selection);
    }

    private sealed class AttributeValues(IH5Attribute attribute) : IValues
    {
        public T[] Read<T>() => attribute.Read<T[]>();
    }
}
