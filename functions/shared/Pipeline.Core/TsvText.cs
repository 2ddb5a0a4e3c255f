namespace Pipeline;

/// <summary>Writes tab-separated text as BED, SAM and Unix tools have it: tabs, LF, and no quotes. A null is an empty field.</summary>
internal static class TsvText
{
    /// <summary>The index of a field that the format cannot hold; -1 if there is none. A record of one field may have tabs, so that
    /// lines can be written as they are.</summary>
    public static int FindUnwritable(IReadOnlyList<string?> fields)
    {
        var separators = fields.Count == 1 ? "\r\n" : "\t\r\n";
        for (var i = 0; i < fields.Count; i++)
        {
            if (fields[i].AsSpan().ContainsAny(separators))
                return i;
        }
        return -1;
    }

    /// <summary>Says why a value of a column cannot be written.</summary>
    public static string Unwritable(string column) =>
        $"The column '{column.ReplaceLineEndings(" ")}' has a tab or a line break, which tab-separated text cannot hold. "
        + @"If its values are whole lines, select it alone. Otherwise use CSV, or regexp_replace(x, '[\t\r\n]', ' ', 'g').";

    /// <summary>Writes one record, in which <see cref="FindUnwritable"/> has found nothing.</summary>
    public static void WriteRecord(TextWriter writer, IReadOnlyList<string?> fields)
    {
        for (var i = 0; i < fields.Count; i++)
        {
            if (i > 0)
                writer.Write('\t');
            writer.Write(fields[i]);
        }
        writer.Write('\n');
    }
}
