using System.Diagnostics.CodeAnalysis;

namespace Pipeline;

/// <summary>Prevents CSV injection: a string that a spreadsheet would evaluate as a formula gets a leading apostrophe.</summary>
internal static class CsvFormulas
{
    /// <summary>Escapes a column name or a string value. One that looks escaped is escaped too, so that it can be told apart.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Escape(string? text) => IsFormula(text.AsSpan().TrimStart('\'')) ? $"'{text}" : text;

    /// <summary>Whether <see cref="Escape"/> can have put the first character there.</summary>
    public static bool MayBeEscaped(ReadOnlySpan<char> text) => text is ['\'', ..] && IsFormula(text.TrimStart('\''));

    /// <summary>Whether a leading apostrophe has a closing one, as in <c>'-5 is cold' he said</c>.</summary>
    public static bool IsQuotation(ReadOnlySpan<char> text)
    {
        var rest = text.TrimStart('\'');
        var quotes = 0;
        for (var i = 1; i < rest.Length; i++)
        {
            var isInWord = i + 1 < rest.Length && char.IsLetter(rest[i - 1]) && char.IsLetter(rest[i + 1]);
            if (rest[i] == '\'' && !isInWord) quotes++;
        }

        return quotes % 2 == 1 && text.Length - rest.Length == 1;
    }

    /// <summary>Whether the values of a SQL type are arbitrary strings. Others, such as negative numbers, are not escaped.</summary>
    public static bool AppliesTo(string type) =>
        type is "VARCHAR" or "JSON" || (type.StartsWith("ENUM", StringComparison.Ordinal) && !type.EndsWith(']'));

    /// <summary>Whether a spreadsheet would evaluate a string.</summary>
    public static bool IsFormula(ReadOnlySpan<char> text) => text is [var first, _, ..] && IsTrigger(first);

    private static bool IsTrigger(char first) => first is '=' or '+' or '-' or '@' or '\t' or '\r';
}
