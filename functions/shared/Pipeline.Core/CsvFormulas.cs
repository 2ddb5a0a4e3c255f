using System.Text.RegularExpressions;

namespace Pipeline;

/// <summary>Prevents CSV injection: a string that a spreadsheet would evaluate as a formula gets a leading apostrophe.</summary>
internal static partial class CsvFormulas
{
    /// <summary>Escapes the strings of a record in place. One that looks escaped is escaped too, so that it can be told apart.</summary>
    /// <param name="fields">The record.</param>
    /// <param name="types">The SQL types of its values; null if all are strings, as in a header.</param>
    public static string?[] Escape(string?[] fields, IReadOnlyList<string>? types = null)
    {
        for (var i = 0; i < fields.Length; i++)
        {
            var text = fields[i];
            if ((types is null || AppliesTo(types[i])) && (IsFormula(text) || MayBeEscaped(text))) fields[i] = $"'{text}";
        }

        return fields;
    }

    /// <summary>Whether the first character can be an escape. Other programs also escape numbers and phone numbers.</summary>
    public static bool MayBeEscaped(ReadOnlySpan<char> text) => text is ['\'', ..] && StartsLikeFormula(text.TrimStart('\''));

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

    // Only these have arbitrary strings. Others, such as negative intervals, stay as they are.
    private static bool AppliesTo(string type) =>
        type is "VARCHAR" or "JSON" || (type.StartsWith("ENUM", StringComparison.Ordinal) && !type.EndsWith(']'));

    // A signed number or a phone number can call no function and name no cell.
    private static bool IsFormula(ReadOnlySpan<char> text) => StartsLikeFormula(text) && !NumberOrPhone().IsMatch(text);

    private static bool StartsLikeFormula(ReadOnlySpan<char> text) => text is ['=' or '+' or '-' or '@' or '\t' or '\r', _, ..];

    [GeneratedRegex(@"\A(?:[+-][.,]?[0-9][0-9.,]*(?:[eE][+-]?[0-9]+)?|\+\(?[0-9][0-9 ()./-]*)\z")]
    private static partial Regex NumberOrPhone();
}
