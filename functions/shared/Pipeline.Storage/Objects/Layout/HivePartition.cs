using System.Globalization;
using System.Net;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Reads Hive-style folders, <c>key=value</c>, which are columns of the files below them, as DuckDB reads them.</summary>
internal static class HivePartition
{
    private const string NullFolder = "__HIVE_DEFAULT_PARTITION__";

    private static readonly UTF8Encoding s_strictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>Whether a folder is a partition: one '=' with a key before it.</summary>
    public static bool IsPartition(string folder) => folder.IndexOf('=') is var at and > 0 && at == folder.LastIndexOf('=');

    /// <summary>Splits a partition folder into its key and its value; null is the value of <c>__HIVE_DEFAULT_PARTITION__</c> and of <c>NULL</c>.</summary>
    /// <exception cref="InvalidDataException">The value's escapes are no text.</exception>
    public static (string Key, string? Value) Parse(string folder)
    {
        var at = folder.IndexOf('=');
        var value = folder[(at + 1)..];
        var isNull = value == NullFolder || value.Equals("NULL", StringComparison.OrdinalIgnoreCase);
        return (folder[..at], isNull ? null : Unescape(value));
    }

    /// <summary>Whether the folders of a path name these values and no others.</summary>
    public static bool Are(string path, IEnumerable<(string Key, string? Value)> values)
    {
        try
        {
            return path.Split('/', '\\')[..^1].Where(IsPartition).Select(Parse).SequenceEqual(values);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Writes a value as the name of a folder, so that <see cref="Parse"/> gives it back.</summary>
    public static string Format(string key, string? value)
    {
        if (value is null) return $"{key}={NullFolder}";
        var name = new StringBuilder(key).Append('=');
        foreach (var b in Encoding.UTF8.GetBytes(value))
        {
            // All that names of objects refuse anywhere, and '.', which they refuse at the end.
            if (char.IsAsciiLetterOrDigit((char)b) || b is (byte)'-' or (byte)'_') name.Append((char)b);
            else name.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
        }

        return name.ToString();
    }

    /// <summary>
    /// The type of a partition column: BIGINT or DATE where all values are such, otherwise VARCHAR. A month such as <c>2001-01</c>
    /// and a number with leading zeros are texts, as in DuckDB.
    /// </summary>
    /// <remarks>DuckDB also takes spellings that nobody writes for numbers and dates (<c>0x10</c>, <c>inf</c>); here they are texts.</remarks>
    public static string TypeOf(IReadOnlyCollection<string?> values)
    {
        var known = values.Where(v => v is not null).ToList();
        return known.Count == 0 ? "VARCHAR"
            : known.TrueForAll(IsDate!) ? "DATE"
            : known.TrueForAll(IsWholeNumber!) ? "BIGINT"
            : "VARCHAR";
    }

    private static bool IsDate(string value) =>
        value.Length is >= 8 and <= 10 && value[4] == '-' && DateOnly.TryParseExact(value, "yyyy-M-d", CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    private static bool IsWholeNumber(string value) =>
        long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
        && value[0] != '+' && (value[0] != '0' || value.Length == 1);

    private static string Unescape(string value)
    {
        if (!value.Contains('%')) return value;
        // A plus sign is no space here.
        var escaped = s_strictUtf8.GetBytes(value.Replace("+", "%2B", StringComparison.Ordinal));

        try
        {
            var text = s_strictUtf8.GetString(WebUtility.UrlDecodeToBytes(escaped, 0, escaped.Length));
            return text.Contains('\0') ? throw new InvalidDataException("it contains an escaped NUL character") : text;
        }
        catch (DecoderFallbackException)
        {
            throw new InvalidDataException("its escape sequences are not valid UTF-8");
        }
    }
}
