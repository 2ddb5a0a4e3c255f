using System.Diagnostics.CodeAnalysis;

namespace Pipeline;

/// <summary>Prevents CSV injection: a string that a spreadsheet would evaluate as a formula gets a leading apostrophe.</summary>
internal static class CsvFormulas
{
    /// <summary>Escapes a column name or a string value.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Escape(string? text) => IsFormula(text) ? $"'{text}" : text;

    /// <summary>Reverses <see cref="Escape"/>.</summary>
    public static ReadOnlySpan<char> Unescape(ReadOnlySpan<char> text) =>
        text is ['\'', var first, ..] && IsTrigger(first) ? text[1..] : text;

    /// <summary>Whether the values of a SQL type are arbitrary strings. Others, such as negative numbers, are not escaped.</summary>
    public static bool AppliesTo(string type) =>
        type is "VARCHAR" or "JSON" || (type.StartsWith("ENUM", StringComparison.Ordinal) && !type.EndsWith(']'));

    private static bool IsFormula(string? text) => text is [var first, _, ..] && IsTrigger(first);

    private static bool IsTrigger(char first) => first is '=' or '+' or '-' or '@' or '\t' or '\r';
}
