using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>
/// Turns parameters into SQL. What a client sent appears only within a string literal, or as digits that were printed here. A parameter
/// without a type is a bare string, which takes the type that its place needs, as in PostgreSQL.
/// </summary>
internal static partial class Literals
{
    public const int UnknownOid = 705;

    private const int MaxPrecision = 38;
    private const int MaxTimeLength = 64;

    public static string Of(int oid, byte[]? value, bool isBinary, ClientEncoding? encoding = null)
    {
        encoding ??= ClientEncoding.Utf8;
        var type = oid is 0 or UnknownOid ? null : PgType.All.GetValueOrDefault(oid)
            ?? throw PgException.Unsupported($"Parameters of the type with OID {oid} are not supported. Send the value as text.");
        if (value is null) return type is null ? "NULL" : $"CAST(NULL AS {type.DuckDb})";
        return isBinary ? OfBinary(type ?? PgType.Text, value, encoding) : OfText(type ?? PgType.Text, encoding.Decode(value));
    }

    public static string OfText(PgType type, string text) => type switch
    {
        { Element: { } element } => List(type, Elements(text).Select(item => item is null ? null : OfText(element, item))),
        { Name: "numeric" } => Numeric(text),
        { Name: "bytea" } => $"from_hex('{HexOf(text)}')",
        { DuckDb: "VARCHAR" } => SqlText.Literal(text),
        // Drivers add their zone's offset to a local time, and rely on PostgreSQL to ignore it.
        { Name: "timestamp" } => Cast(WithDuckDbEra(Offset().Replace(text, "")), type.DuckDb),
        _ => Cast(type.Category == 'D' ? WithDuckDbEra(text) : text, type.DuckDb),
    };

    /// <summary>Whether a parameter's text may be a time with an offset, whose value depends on its type.</summary>
    public static bool HasOffset(byte[] text) => text.Length <= MaxTimeLength && Offset().IsMatch(Encoding.Latin1.GetString(text));

    /// <summary>The digits of a <c>bytea</c>.</summary>
    public static string HexOf(string text) => Hex().IsMatch(text) ? text[2..] : throw Invalid(PgType.Bytea, "Use the hex format");

    /// <summary>A date or timestamp with its BC, if it has one, where DuckDB reads it.</summary>
    private static string WithDuckDbEra(string text) => text.EndsWith(" BC", StringComparison.Ordinal)
        && BeforeChrist().Match(text) is { Success: true, Groups: [_, var day, var time] } ? $"{day} (BC){time}" : text;

    /// <summary>An array of unknown type, such as <c>{a,b}</c>, as a list of strings.</summary>
    public static string OfArray(string text) => $"[{string.Join(", ", Elements(text).Select(SqlText.LiteralOrNull))}]";

    /// <summary>The text of a binary value that is no array.</summary>
    public static string TextOfBinary(PgType type, byte[] value, ClientEncoding encoding)
    {
        if (type == PgType.Bytea) return $"\\x{Convert.ToHexString(value)}";
        if (type.DuckDb is "VARCHAR" or "JSON") return encoding.Decode(value is [1, .. var json] && type.DuckDb == "JSON" ? json : value);
        var message = new Message('\0', value);
        var text = ScalarText(type, message);
        message.End();
        return text;
    }

    /// <summary>The texts of a binary array's elements.</summary>
    public static List<string?> ElementsOfBinary(PgType type, byte[] value, ClientEncoding encoding)
    {
        var array = new Message('\0', value);
        var (dimensions, _, _) = (array.Int32(), array.Int32(), array.Int32());
        if (dimensions is not (0 or 1)) throw Invalid(type, "Only one dimension is supported");
        var (count, _) = dimensions == 0 ? (0, 0) : (array.Int32(), array.Int32());
        var items = new List<string?>();
        while (items.Count < count) items.Add(array.Value() is { } item ? TextOfBinary(type.Element!, item, encoding) : null);
        array.End();
        return items;
    }

    private static string OfBinary(PgType type, byte[] value, ClientEncoding encoding) => type.Element is { } element
        ? List(type, ElementsOfBinary(type, value, encoding).Select(item => item is null ? null : OfText(element, item)))
        : OfText(type, TextOfBinary(type, value, encoding));

    private static string ScalarText(PgType type, Message value)
    {
        var text = new MessageWriter();
        switch (type.Name)
        {
            case "bool": return value.Byte() == 0 ? "false" : "true";
            case "int2": return SqlText.Number(value.Int16());
            case "int4": return SqlText.Number(value.Int32());
            case "oid": return SqlText.Number((uint)value.Int32());
            case "int8": return SqlText.Number(value.Int64());
            case "float4": return BitConverter.Int32BitsToSingle(value.Int32()).ToString(CultureInfo.InvariantCulture);
            case "float8": return BitConverter.Int64BitsToDouble(value.Int64()).ToString(CultureInfo.InvariantCulture);
            case "uuid": return new Guid(value.Bytes(16), bigEndian: true).ToString();
            case "numeric": return NumericText(value);
            case "interval":
                return FormattableString.Invariant($"{value.Int64()} microseconds {value.Int32()} days {value.Int32()} months");
            case "date":
                var days = value.Int32();
                TimeText.Date(text, days is int.MinValue or int.MaxValue ? days : (long)days + TimeText.EpochDays);
                break;
            case "time":
                TimeText.Time(text, value.Int64() is >= 0 and var time ? time : throw Invalid(type, "It is negative"));
                break;
            default:
                var at = value.Int64();
                at = at is long.MinValue or long.MaxValue ? at
                    : at < long.MaxValue - TimeText.EpochMicroseconds ? at + TimeText.EpochMicroseconds
                    : throw Invalid(type, "It is too late");
                TimeText.Timestamp(text, at, type == PgType.TimestampTz ? SessionZone.Utc : null);
                break;
        }

        return Encoding.UTF8.GetString(text.Written);
    }

