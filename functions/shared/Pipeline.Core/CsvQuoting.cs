namespace Pipeline;

/// <summary>
/// Follows delimited text character by character, and knows whether a quoted value is open. A quote opens a value only at the value's
/// start. In any other unquoted position a quote is a character, as in <c>7" frame</c>.
/// </summary>
/// <param name="separators">The characters that separate values.</param>
internal struct CsvQuoting(string separators)
{
    /// <summary>The separators that are detected.</summary>
    public const string CommonSeparators = ",;\t|";

    private bool _isInUnquotedValue;

    /// <summary>Whether a separator or a line break would be a part of a value.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The most frequent of the <see cref="CommonSeparators"/> in a line, outside of quoted values.</summary>
    public static char DetectSeparator(string line)
    {
        var quoting = new CsvQuoting(CommonSeparators);
        var unquoted = line.Where(next =>
        {
            quoting.Advance(next);
            return !quoting.IsOpen;
        }).ToList();
        return CommonSeparators.MaxBy(separator => unquoted.Count(next => next == separator));
    }

    /// <summary>The values of a record, without their enclosing quotes.</summary>
    public static List<string> Split(string record, char separator)
    {
        var (values, start, quoting) = (new List<string>(), 0, new CsvQuoting($"{separator}"));
        for (var at = 0; at < record.Length; at++)
        {
            quoting.Advance(record[at]);
            if (quoting.IsOpen || record[at] != separator) continue;
            values.Add(Unquote(record[start..at]));
            start = at + 1;
        }

        return [.. values, Unquote(record[start..])];
    }

    /// <summary>Takes the next character.</summary>
    public void Advance(char next)
    {
        // A doubled quote closes the value and opens the value again.
        if (next == '"') IsOpen = !IsOpen && !_isInUnquotedValue;
        else if (!IsOpen) _isInUnquotedValue = next is not ('\r' or '\n') && !separators.Contains(next, StringComparison.Ordinal);
    }

    private static string Unquote(string field) =>
        field is ['"', .. var inner, '"'] ? inner.Replace("\"\"", "\"", StringComparison.Ordinal) : field;
}
