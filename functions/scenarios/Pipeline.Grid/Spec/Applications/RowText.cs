using System.Globalization;
using System.Text;

namespace Pipeline.Grid.Applications;

/// <summary>Rows as people's own applications read and write them: a line a row, values between tabs, written as by PostgreSQL's <c>COPY</c>: <c>\N</c>
/// for none, and <c>\t</c>, <c>\n</c>, <c>\r</c> and <c>\\</c> within texts. A result has a line with the columns' names before them, so that it is never
/// empty.</summary>
internal static class RowText
{
    private const string Nothing = "\\N";
    private const int MaxRows = 1_000_000;

    private static readonly UTF8Encoding s_strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The first line of results.</summary>
    public static byte[] Header(IReadOnlyList<ResultField> fields) => Line(fields.Select(field => field.Name));

    /// <summary>A row.</summary>
    public static byte[] Line(IEnumerable<object?> values) => s_strict.GetBytes(string.Join('\t', values.Select(Text)) + "\n");

    /// <summary>Reads a result: the first line, and the rows.</summary>
    /// <param name="fields">The columns.</param>
    /// <param name="result">The result.</param>
    /// <param name="isPlain">Whether there is one column, whose texts are lines as they are.</param>
    /// <exception cref="InvalidDataException">It is something else; the message says where.</exception>
    public static ResultTable Read(IReadOnlyList<ResultField> fields, ReadOnlySpan<byte> result, bool isPlain = false)
    {
        var header = Header(fields);
        if (!result.StartsWith(header))
            throw new InvalidDataException("The result does not start with its column names.");
        var rows = new List<object?[]>();
        for (var rest = result[header.Length..]; !rest.IsEmpty;)
        {
            var end = rest.IndexOf((byte)'\n');
            var line = end < 0 ? rest : rest[..end];
            rest = end < 0 ? [] : rest[(end + 1)..];
            if (rows.Count == MaxRows)
                throw new InvalidDataException($"The output has more than {MaxRows:N0} lines.");
            var text = Text(line, rows.Count + 1);
            rows.Add(isPlain ? [text] : Row(fields, text, rows.Count + 1));
        }
        return new ResultTable(fields, rows);
    }

    private static string Text(object? value) => value switch
    {
        null => Nothing,
        string text => text.AsSpan().ContainsAny("\\\t\n\r") ? text.Replace("\\", "\\\\").Replace("\t", "\\t").Replace("\n", "\\n").Replace("\r", "\\r") : text,
        bool flag => flag ? "true" : "false",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    private static string Text(ReadOnlySpan<byte> line, int number)
    {
        try
        {
            return s_strict.GetString(line.TrimEnd((byte)'\r'));
        }
        catch (DecoderFallbackException e)
        {
            throw new InvalidDataException($"Line {number} of the output is not UTF-8.", e);
        }
    }

    private static object?[] Row(IReadOnlyList<ResultField> fields, string line, int number)
    {
        var texts = line.Split('\t', fields.Count + 1);
        if (texts.Length != fields.Count)
            throw new InvalidDataException($"Line {number} of the output has {(texts.Length > fields.Count ? "more" : texts.Length)} "
                + $"tab-separated values; there are {fields.Count} columns.");
        var row = new object?[fields.Count];
        for (var i = 0; i < row.Length; i++)
        {
            if (texts[i] == Nothing)
                continue;
            row[i] = Value(fields[i].Type, texts[i])
                ?? throw new InvalidDataException($"Line {number} of the output: "
                    + $"'{(texts[i].Length <= 40 ? texts[i] : texts[i][..40] + "…")}' is not a valid value for column '{fields[i].Name}'.");
        }
        return row;
    }

    private static object? Value(Type type, string text)
    {
        if (type == typeof(string))
            return Unescape(text);
        if (type == typeof(long))
            return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) ? whole : null;
        if (type == typeof(double))
            return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;
        return text switch { "true" or "t" or "1" => true, "false" or "f" or "0" => false, _ => null };
    }

    private static string Unescape(string text)
    {
        if (!text.Contains('\\', StringComparison.Ordinal))
            return text;
        var value = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\' || i + 1 == text.Length)
                value.Append(text[i]);
            else
                value.Append(text[++i] switch { 't' => '\t', 'n' => '\n', 'r' => '\r', var other => other });
        }
        return value.ToString();
    }
}
