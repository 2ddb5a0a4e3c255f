using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Sql.Postgres;

/// <summary>Cuts a statement into tokens by PostgreSQL's lexical rules.</summary>
internal sealed partial class Lexer(string sql)
{
    private const string OperatorCharacters = "+-*/<>=~!@#%^&|?";
    private const int MaxOperatorLength = 63;

    private static readonly SearchValues<char> s_nonStandard = SearchValues.Create("~!@#%^&|?");
    private static readonly UTF8Encoding s_utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private int _at;

    public List<Token> ReadAll()
    {
        var tokens = new List<Token>();
        for (SkipBlanks(); _at < sql.Length; SkipBlanks())
        {
            var start = _at;
            var (kind, text) = Read();
            tokens.Add(new Token(kind, text, start, _at));
        }

        while (tokens is [.., { Symbol: ";" }]) tokens.RemoveAt(tokens.Count - 1);
        return tokens;
    }

    private (TokenKind Kind, string Text) Read() => sql.AsSpan(_at) switch
    {
        ['\'', ..] => (TokenKind.String, ReadString(PlainString(), text => text.Replace("''", "'", StringComparison.Ordinal))),
        ['e' or 'E', '\'', ..] => (TokenKind.String, ReadString(EscapeString(), Unescape)),
        ['b' or 'B' or 'x' or 'X', '\'', ..] => throw Errors.Unsupported("A bit string", "Use an integer or bytea."),
        ['u' or 'U', '&', '\'' or '"', ..] => throw Errors.Unsupported("U& before a string or name", @"Write E'\uXXXX'."),
        ['"', ..] => (TokenKind.QuotedName, Take(QuotedName())[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal)),
        ['`', ..] => throw SqlParser.Backticks(SqlFragment.PositionAt(sql, _at)),
        ['$', ..] => ReadDollar(),
        [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..] => (TokenKind.Number, ReadNumber()),
        [':', ':' or '=', ..] => (TokenKind.Punctuation, Take(2)),
        [var first, ..] when StartsWord(first) => (TokenKind.Word, ReadWord()),
        [var first, ..] when OperatorCharacters.Contains(first) => (TokenKind.Operator, ReadOperator()),
        _ => (TokenKind.Punctuation, Take(1)),
    };

    private static bool StartsWord(char c) => char.IsAsciiLetter(c) || c is '_' or > '\x7f';

    // PostgreSQL folds only ASCII letters.
    private string ReadWord() => string.Concat(Take(Word()).Select(c => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c));

    private string ReadNumber()
    {
        var number = Take(Number());
        if (_at < sql.Length && StartsWord(sql[_at])) throw Error("a letter follows a number");
        return number.Replace("_", "", StringComparison.Ordinal);
    }

    // Strings with only a line break between them are one string.
    private string ReadString(Regex form, Func<string, string> decode)
    {
        if (sql[_at] != '\'') _at++;
        var text = new StringBuilder(decode(Take(form)[1..^1]));
        while (Continuation().Match(sql, _at) is { Success: true } gap)
        {
            _at += gap.Length;
            text.Append(decode(Take(form)[1..^1]));
        }

        return text.ToString();
    }

    private string Unescape(string text)
    {
        try
        {
            var decoded = Escape().Replace(text, Decode);
            s_utf8.GetByteCount(decoded);
            return decoded;
        }
        catch (ArgumentException)
        {
            throw Error("a string has an escape that is no valid UTF-8");
        }
    }

    private static string Decode(Match escape)
    {
        if (escape.Groups["byte"] is { Success: true } bytes)
            return s_utf8.GetString([.. bytes.Captures.Select(one => ToByte(one.Value))]);
        return escape.Value[1..] switch
        {
            "b" => "\b",
            "f" => "\f",
            "n" => "\n",
            "r" => "\r",
            "t" => "\t",
            ['u', .. var hex] => $"{(char)Convert.ToInt32(hex, 16)}",
            ['U', .. var hex] => char.ConvertFromUtf32(Convert.ToInt32(hex, 16)),
            var other => other,
        };

        static byte ToByte(string digits) => (byte)(digits[0] == 'x' ? Convert.ToInt32(digits[1..], 16) : Convert.ToInt32(digits, 8));
    }

