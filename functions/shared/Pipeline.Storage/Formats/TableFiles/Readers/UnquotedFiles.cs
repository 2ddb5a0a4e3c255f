namespace Pipeline.Storage;

/// <summary>The quotes of a row cannot be read as enclosing its values.</summary>
internal sealed class QuotingException(string message) : FormatException(message);

/// <summary>Recognises files whose writer never quotes, although some values begin with a quote, as in most tab-separated dumps.</summary>
internal static class UnquotedFiles
{
    /// <summary>Reports that a file is read as one of these.</summary>
    public static void Report(ReadReport report) => report.Add(new ReadChoice("quoting", "off", LayoutBasis.Guess),
        "Quotes are read as a part of the values, also at the start of a value, as the file does not use quoting.");

    /// <summary>Whether each line has the table's number of values without quoting, and nothing shows a writer that quotes.</summary>
    /// <param name="text">The whole file.</param>
    /// <param name="dialect">The dialect under which its quotes are wrong.</param>
    /// <param name="ct">Stops the work.</param>
    public static bool Matches(TextReader text, TextDialect dialect, CancellationToken ct)
    {
        using var lines = new TextRecords(text, dialect.Separator, hasQuotes: false);
        var leadingQuotes = new long[dialect.Names.Count];
        var (rows, endsInOpenQuote) = (0L, false);
        for (var line = 1L; lines.MoveNext(); line++)
        {
            ct.ThrowIfCancellationRequested();
            if (line == dialect.HeaderLine && lines.Record.Contains('"')) return false;
            if (line < dialect.FirstLine || lines.Record.IsEmpty) continue;
            if (lines.Count != leadingQuotes.Length) return false;
            for (var column = 0; column < lines.Count; column++)
            {
                var value = lines[column].Trim(' ');
                if (HasEscapedQuotes(value)) return false;
                if (value is ['"', ..]) leadingQuotes[column]++;
            }

            rows++;
            endsInOpenQuote = lines[lines.Count - 1].Trim(' ') is ['"', .. var rest] && !rest.Contains('"');
        }

        // An open quote at the end suggests a truncated file, and many quotes in a column suggest a writer that quotes all strings.
        return !endsInOpenQuote && leadingQuotes.Max() * 2 < rows;
    }

    private static bool HasEscapedQuotes(ReadOnlySpan<char> value) =>
        value is ['"', .. var inner, '"'] && inner.Contains('"') && inner.Count('"') == 2 * inner.Count("\"\"");
}
