using System.Text;

namespace Pipeline.Sql;

/// <summary>What Debezium sends for a large (TOAST) value that an update has not changed. Its form depends on the column's type.</summary>
internal static class UnavailableValue
{
    private const string Text = "__debezium_unavailable_value";
    private const int MaxLength = 400;

    // As a string column holds them, without white space: text, bytes, arrays of text, bytes, integers and UUIDs, and hstore.
    private static readonly string[] s_forms = Forms(Encoding.ASCII.GetBytes(Text));

    /// <summary>The one form that is stored, as SQL.</summary>
    public static string Literal { get; } = SqlText.Literal(Text);

    /// <summary>Whether a string, or the JSON of an array or map, is a placeholder.</summary>
    public static bool Is(string value) =>
        value.Length is >= 28 and <= MaxLength && s_forms.Contains(string.Concat(value.Where(c => !char.IsWhiteSpace(c))));

    /// <summary>The SQL for a string, with <see cref="Literal"/> in place of any placeholder.</summary>
    public static string Normalize(string value) =>
        $"CASE WHEN strlen({value}) NOT BETWEEN {Text.Length} AND {MaxLength} THEN {value} "
        + $"WHEN replace(replace({value}, ' ', ''), chr(10), '') IN ({string.Join(", ", s_forms.Select(SqlText.Literal))}) "
        + $"THEN {Literal} ELSE {value} END";

    private static string[] Forms(byte[] bytes) =>
    [
        Text, Convert.ToBase64String(bytes), Convert.ToHexStringLower(bytes), $"[\"{Text}\"]", $"[\"{Convert.ToBase64String(bytes)}\"]",
        $"[{string.Join(',', bytes)}]", "[\"b68a35a7-17ad-35b3-af2a-ae46edb4545a\"]", $"{{\"{Text}\":\"{Text}\"}}",
    ];
}