    private (TokenKind Kind, string Text) ReadDollar()
    {
        if (DollarQuote().Match(sql, _at) is not { Success: true } tag) return (TokenKind.Parameter, Take(Word()));
        var start = _at + tag.Length;
        var end = sql.IndexOf(tag.Value, start, StringComparison.Ordinal);
        if (end < 0) throw Error("this quote is never closed");
        _at = end + tag.Length;
        return (TokenKind.String, sql[start..end]);
    }

    // An operator of SQL's own characters cannot end in a sign, so that a<-1 compares with -1.
    private string ReadOperator()
    {
        var rest = sql.AsSpan(_at, Math.Min(MaxOperatorLength, sql.Length - _at));
        var length = 1;
        while (length < rest.Length && OperatorCharacters.Contains(rest[length])
            && rest[length..] is not (['-', '-', ..] or ['/', '*', ..]))
            length++;
        if (!rest[..length].ContainsAny(s_nonStandard)) length = Math.Max(1, rest[..length].TrimEnd("+-").Length);
        return Take(length);
    }

    private void SkipBlanks()
    {
        while (_at < sql.Length)
        {
            var rest = sql.AsSpan(_at);
            if (char.IsWhiteSpace(rest[0]) || rest[0] == '\uFEFF') _at++;
            else if (rest.StartsWith("--")) _at += rest.IndexOfAny('\n', '\r') is >= 0 and var end ? end : rest.Length;
            else if (rest.StartsWith("/*")) SkipComment();
            else return;
        }
    }

    private void SkipComment()
    {
        var depth = 0;
        for (var mark = CommentMark().Match(sql, _at); mark.Success; mark = mark.NextMatch())
        {
            depth += mark.ValueSpan[0] == '/' ? 1 : -1;
            if (depth > 0) continue;
            _at = mark.Index + mark.Length;
            return;
        }

        throw Error("this comment is never closed");
    }

    private string Take(Regex form) =>
        form.Match(sql, _at) is { Success: true } match ? Take(match.Length) : throw Error("this quote is never closed");

    private string Take(int length)
    {
        _at += length;
        return sql.Substring(_at - length, length);
    }

    private SqlException Error(string cause) => new(SqlErrorKind.Syntax, $"Invalid SQL: {cause}.", SqlFragment.PositionAt(sql, _at));

    [GeneratedRegex(@"\G'(?>(?:[^']+|'')*)'")]
    private static partial Regex PlainString();

    [GeneratedRegex(@"\G'(?>(?:[^'\\]+|\\.|'')*)'", RegexOptions.Singleline)]
    private static partial Regex EscapeString();

    [GeneratedRegex(@"\G(?>[ \t]*(?:--[^\r\n]*)?)[\r\n](?>(?:\s+|--[^\r\n]*)*)(?=')")]
    private static partial Regex Continuation();

    [GeneratedRegex(@"''|(?:\\(?<byte>[0-7]{1,3}|x[0-9a-fA-F]{1,2}))+|\\u[0-9a-fA-F]{4}|\\U[0-9a-fA-F]{8}|\\.", RegexOptions.Singleline)]
    private static partial Regex Escape();

    [GeneratedRegex("\\G\"(?>(?:[^\"]+|\"\")*)\"")]
    private static partial Regex QuotedName();

    [GeneratedRegex(@"\G[A-Za-z0-9_$\u0080-\uffff-[\s]]+")]
    private static partial Regex Word();

    [GeneratedRegex(@"\G(?:[0-9]+(?:_[0-9]+)*\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?")]
    private static partial Regex Number();

    [GeneratedRegex(@"\G\$(?:[^\W\d]\w*)?\$")]
    private static partial Regex DollarQuote();

    [GeneratedRegex(@"/\*|\*/")]
    private static partial Regex CommentMark();
}