    private static string NumericText(Message value)
    {
        var (count, weight, sign, scale) = (value.Int16(), value.Int16(), value.Int16(), value.Int16());
        if (sign is not (0 or BinaryValues.Negative) || count > MaxPrecision) throw OutOfRange();
        var digits = new StringBuilder("0");
        for (var i = 0; i < count; i++)
        {
            var digit = value.Int16() is >= 0 and < 10_000 and var valid ? valid : throw Invalid(PgType.Numeric, "A digit is too large");
            digits.Append(CultureInfo.InvariantCulture, $"{digit:D4}");
        }

        // As many decimals as the client has declared.
        var exponent = 4 * (weight + 1 - count);
        for (; exponent > -scale && digits.Length < 4 * MaxPrecision; exponent--) digits.Append('0');
        for (; exponent < -scale && digits.Length > 1 && digits[^1] == '0'; exponent++) digits.Length--;
        return FormattableString.Invariant($"{(sign == 0 ? "" : "-")}{digits}e{exponent}");
    }

    // DuckDB's DECIMAL without a scale would round to three decimals.
    private static string Numeric(string text)
    {
        var (plain, precision, scale) = ParseNumeric(text);
        return Cast(plain, $"DECIMAL({precision},{scale})");
    }

    /// <summary>A number without an exponent, a plus or leading zeros, and the size of the decimal that holds it.</summary>
    public static (string Plain, int Precision, int Scale) ParseNumeric(string text)
    {
        if (Number().Match(text) is not { Success: true, Groups: [_, var sign, var whole, var fraction, var exponent] })
            throw OutOfRange();
        var unscaled = BigInteger.Parse($"0{whole}{fraction}", CultureInfo.InvariantCulture);
        var scale = fraction.Length - (exponent.Success ? int.Parse(exponent.Value, CultureInfo.InvariantCulture) : 0);
        var digits = (unscaled * BigInteger.Pow(10, Math.Max(0, -scale))).ToString(CultureInfo.InvariantCulture);
        scale = Math.Max(0, scale);
        digits = digits.PadLeft(scale, '0');
        if (digits.Length > MaxPrecision) throw OutOfRange();
        return ($"{sign.Value.TrimStart('+')}{digits[..^scale].PadLeft(1, '0')}.{digits[^scale..]}".TrimEnd('.'), digits.Length, scale);
    }

    private static string List(PgType type, IEnumerable<string?> items) => items.ToList() is var all && all.TrueForAll(item => item is null)
        ? $"CAST([{string.Join(", ", all.Select(_ => "NULL"))}] AS {type.DuckDb})"
        : $"[{string.Join(", ", all.Select(item => item ?? "NULL"))}]";

    /// <summary>The elements of an array in the text format.</summary>
    public static List<string?> Elements(string text)
    {
        if (ArrayText().Match(text) is not { Success: true } array)
            throw new PgException(SqlState.InvalidText, "An array must look like {a,\"b c\",NULL}, with one dimension.");
        return [.. array.Groups["item"].Captures.Select(item => item.Value.Trim() switch
        {
            ['"', .. var inner, '"'] => Escape().Replace(inner, "$1"),
            var bare => bare.Equals("NULL", StringComparison.OrdinalIgnoreCase) ? null : bare,
        })];
    }

    private static string Cast(string text, string type) => $"CAST({SqlText.Literal(text)} AS {type})";

    private static PgException Invalid(PgType type, string reason) => new(SqlState.InvalidText, $"Invalid {type.SqlName}. {reason}.");

    private static PgException OutOfRange() =>
        new(SqlState.OutOfRange, $"A numeric must be a finite number of at most {MaxPrecision} digits. Send it as a double.");

    [GeneratedRegex(@"\A\\x(?:[0-9a-fA-F]{2})*\z")]
    private static partial Regex Hex();

    [GeneratedRegex(@"\A((?>[0-9-]+))(.*) BC\z")]
    private static partial Regex BeforeChrist();

    [GeneratedRegex(@"(?<=:[0-9]{2}:[0-9]{2}(?:\.[0-9]{0,9})?)[+-][0-9]{2}(?::?[0-9]{2}){0,2}(?=(?: BC)?\z)")]
    private static partial Regex Offset();

    [GeneratedRegex(@"\A([+-]?)(?=\.?[0-9])([0-9]{0,200})(?:\.([0-9]{0,200}))?(?:[eE]([+-]?[0-9]{1,3}))?\z")]
    private static partial Regex Number();

    [GeneratedRegex("""\A\{(?:(?<item>(?>\s*"(?>[^"\\]+|\\.)*"\s*|[^{},"\\]+))(?:,(?!\})|(?=\})))*\}\z""", RegexOptions.Singleline)]
    private static partial Regex ArrayText();

    [GeneratedRegex(@"\\(.)", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
