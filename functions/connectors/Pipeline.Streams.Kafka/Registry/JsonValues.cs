using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Unicode;

namespace Pipeline.Streams.Kafka;

/// <summary>Writes the values of binary formats as the JSON from which streams read their columns.</summary>
internal static class JsonValues
{
    /// <summary>The column type of decimals that each have their own scale.</summary>
    public const string VariableDecimalType = "DECIMAL(38,18)";

    // The limits of a JSON event. They also end recursive schemas, and arrays of values that take no bytes.
    private const int MaxBytes = 1 << 20;
    private const int MaxDepth = 60;

    private const int MaxDecimalBytes = 128;
    private const int MaxColumnPrecision = 38;
    private const long MinMicros = -62_135_596_800_000_000;
    private const long MaxMicros = 253_402_300_799_999_999;
    private const long MicrosPerDay = 86_400_000_000;

    /// <summary>The column type of a decimal; a string if it has too many digits.</summary>
    public static string DecimalType(int precision, int scale) =>
        precision <= MaxColumnPrecision ? string.Create(CultureInfo.InvariantCulture, $"DECIMAL({precision},{scale})") : "VARCHAR";

    /// <summary>Ends an event that has grown too large or too deep.</summary>
    public static void CheckLimits(this Utf8JsonWriter json)
    {
        if (json.BytesCommitted + json.BytesPending > MaxBytes)
            throw new FormatException("as JSON, it is larger than 1 MB");
        if (json.CurrentDepth > MaxDepth)
            throw new FormatException($"it is nested more than {MaxDepth} levels deep");
    }

    /// <summary>The same bytes, if they are text.</summary>
    public static ReadOnlySpan<byte> Text(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? bytes : throw new FormatException("a string is not valid UTF-8");

    /// <summary>A floating-point number; a string where JSON has no number for it.</summary>
    public static void WriteReal(this Utf8JsonWriter json, double value)
    {
        if (double.IsFinite(value))
            json.WriteNumberValue(value);
        else
            json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>A float with its own digits: 0.1 and not 0.10000000149.</summary>
    public static void WriteReal(this Utf8JsonWriter json, float value)
    {
        if (float.IsFinite(value))
            json.WriteNumberValue(value);
        else
            json.WriteReal((double)value);
    }

    /// <summary>A time, from microseconds since 1970. One outside the years 1 to 9999 fails only a column that reads it.</summary>
    public static void WriteTimestamp(this Utf8JsonWriter json, Int128 micros)
    {
        if (micros >= MinMicros && micros <= MaxMicros)
            json.WriteStringValue(Micros.ToTime((long)micros).UtcDateTime);
        else
            json.WriteStringValue("out of range");
    }

    /// <summary>A date, from days since 1970.</summary>
    public static void WriteDate(this Utf8JsonWriter json, long days) => json.WriteStringValue(
        days is >= MinMicros / MicrosPerDay and <= MaxMicros / MicrosPerDay
            ? Micros.ToTime(days * MicrosPerDay).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)
            : "out of range");

    /// <summary>A decimal with all its digits, from its unscaled value in big-endian two's complement.</summary>
    public static void WriteDecimal(this Utf8JsonWriter json, ReadOnlySpan<byte> unscaled, long scale)
    {
        if (unscaled.Length > MaxDecimalBytes || scale is < -300 or > 300)
            throw new FormatException("a decimal has more than 300 digits");
        var value = new BigInteger(unscaled, isUnsigned: false, isBigEndian: true) * BigInteger.Pow(10, (int)Math.Max(0, -scale));
        var digits = BigInteger.Abs(value).ToString(CultureInfo.InvariantCulture).PadLeft((int)Math.Max(0, scale) + 1, '0');
        var number = scale > 0 ? digits.Insert(digits.Length - (int)scale, ".") : digits;
        json.WriteRawValue(value.Sign < 0 ? "-" + number : number, skipInputValidation: true);
    }
}
