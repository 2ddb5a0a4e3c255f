namespace Pipeline.NetCdf;

/// <summary>
/// Masks and unpacks a variable as xarray does, with null for NaN. Unlike the netCDF4 library, that ignores the valid range and the default
/// fill values.
/// </summary>
internal sealed class CfValues
{
    private readonly NumericVariable _variable;
    private readonly NumberType _type;
    private readonly NumberArray? _scale;
    private readonly NumberArray? _offset;
    private readonly double[] _missingFloats;
    private readonly Int128[] _missingIntegers;

    public CfValues(NumericVariable variable)
    {
        _variable = variable;
        _type = variable.IsUnsigned ? variable.Type with { Kind = 'u' } : variable.Type;
        (_scale, _offset) = (Attribute("scale_factor"), Attribute("add_offset"));
        var fill = Attribute("_FillValue");
        if (fill?.Type == variable.Type) fill = fill with { Type = _type };
        var missing = new[] { fill, Attribute("missing_value") }.OfType<NumberArray>().ToList();
        _missingFloats = [.. missing.SelectMany(numbers => numbers.ToDoubles())];
        _missingIntegers = [.. missing.SelectMany(IntegersOf)];

        NumberArray? Attribute(string name) => variable.Attribute(name) is NumberArray { Length: > 0 } numbers ? numbers : null;
    }

    public bool IsInteger => _type.Kind != 'f' && _scale is null && _offset is null;

    /// <summary>The type of its values, unless they are times.</summary>
    public ValueKind Kind => this switch
    {
        { IsInteger: true, _type: { Kind: 'u', Size: 8 } } => ValueKind.Unsigned,
        { IsInteger: true } => ValueKind.Integer,
        { IsSingle: true } => ValueKind.Single,
        _ => ValueKind.Double,
    };

    /// <summary>Whether it is unpacked in single precision.</summary>
    public bool IsSingle => (_scale?.Type, _offset?.Type) switch
    {
        (null, null) => _type is { Kind: 'f', Size: <= 4 },
        ({ Kind: 'f', Size: 4 }, null) => true,
        ({ Kind: 'f', Size: 4 }, { Kind: 'f', Size: 4 }) => _type is not { Kind: not 'f', Size: 4 },
        _ => false,
    };

    public T?[] ReadIntegers<T>(Slab slab, Func<Int128, T?> convert) where T : struct
    {
        var stored = _variable.Read(slab) with { Type = _type };
        var values = new T?[stored.Length];
        for (var i = 0; i < values.Length; i++)
        {
            if (!IsMissing(stored, i)) values[i] = convert(stored.IntegerAt(i));
        }

        return values;
    }

    public T?[] ReadFloats<T>(Slab slab, Func<double, T> convert) where T : struct
    {
        var stored = _variable.Read(slab) with { Type = _type };
        var (scale, offset, isSingle) = (_scale?.DoubleAt(0) ?? 1, _offset?.DoubleAt(0) ?? -0.0, IsSingle);
        var values = new T?[stored.Length];
        for (var i = 0; i < values.Length; i++)
        {
            var raw = stored.DoubleAt(i);
            var value = isSingle ? ((float)raw * (float)scale) + (float)offset : (raw * scale) + offset;
            if (!double.IsNaN(value) && !IsMissing(stored, i)) values[i] = convert(value);
        }

        return values;
    }

    /// <summary>The numbers of units of a time. xarray writes a missing one as the least 64-bit integer.</summary>
    public decimal?[] ReadTimes(Slab slab) =>
        IsInteger ? ReadIntegers<decimal>(slab, value => value == long.MinValue ? null : (decimal)value) : ReadFloats(slab, ToDecimal);

    private static decimal ToDecimal(double value) => Math.Abs(value) < long.MaxValue ? (decimal)value : throw CfTime.OutOfRange();

    private static IEnumerable<Int128> IntegersOf(NumberArray numbers) => numbers.Type.Kind == 'f'
        ? numbers.ToDoubles().Where(double.IsInteger).Select(value => (Int128)value)
        : Enumerable.Range(0, numbers.Length).Select(numbers.IntegerAt);

    private bool IsMissing(NumberArray stored, int index) =>
        _type.Kind == 'f' ? _missingFloats.Contains(stored.DoubleAt(index)) : _missingIntegers.Contains(stored.IntegerAt(index));
}
