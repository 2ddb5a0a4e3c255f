using Pipeline.NetCdf;

namespace Pipeline.Simulation.Programs;

/// <summary>Masks and unpacks stored values as the netCDF4 Python library does, for every version of the format.</summary>
internal sealed class NetCdfDecoder(NumericVariable variable)
{
    private readonly NumberType _type = variable.Type;
    private readonly double _range = Math.Pow(2, 8 * variable.Type.Size);
    private readonly bool _isUnsigned = variable.IsUnsigned;

    /// <summary>Reads values; a masked one is NaN.</summary>
    public double[] Read(Slab slab)
    {
        var fill = Stored("_FillValue");
        HashSet<double> missing = [.. fill.Length > 0 ? fill : DefaultFill(), .. Stored("missing_value")];
        var (min, max) = Stored("valid_range") is [var low, var high] ? (low, high)
            : (Stored("valid_min").FirstOrDefault(double.NegativeInfinity), Stored("valid_max").FirstOrDefault(double.PositiveInfinity));
        var (scale, offset) = (Numbers("scale_factor").FirstOrDefault(1), Numbers("add_offset").FirstOrDefault(0));
        var values = variable.Read(slab).ToDoubles();
        for (var i = 0; i < values.Length; i++)
        {
            var value = Unsigned(values[i]);
            values[i] = missing.Contains(value) || value < min || value > max ? double.NaN : value * scale + offset;
        }
        return values;
    }

    // What the NetCDF library stores in cells that were never written. It is signed, so it matches no value that is read as unsigned.
    private double[] DefaultFill() => (_type.Kind, _type.Size) switch
    {
        ('f', _) => [9.969209968386869e36],
        (_, 1) when !variable.IsPrefilled => [],
        ('i', _) => [1 - _range / 2],
        _ => [_range - 1],
    };

    // An attribute that the variable's type cannot hold is in other units, such as unpacked ones, and says nothing of stored values.
    private double[] Stored(string attribute)
    {
        var numbers = Numbers(attribute);
        if (_type.Kind == 'f')
            return _type.Size == 4 ? Array.ConvertAll(numbers, number => (double)(float)number) : numbers;
        var min = _type.Kind == 'i' ? -_range / 2 : 0;
        return numbers.All(n => double.IsInteger(n) && n >= min && n <= min + _range - 1) ? Array.ConvertAll(numbers, Unsigned) : [];
    }

    private double Unsigned(double value) => _isUnsigned && value < 0 ? value + _range : value;

    private double[] Numbers(string attribute) => variable.Numbers(attribute);
}
