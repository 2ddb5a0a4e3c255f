using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Gateway;

/// <summary>Parses COPY's text or CSV format, in pieces that may end anywhere.</summary>
internal sealed partial class TextCopyReader(CopyOptions options, CopyRows rows) : ICopyReader
{
    /// <summary>The letters that stand for the characters from backspace to carriage return after a backslash.</summary>
    public const string EscapeLetters = "btnvfr";

    private readonly Decoder _decoder = options.Encoding.CreateDecoder();
    private readonly bool[] _isNeverNull = options.Lists("FORCE_NOT_NULL", rows.Columns);
    private readonly bool[] _isNullInQuotes = options.Lists("FORCE_NULL", rows.Columns);
    private readonly StringBuilder _field = new();
    private readonly List<(string Text, bool WasQuoted)> _line = [];
    private State _state;
    private int _lineLength;
    private char? _lineBreak;
    private bool _wasQuoted;
    private bool _expectsHeader = options.HasHeader;

    private enum State
    {
        Plain,
        AfterReturn,
        AfterBackslash,
        InQuotes,
        AfterEscapeInQuotes,
        Ended,
    }

    /// <summary>Resolves backslash escapes. Octal and hexadecimal ones are bytes of UTF-8.</summary>
    public static string Unescape(string text) => Escapes().Replace(text, match =>
    {
        if (match.Groups["byte"] is { Success: true, Captures: var numbers })
            return ClientEncoding.Utf8.Decode([.. numbers.Select(number => (byte)ParseByte(number.Value))]);
        var letter = EscapeLetters.IndexOf(match.Value[1], StringComparison.Ordinal);
        return letter < 0 ? match.Value[1..] : $"{(char)('\b' + letter)}";
    });

    public void Read(ReadOnlySpan<byte> data) => Decode(data, isLast: false);

    public void Complete()
    {
        Decode([], isLast: true);
        if (_state == State.InQuotes || (_state == State.AfterEscapeInQuotes && options.Escape != options.Quote))
            throw rows.Malformed("a quote is never closed");
        if (_line.Count > 0 || _field.Length > 0 || _wasQuoted) EndLine();
    }

    private static int ParseByte(string number) => number[0] == 'x' ? Convert.ToInt32(number[1..], 16) : Convert.ToInt32(number, 8);

    private void Decode(ReadOnlySpan<byte> data, bool isLast)
    {
        if (data.Contains((byte)0)) throw options.Encoding.InvalidText();
        try
        {
            var text = new char[_decoder.GetCharCount(data, isLast)];
            _decoder.GetChars(data, text, isLast);
            foreach (var character in text) Take(character);
        }
        catch (DecoderFallbackException)
        {
            throw options.Encoding.InvalidText();
        }
    }

    private void Take(char character)
    {
        if (++_lineLength > CopyRows.MaxRowLength) throw rows.TooLong();
        switch (_state)
        {
            case State.Ended:
                if (!char.IsWhiteSpace(character)) throw rows.Malformed(@"data follows the end marker \.");
                break;
            case State.AfterReturn when character == '\n':
                _state = State.Plain;
                break;
            case State.AfterBackslash:
                _field.Append(character);
                _state = State.Plain;
                break;
            case State.InQuotes:
                if (character == options.Escape) _state = State.AfterEscapeInQuotes;
                else if (character == options.Quote) _state = State.Plain;
                else _field.Append(character);
                break;
            // Where the quote is its own escape, one that no other follows has closed the quotes.
            case State.AfterEscapeInQuotes when character == options.Quote || options.Escape != options.Quote:
                if (character != options.Quote && character != options.Escape) _field.Append(options.Escape);
                _field.Append(character);
                _state = State.InQuotes;
                break;
            default:
                TakePlain(character);
                break;
        }
    }

    private void TakePlain(char character)
    {
        _state = character == '\r' ? State.AfterReturn : State.Plain;
        if (character is '\r' or '\n')
        {
            _lineBreak ??= character;
            if (character != _lineBreak && _field.ToString() != @"\.")
                throw rows.Malformed("its line break differs from the first one. Quote or escape line breaks in values");
            EndLine();
        }
        else if (character == options.Delimiter)
        {
            EndField();
        }
        else if (options.Format == CopyFormat.Csv && character == options.Quote)
        {
            _wasQuoted = true;
            _state = State.InQuotes;
        }
        else
        {
            _field.Append(character);
            if (options.Format == CopyFormat.Text && character == '\\') _state = State.AfterBackslash;
        }
    }

    private void EndField()
    {
        _line.Add((_field.ToString(), _wasQuoted));
        _field.Clear();
        _wasQuoted = false;
    }

    private void EndLine()
    {
        EndField();
        if (_line is [(@"\.", false)]) _state = State.Ended;
        else if (!_expectsHeader) rows.AddText(Values());
        else if (options.MatchesHeader && !Values().SequenceEqual(rows.Columns.Select(column => column.Name)))
            throw rows.Malformed($"the header must name the columns {string.Join(", ", rows.Columns.Select(column => column.Name))}");
        _expectsHeader = false;
        _line.Clear();
        _lineLength = 0;
    }

    private string?[] Values()
    {
        rows.CheckWidth(_line.Count);
        var values = new string?[_line.Count];
        for (var i = 0; i < values.Length; i++)
        {
            var (text, wasQuoted) = _line[i];
            if (text == options.Null && (wasQuoted ? _isNullInQuotes[i] : !_isNeverNull[i])) continue;
            values[i] = options.Format == CopyFormat.Text && text.Contains('\\', StringComparison.Ordinal) ? Unescape(text) : text;
        }

        return values;
    }

    [GeneratedRegex(@"(?:\\(?<byte>[0-7]{1,3}|x[0-9a-fA-F]{1,2}))+|\\.", RegexOptions.Singleline)]
    private static partial Regex Escapes();
}
