using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.NetCdf;

/// <summary>A dimension of one file. Its coordinates are held as keys: numbers that are equal where the coordinates are.</summary>
internal sealed class Axis
{
    private const int MaxKeys = 1 << 20;
    private const long Missing = long.MinValue;

    // The least and the greatest key of each block. A block is one coordinate, unless the axis is very long.
    private readonly long[] _least = [];
    private readonly long[] _greatest = [];
    private readonly int _block = 1;
    private readonly ValueKind? _orderedAs;

    /// <summary>A dimension without coordinates.</summary>
    public Axis(long length) => (Length, Identity) = (length, length.ToString(CultureInfo.InvariantCulture));

    private Axis(long length, ValueKind? orderedAs, string scale, Func<Slab, long[]> read)
    {
        (Length, _orderedAs, Scale, HasCoordinates) = (length, orderedAs, scale, true);
        _block = (int)Math.Max(1, (length + MaxKeys - 1) / MaxKeys);
        var (least, greatest, step) = (new List<long>(), new List<long>(), Math.Max(1, MaxKeys / _block) * _block);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (long start = 0; start < length; start += step)
        {
            var keys = read(new Slab([(start, (int)Math.Min(step, length - start))]));
            hash.AppendData(MemoryMarshal.AsBytes(keys.AsSpan()));
            least.AddRange(_block == 1 ? keys : keys.Chunk(_block).Select(block => block.Min()));
            if (_block > 1) greatest.AddRange(keys.Chunk(_block).Select(block => block.Max()));
        }

        _least = [.. least];
        _greatest = _block == 1 ? _least : [.. greatest];
        if (length > 0) (Least, Greatest) = (_least.Min(), _greatest.Max());
        Identity = scale + Convert.ToHexString(hash.GetHashAndReset());
    }

    public long Length { get; }

    public bool HasCoordinates { get; }

    public bool IsTime => _orderedAs?.IsTime() == true;

    /// <summary>Equal for axes with the same coordinates in the same order.</summary>
    public string Identity { get; }

    /// <summary>The units of times that are not decoded, whose keys compare only with their like; otherwise empty.</summary>
    public string Scale { get; } = "";

    public long Least { get; } = long.MinValue;

    public long Greatest { get; } = long.MaxValue;

    /// <summary>The key of each coordinate; null if there are none, or too many to hold.</summary>
    public IReadOnlyList<long>? Keys => HasCoordinates && _block == 1 ? _least : null;

    /// <summary>Reads the coordinates of a dimension.</summary>
    /// <param name="variable">Its coordinate variable.</param>
    /// <param name="time">The decoder of its times; null if they are no times, or have units that cannot be decoded.</param>
    public static Axis Read(NetCdfVariable variable, CfTime? time)
    {
        var length = variable.Dimensions[0].Length;
        if (variable is TextVariable text) return new Axis(length, null, "", slab => Array.ConvertAll(text.Read(slab), KeyOf));
        var values = new CfValues((NumericVariable)variable);
        var scale = variable.Attribute("units") is string units && units.Contains(" since ", StringComparison.Ordinal) ? units : "";
        if (time is null) return new Axis(length, values.Kind, scale, ReadNumbers);
        try
        {
            return new Axis(length, ValueKind.Timestamp, "", slab =>
                Array.ConvertAll(values.ReadTimes(slab), value => value is null ? Missing : time.Decode(value.Value).Key));
        }
        catch (FormatException)
        {
            // Only a query that reads these times fails.
            return new Axis(length, null, scale, ReadNumbers);
        }

        long[] ReadNumbers(Slab slab) => Array.ConvertAll(values.ReadFloats(slab, KeyOf), key => key ?? Missing);
    }

    /// <summary>Whether two axes have the same cells. One without coordinates goes with any of its length.</summary>
    public bool Matches(Axis other) => HasCoordinates && other.HasCoordinates ? Identity == other.Identity : Length == other.Length;

    /// <summary>Whether two axes have a cell in common.</summary>
    public bool Overlaps(Axis other)
    {
        if (Length == 0 || other.Length == 0 || Scale != other.Scale || Least > other.Greatest || other.Least > Greatest) return false;
        return Identity == other.Identity || Keys is null || other.Keys is null || Keys.Intersect(other.Keys).Any();
    }

    /// <summary>The times of an axis of times, at least those that bound its blocks.</summary>
    public IEnumerable<CalendarTime> Times() => _least.Where(key => IsTime && key != Missing).Select(CalendarTime.FromKey);

    /// <summary>Bounds of the coordinates in a range, as SQL writes them; null if they are unknown, or some are missing.</summary>
    public (string Min, string Max)? BoundsOf(long start, int count)
    {
        if (count == 0) return null;
        if (!HasCoordinates)
            return (start.ToString(CultureInfo.InvariantCulture), (start + count - 1).ToString(CultureInfo.InvariantCulture));
        var (min, max) = (long.MaxValue, long.MinValue);
        for (var block = start / _block; block <= (start + count - 1) / _block; block++)
            (min, max) = (Math.Min(min, _least[block]), Math.Max(max, _greatest[block]));
        return Show(min) is { } least && Show(max) is { } greatest ? (least, greatest) : null;
    }

    /// <summary>The axis in words. They have no coordinates, as a job stores them.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Length:N0} {(HasCoordinates ? "values" : "positions without coordinates")}");

    // The bits of a double order like it once the negative ones are reversed. Adding zero turns -0 into 0.
    private static long KeyOf(double value) => Reflect(BitConverter.DoubleToInt64Bits(value + 0.0));

    private static long KeyOf(string value) => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(value ?? "")));

    private static long Reflect(long bits) => bits < 0 ? bits ^ long.MaxValue : bits;

    private string? Show(long key)
    {
        if (key == Missing || _orderedAs is not { } kind) return null;
        if (kind.IsTime()) return CalendarTime.FromKey(key).ToString();
        var value = BitConverter.Int64BitsToDouble(Reflect(key));
        if (kind is ValueKind.Single or ValueKind.Double) return value.ToString(CultureInfo.InvariantCulture);
        // A double rounds larger integers.
        return Math.Abs(value) < 1L << 53 ? ((long)value).ToString(CultureInfo.InvariantCulture) : null;
    }
}
