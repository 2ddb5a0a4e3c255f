using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>Reads constants as PostgreSQL's input functions do. DuckDB's accept more, and read some of it differently.</summary>
internal static partial class LiteralReader
{
    public const string TruePattern = "t|tr|tru|true|y|ye|yes|on|1";
    public const string FalsePattern = "f|fa|fal|fals|false|n|no|of|off|0";

    /// <summary>A constant of a type. A numeric keeps all its digits.</summary>
    public static Value Read(string text, SqlType type, Zone zone) => type.Kind switch
    {
        Kind.Int2 or Kind.Int4 or Kind.Int8 => Integer(text, type),
        Kind.Numeric or Kind.Approximate => Numeric(text),
        Kind.Float4 or Kind.Float8 => Float(text.Trim(), type),
        Kind.Bool => Boolean(text.Trim().ToLowerInvariant()),
        Kind.Date or Kind.Timestamp or Kind.TimestampTz or Kind.Time => TimeLiterals.Read(text.Trim(), type, zone),
        Kind.Interval => IntervalLiteral.Parse(text).ToValue(),
        Kind.Bytea => Bytes(text),
        Kind.Json or Kind.Jsonb => Json(text, type),
        _ => Value.Literal(text, type),
    };

    /// <summary>A number without quotes.</summary>
    public static Value Number(string text)
    {
        if (!long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)) return Numeric(text);
        return Integer(text, number is >= int.MinValue and <= int.MaxValue ? SqlType.Int4 : SqlType.Int8);
    }

    /// <summary>The elements of an array such as <c>{a,"b c",NULL}</c>.</summary>
    public static List<string?> Elements(string text, SqlType type)
    {
        if (NestedArray().IsMatch(text)) throw ArrayFunctions.Multidimensional();
        if (FlatArray().Match(text) is not { Success: true } array) throw Errors.InvalidLiteral(type, text, "{1,2}");
        return [.. array.Groups["element"].Captures.Select(element => element.Value switch
        {
            ['"', .. var quoted, '"'] => Escaped().Replace(quoted, "$1"),
            var bare => SqlNames.Same(bare.Trim(), "null") ? null : bare.Trim(),
        })];
    }

    private static Value Integer(string text, SqlType type)
    {
        if (!long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number))
            throw Errors.InvalidLiteral(type, text, "42");
        var digits = SqlText.Number(number);
        var ownType = number is > int.MinValue and <= int.MaxValue ? SqlType.Int4 : SqlType.Int8;
        var needsCast = ownType.DuckDb != type.DuckDb || number == long.MinValue;
        return (needsCast ? Value.Cast(digits, type) : new Value(digits, type)) with { Constant = digits };
    }

    private static Value Numeric(string text)
    {
        if (NotFinite().IsMatch(text.Trim())) throw Errors.Unsupported("NaN or infinity as a numeric", "Use double precision.");
        if (DecimalNumber().Match(text.Trim()) is not { Success: true, Groups: [_, var sign, var whole, var fraction, var exponent] })
            throw Errors.InvalidLiteral(SqlType.AnyNumeric, text, "12.5");
        var scale = fraction.Length - (exponent.Success ? int.Parse(exponent.ValueSpan, CultureInfo.InvariantCulture) : 0);
        var digits = (whole.Value + fraction.Value + new string('0', Math.Max(0, -scale))).TrimStart('0');
        var minus = sign.Value == "-" && digits.Length > 0 ? "-" : "";
        scale = Math.Max(0, scale);
        digits = digits.PadLeft(scale + 1, '0');
        if (digits.Length > SqlType.MaxPrecision)
        {
            const int DoubleDigits = 17;
            return digits.Trim('0').Length <= DoubleDigits ? Float(text.Trim(), SqlType.Approximate)
                : throw Errors.Unsupported($"A numeric of more than {SqlType.MaxPrecision} digits", "Round it.");
        }

        var type = SqlType.Decimal(digits.Length, scale);
        if (scale == 0) return Value.Literal(minus + digits, type);
        var plain = $"{minus}{digits[..^scale]}.{digits[^scale..]}";
        return new Value(plain, type) { Constant = plain };
    }

    private static Value Float(string text, SqlType type)
    {
        if (NotFinite().IsMatch(text)) return Value.Literal(text.TrimStart('+'), type);
        if (DecimalNumber().Match(text) is not { Success: true, Groups: [_, _, var whole, var fraction, _] })
            throw Errors.InvalidLiteral(type, text, "12.5");
        var number = type.Kind == Kind.Float4 ? float.Parse(text, CultureInfo.InvariantCulture)
            : double.Parse(text, CultureInfo.InvariantCulture);
        if (double.IsInfinity(number) || (number == 0 && (whole.Value + fraction.Value).Any(digit => digit != '0')))
            throw Errors.Invalid($"'{Errors.Shorten(text)}' is out of range for type {type.Name}.", ErrorCodes.OutOfRange);
        return Value.Literal(text, type);
    }

    private static Value Boolean(string text)
    {
        if (TruePattern.Split('|').Contains(text)) return Value.Bool("true") with { Constant = "true" };
        if (FalsePattern.Split('|').Contains(text)) return Value.Bool("false") with { Constant = "false" };
        throw Errors.InvalidLiteral(SqlType.Bool, text, "true");
    }

    private static Value Bytes(string text)
    {
        if (HexBytes().IsMatch(text))
            return new Value($"from_hex('{string.Concat(text[2..].Where(char.IsAsciiHexDigit))}')", SqlType.Bytea);
        var hex = BytePiece().Replace(text, piece => piece.Value switch
        {
            @"\" => throw Errors.InvalidLiteral(SqlType.Bytea, text, @"\x00ff"),
            @"\\" => "5C",
            ['\\', .. var octal] => Convert.ToHexString([Convert.ToByte(octal, 8)]),
            var plain => Convert.ToHexString(Encoding.UTF8.GetBytes(plain)),
        });
        return new Value($"from_hex('{hex}')", SqlType.Bytea);
    }

    private static Value Json(string text, SqlType type)
    {
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = SqlParser.MaxDepth });
            while (reader.Read())
            {
                // That fails for half a surrogate pair.
                if (reader.ValueIsEscaped) reader.GetString();
            }

            return Value.Literal(text, type);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Errors.InvalidLiteral(type, text, """{"a": 1}""");
        }
    }

    [GeneratedRegex(@"^([+-]?)(?=\.?[0-9])((?>[0-9]*))\.?((?>[0-9]*))(?:[eE]([+-]?[0-9]{1,4}))?\z")]
    private static partial Regex DecimalNumber();

    [GeneratedRegex("^(nan|[+-]?inf(inity)?)$", RegexOptions.IgnoreCase)]
    private static partial Regex NotFinite();

    [GeneratedRegex(@"^\s*(\{\s*\{|\[-?[0-9]+:)")]
    private static partial Regex NestedArray();

    [GeneratedRegex(
        """^\s*\{(?>\s*)(?>(?<element>"(?>(?:[^"\\]+|\\.)*)"|(?>[^,{}"\\]+))\s*(?:,(?>\s*)(?!\})|(?=\})))*\}\s*\z""",
            RegexOptions.Singleline)]
    private static partial Regex FlatArray();

    [GeneratedRegex(@"\\(.)", RegexOptions.Singleline)]
    private static partial Regex Escaped();

    [GeneratedRegex(@"^\\x(?>(?:\s*[0-9a-fA-F]{2})*)\s*\z")]
    private static partial Regex HexBytes();

    [GeneratedRegex(@"\\\\|\\[0-3][0-7]{2}|\\|[^\\]+")]
    private static partial Regex BytePiece();
}
