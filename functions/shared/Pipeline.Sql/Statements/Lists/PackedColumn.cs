using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// Expressions that differ only in their literals. <c>'2026-01-01'::DATE</c> becomes the string 2026-01-01 behind the number of its shape,
/// <c>…::DATE</c>. An expression of any other form is a shape of its own.
/// </summary>
internal sealed partial class PackedColumn
{
    private const int MaxShapes = 256;
    private const int MaxDigits = 38;

    private static readonly Shape s_string = new("", "VARCHAR", "");

    private readonly OrderedDictionary<Shape, string> _shapes = [];
    private readonly List<string?> _values = [];

    /// <summary>The strings for <see cref="PackedValues"/>.</summary>
    public IReadOnlyList<string?> Values => _shapes.Count == 1 ? _values.ConvertAll(value => value?[2..]) : _values;

    /// <summary>Whether it has a string without a cast, which may stand for a value of any type.</summary>
    public bool HasUntyped => _shapes.ContainsKey(s_string);

    /// <summary>Whether such a string stands beside values of another type, which a packed one would not take.</summary>
    public bool NeedsCoercion =>
        HasUntyped && _shapes.Keys.Any(shape => shape != s_string && !SqlNames.Same(shape.Before, "CAST(NULL AS VARCHAR)"));

    public int ShapeCount => _shapes.Count;

    /// <summary>Adds an expression; false if the column cannot be packed with it.</summary>
    public bool TryAdd(string expression, bool needsLiteral)
    {
        if (SqlNames.Same(expression, "NULL"))
        {
            _values.Add(null);
            return true;
        }

        var (shape, literal) = Analyze(expression, needsLiteral);
        var isLiteral = shape.Type is not null || TypedNull().IsMatch(expression);
        if ((needsLiteral && !isLiteral) || SqlNames.Same(expression, "DEFAULT")) return false;
        if (!_shapes.TryGetValue(shape, out var number))
        {
            number = _shapes.Count.ToString("x2", CultureInfo.InvariantCulture);
            _shapes.Add(shape, number);
        }

        _values.Add(number + literal);
        return _shapes.Count <= MaxShapes;
    }

    /// <summary>The SQL of the expression that a string stands for, in the common type of all.</summary>
    public string Unpack(string value) => _shapes.Count == 0 ? "NULL" : $"CASE {string.Join(' ', Branches(value))} END";

    /// <summary>Unpacks a string as a struct with a field for each shape, so that each keeps its type.</summary>
    public string UnpackApart(string value) =>
        $"{{{string.Join(", ", Branches(value).Select((branch, i) => $"{InsertedColumn.Field(i)}: CASE {branch} END"))}}}";

    private static (Shape Shape, string Literal) Analyze(string expression, bool needsLiteral)
    {
        var match = CastLiteral().Match(expression);
        if (!match.Success && !needsLiteral) match = InnerLiteral().Match(expression);
        if (match is not { Success: true, Groups: [_, var prefix, var literal] })
            return (new Shape(expression, null, ""), "");
        var isString = literal.ValueSpan[0] == '\'';
        var text = isString ? literal.Value[1..^1].Replace("''", "'", StringComparison.Ordinal) : literal.Value;
        var type = isString ? s_string.Type : TypeOfNumber(text);
        if (type is null) return (new Shape(expression, null, ""), "");
        var after = expression[(literal.Index + literal.Length)..];
        return (new Shape(expression[..prefix.Index], prefix.Length > 0 ? prefix.Value : type, after), text);
    }

    // As DuckDB's parser decides it.
    private static string? TypeOfNumber(string text)
    {
        if (text.AsSpan().ContainsAny('e', 'E')) return "DOUBLE";
        var digits = text.Count(char.IsAsciiDigit);
        if (digits > MaxDigits) return null;
        if (text.IndexOf('.', StringComparison.Ordinal) is >= 0 and var point) return $"DECIMAL({digits},{text.Length - point - 1})";
        if (!long.TryParse(text, CultureInfo.InvariantCulture, out var number)) return "HUGEINT";
        return number is >= -int.MaxValue and <= int.MaxValue ? "INTEGER" : "BIGINT";
    }

    private IEnumerable<string> Branches(string value) => _shapes.Select(shape => _shapes.Count == 1
        ? $"WHEN {value} IS NOT NULL THEN {shape.Key.With(value)}"
        : $"WHEN starts_with({value}, '{shape.Value}') THEN {shape.Key.With($"substr({value}, 3)")}");

    [GeneratedRegex("""
        \A (?>(?:CAST|from_hex|unhex)?\s*\(\s*)*
        ((?:DATE|TIME|TIMESTAMP|TIMESTAMPTZ|INTERVAL|UUID)(?=\s*')|) \s*
        ((?>'(?>[^']+|'')*' | -?(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:e[+-]?[0-9]+)?))
        (?>\s*(?: \) | (?:AS\s|::)\s*\w+(?:\s+(?:PRECISION|WITHOUT|WITH|TIME|ZONE))*(?:\([0-9,\s]+\))?(?:\[\])? ))* \z
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex CastLiteral();

    [GeneratedRegex(@"\ACAST\(NULL AS [\w ]+(?:\([0-9, ]+\))?\)\z", RegexOptions.IgnoreCase)]
    private static partial Regex TypedNull();

    // The first string that is cast, anywhere in an expression without comments, escapes or quoted names.
    [GeneratedRegex(@"\A(?>[\w\s(),.+]|'[^'\\]*')*?\b(?:CAST\((?<1>)(?<2>'(?>[^']+|'')*') AS |(?<1>TIMESTAMP) (?<2>'(?>[^']+|'')*'))")]
    private static partial Regex InnerLiteral();

    // The text around a literal, and the literal's type; without a type, the whole expression.
    private sealed record Shape(string Before, string? Type, string After)
    {
        public string With(string literal) => Type is null ? $"({Before})" : $"{Before}CAST({literal} AS {Type}){After}";
    }
}
