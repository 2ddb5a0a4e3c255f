using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds values in texts, where they count as whole words only.</summary>
internal static partial class SubjectText
{
    // A shorter word, or a shorter number, also means other things.
    private const int Distinctive = 6;
    private const int DistinctiveNumber = 9;

    /// <summary>Whether a value means somebody wherever it stands, and not only beside the name of its column.</summary>
    public static bool IsDistinctive(string value) => value.Length >= (value.All(char.IsAsciiDigit) ? DistinctiveNumber : Distinctive);

    /// <summary>Whether a value is an email address, which identifies the same person in any letter case.</summary>
    public static bool IsEmail(string value) => value.Split('@') is [{ Length: > 0 }, { Length: > 0 }] && !value.Any(char.IsWhiteSpace);

    /// <summary>A value as it is, and as folder names, URLs, SQL and JSON encode it. A table's log encodes some of them twice.</summary>
    public static IEnumerable<string> Spellings(string value)
    {
        var folder = HivePartition.Format("", value)[1..];
        var escaped = PartitionFolders.Escaped(value);
        var sql = value.Replace("'", "''", StringComparison.Ordinal);
        var json = JavaScriptEncoder.Default.Encode(sql);
        return new[]
        {
            value, folder, Uri.EscapeDataString(value), Uri.EscapeDataString(folder), sql, PackedValues.Escape(value), json,
            json.Replace(@"\", @"\\", StringComparison.Ordinal), escaped, Uri.EscapeDataString(escaped),
        }.Distinct();
    }

    /// <summary>Whether a text names somebody: a value that means nobody else, or any value in a text that names its column, too.</summary>
    public static bool Names(string text, DataSubject subject) => subject.Keys.Any(key =>
        Spellings(key.Value).Any(value => Find(text, value, 0, ComparisonOf(key.Value)) >= 0)
        && (IsDistinctive(key.Value) || Find(text, key.Column, 0, StringComparison.OrdinalIgnoreCase) >= 0));

    /// <summary>Puts another text in the place of a value.</summary>
    public static string Replace(string text, string value, string other)
    {
        var comparison = ComparisonOf(value);
        for (var at = Find(text, value, 0, comparison); at >= 0; at = Find(text, value, at + other.Length, comparison))
            text = string.Concat(text.AsSpan(0, at), other, text.AsSpan(at + value.Length));
        return text;
    }

    private static StringComparison ComparisonOf(string value) =>
        IsDistinctive(value) || IsEmail(value) ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;

    private static int Find(string text, string word, int from, StringComparison comparison)
    {
        if (word.Length == 0) return -1;
        bool? isPacked = null;
        for (var at = from; at <= text.Length && (at = text.IndexOf(word, at, comparison)) >= 0; at++)
        {
            if (IsInWord(text, at + word.Length, word[^1])) continue;
            if (!IsInWord(text, at - 1, word[0]) || AfterEscape().IsMatch(text, at)) return at;
            if (AfterPackedPrefix().IsMatch(text, at) && (isPacked ??= PackedValues.AreIn(text))) return at;
        }

        return -1;
    }

    [GeneratedRegex(@"\G(?<=\\u00[0-7][0-9A-Fa-f]|\\[nrt])")]
    private static partial Regex AfterEscape();

    // The number of a value's shape, or an escaped quote: see PackedColumn and PackedValues.
    [GeneratedRegex(@"\G(?<=['|][0-9][0-9a-f]|\^[0-3])")]
    private static partial Regex AfterPackedPrefix();

    private static bool IsInWord(string text, int at, char neighbour) => at >= 0 && at < text.Length && char.IsLetterOrDigit(text[at]) && char.IsLetterOrDigit(neighbour);
}
