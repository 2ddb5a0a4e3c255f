using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>How a text file escapes a quote inside a quoted value.</summary>
internal enum QuoteEscape
{
    /// <summary>By doubling it, as in RFC 4180.</summary>
    Doubled,

    /// <summary>With a backslash, as Spark and MySQL do.</summary>
    Backslash,

    /// <summary>A quoted value contains <c>\"</c>, but the file follows neither convention. It is read as <see cref="Doubled"/>.</summary>
    Inconsistent,
}

/// <summary>Detects and reads CSV in which a backslash escapes quotes.</summary>
internal static partial class BackslashEscapes
{
    private enum State
    {
        FieldStart,
        Unquoted,
        Quoted,
        Escaped,
        Closed,
    }

    /// <summary>Finds the convention that the whole file follows. RFC 4180 wins if it fits: <c>"C:\dir\"</c> is a path.</summary>
    /// <exception cref="FormatException">The file may be of Spark's, and the conventions give it different values.</exception>
    public static QuoteEscape Detect(
        string file, Encoding encoding, ReadContext context, ReadOnlySpan<char> separators, CancellationToken ct)
    {
        if (context.Options.HasQuotes == false) return QuoteEscape.Doubled;
        if (context.Options.HasEscapes is { } hasEscapes) return hasEscapes ? QuoteEscape.Backslash : QuoteEscape.Doubled;
        if (Contains(file, encoding, "\\\"", ct) && !Validate(file, encoding, separators, backslash: false, ct).IsValid)
        {
            return Validate(file, encoding, separators, backslash: true, ct) switch
            {
                { HasEscapedQuote: false } => QuoteEscape.Doubled,
                { IsValid: true } => QuoteEscape.Backslash,
                _ => QuoteEscape.Inconsistent,
            };
        }

        if (AreLikely(context) && Contains(file, encoding, @"\\", ct)
            && Validate(file, encoding, separators, backslash: true, ct) is { IsValid: true, HasEscapedBackslash: true })
        {
            throw new FormatException(@"A quoted value has \\, which Spark writes for one backslash and other writers for two. "
                + "If Spark has written the file with its default escape, use --quoting backslash. Otherwise use --quoting doubled.");
        }

        return QuoteEscape.Doubled;
    }

    /// <summary>Whether a file is named as Spark names its parts, of which only some may have a quote that shows the convention.</summary>
    public static bool AreLikely(ReadContext context) => context.Options.HasEscapes is null && PartName().IsMatch(context.Name);

    /// <summary>Reports a convention other than RFC 4180.</summary>
    public static void Report(QuoteEscape escape, ReadReport report)
    {
        if (escape == QuoteEscape.Backslash)
            report.Add("""The file uses backslash escapes: in quoted values, \" is read as " and \\ as \.""");
        if (escape == QuoteEscape.Inconsistent)
        {
            report.Add("""Quoted values contain \", but the file's quoting is inconsistent, so backslashes are kept. """
                + "Check these values, or save the file with quotes escaped by doubling.");
        }
    }

    /// <summary>Translates to RFC 4180 while reading. The result owns <paramref name="text"/>.</summary>
    public static TextReader Translate(TextReader text) => new Translator(text);

    private static bool Contains(string file, Encoding encoding, string pair, CancellationToken ct)
    {
        using var text = TextEncodings.Read(file, encoding);
        // The first character is the last one of the previous block.
        var buffer = new char[1 << 15];
        for (int read; (read = text.Read(buffer.AsSpan(1))) > 0; buffer[0] = buffer[read])
        {
            ct.ThrowIfCancellationRequested();
            if (buffer.AsSpan(0, read + 1).IndexOf(pair) >= 0) return true;
        }

        return false;
    }

    // Valid means that every quote opens a field, closes one or is escaped.
    private static (bool IsValid, bool HasEscapedQuote, bool HasEscapedBackslash) Validate(
        string file, Encoding encoding, ReadOnlySpan<char> separators, bool backslash, CancellationToken ct)
    {
        using var text = TextEncodings.Read(file, encoding);
        var (buffer, state, isValid) = (new char[1 << 15], State.FieldStart, true);
        var (hasEscapedQuote, hasEscapedBackslash) = (false, false);
        for (int read; (read = text.Read(buffer)) > 0;)
        {
            ct.ThrowIfCancellationRequested();
            foreach (var next in buffer.AsSpan(0, read))
            {
                hasEscapedQuote |= state == State.Escaped && next == '"';
                hasEscapedBackslash |= state == State.Escaped && next == '\\';
                (state, var isAllowed) = (state, next) switch
                {
                    (State.Quoted, '"') => (State.Closed, true),
                    (State.Quoted, '\\') when backslash => (State.Escaped, true),
                    (State.Quoted or State.Escaped, _) or (State.FieldStart, '"') => (State.Quoted, true),
                    (State.Closed, '"') => (State.Quoted, !backslash),
                    _ when next is '\r' or '\n' || separators.Contains(next) => (State.FieldStart, true),
                    (_, ' ') => (state, true),
                    _ => (State.Unquoted, state != State.Closed && next != '"'),
                };
                isValid &= isAllowed;
            }
        }

        return (isValid && state is not (State.Quoted or State.Escaped), hasEscapedQuote, hasEscapedBackslash);
    }

    [GeneratedRegex("(?:^|/)part-[0-9]{5}[^/]*$")]
    private static partial Regex PartName();

    // Other sequences, such as \n, stay as they are: writers disagree on what they mean.
    private sealed class Translator(TextReader text) : TextReader
    {
        private bool _isQuoted;
        private bool _hasPendingQuote;

        public override int Read()
        {
            if (_hasPendingQuote)
            {
                _hasPendingQuote = false;
                return '"';
            }

            var next = text.Read();
            if (_isQuoted && next == '\\' && text.Peek() is '"' or '\\')
            {
                next = text.Read();
                _hasPendingQuote = next == '"';
            }
            else if (next == '"')
            {
                _isQuoted = !_isQuoted;
            }

            return next;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing) text.Dispose();
            base.Dispose(disposing);
        }
    }
}
