using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>The values of a query's parameters: <c>$day</c> in the query, and <c>day</c> here.</summary>
internal static partial class SqlParameters
{
    /// <summary>A value as a constant of SQL. A text that is a date or a time (ISO 8601) is one; <c>$day::text</c> makes a text of it again.</summary>
    /// <param name="json">A text, a number, true, false, null, or a list of these.</param>
    /// <returns>The constant; null for what is none of these.</returns>
    public static string? Constant(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Null => "NULL",
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        JsonValueKind.Number => json.GetRawText(),
        JsonValueKind.String => Constant(json.GetString()!),
        JsonValueKind.Array when json.EnumerateArray().Select(e => e.ValueKind == JsonValueKind.Array ? null : Constant(e)).ToList() is var items && !items.Contains(null) =>
            $"[{string.Join(", ", items)}]",
        _ => null,
    };

    /// <summary>Makes sure that each parameter has a value, and each value a parameter.</summary>
    /// <exception cref="SqlException">It is not so; the message names the one.</exception>
    public static void Check(IReadOnlyList<string> names, IReadOnlyList<string> given)
    {
        if (names.FirstOrDefault(n => !given.Contains(n, StringComparer.OrdinalIgnoreCase)) is { } missing) throw WithoutValue(missing);
        if (given.FirstOrDefault(n => !names.Contains(n, StringComparer.OrdinalIgnoreCase)) is { } unused)
            throw new SqlException(SqlErrorKind.Binding, $"The query has no parameter ${unused}.{NearestName.Hint(unused, names)}");
    }

    /// <summary>Says how to give a parameter its value.</summary>
    public static SqlException WithoutValue(string name) => new(SqlErrorKind.Binding, char.IsAsciiDigit(name[0])
        ? "Parameters must be named: use $day instead of ? or $1."
        : $"The parameter ${name} has no value. "
            + $"Set it with \"parameters\": {{ \"{name}\": … }} in a spec or --set {name}=… on the command line.");

    private static string Constant(string text)
    {
        var literal = SqlText.Literal(text);
        if (!IsoTime().IsMatch(text) || !DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out _)) return literal;
        return text.Length == 10 ? $"DATE {literal}" : char.IsAsciiDigit(text[^1]) && text[^6] is not ('+' or '-') ? $"TIMESTAMP {literal}" : $"TIMESTAMPTZ {literal}";
    }

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?$")]
    private static partial Regex IsoTime();
}
