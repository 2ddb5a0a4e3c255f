using System.Text;

namespace Pipeline.Gateway;

/// <summary>The character set in which a client sends and receives text.</summary>
internal sealed class ClientEncoding
{
    private static readonly Dictionary<string, int> s_codePages = new()
    {
        ["WIN866"] = 866,
        ["WIN874"] = 874,
        ["WIN1250"] = 1250,
        ["WIN1251"] = 1251,
        ["WIN1252"] = 1252,
        ["WIN1253"] = 1253,
        ["WIN1254"] = 1254,
        ["WIN1255"] = 1255,
        ["WIN1256"] = 1256,
        ["WIN1257"] = 1257,
        ["WIN1258"] = 1258,
        ["LATIN1"] = 28591,
        ["LATIN2"] = 28592,
        ["LATIN5"] = 28599,
        ["LATIN9"] = 28605,
        ["KOI8R"] = 20866,
        ["SJIS"] = 932,
        ["GBK"] = 936,
        ["UHC"] = 949,
        ["BIG5"] = 950,
    };

    private readonly Encoding _strict;
    private readonly Encoding _lossy;

    private ClientEncoding(string name, int codePage)
    {
        Name = name;
        _strict = With(EncoderFallback.ExceptionFallback);
        _lossy = With(EncoderFallback.ReplacementFallback);

        Encoding With(EncoderFallback fallback) =>
            CodePagesEncodingProvider.Instance.GetEncoding(codePage, fallback, DecoderFallback.ExceptionFallback)
            ?? Encoding.GetEncoding(codePage, fallback, DecoderFallback.ExceptionFallback);
    }

    public static ClientEncoding Utf8 { get; } = new("UTF8", 65001);

    /// <summary>PostgreSQL's name for it.</summary>
    public string Name { get; }

    /// <exception cref="PgException">It is not supported.</exception>
    public static ClientEncoding Parse(string text)
    {
        var name = string.Concat(text.Where(char.IsAsciiLetterOrDigit)).ToUpperInvariant();
        name = name == "ISO88591" ? "LATIN1" : name.Replace("WINDOWS", "WIN", StringComparison.Ordinal);
        if (name is "UTF8" or "UNICODE" or "SQLASCII") return Utf8;
        return s_codePages.TryGetValue(name, out var codePage) ? new ClientEncoding(name, codePage)
            : throw PgException.Unsupported($"The client encoding '{text}' is not supported. Set client_encoding to UTF8.");
    }

    public Decoder CreateDecoder() => _strict.GetDecoder();

    /// <summary>Decodes text, which must be valid and have no NUL.</summary>
    public string Decode(ReadOnlySpan<byte> text)
    {
        try
        {
            return text.Contains((byte)0) ? throw InvalidText() : _strict.GetString(text);
        }
        catch (DecoderFallbackException)
        {
            throw InvalidText();
        }
    }

    /// <summary>Encodes a value, all of whose characters must exist in the character set.</summary>
    public byte[] Encode(string text)
    {
        try
        {
            return _strict.GetBytes(text);
        }
        catch (EncoderFallbackException)
        {
            throw new PgException(SqlState.Untranslatable, $"A value has a character that {Name} lacks. Set client_encoding to UTF8.");
        }
    }

    /// <summary>Encodes a message, with a question mark for each character that the character set lacks.</summary>
    public byte[] EncodeLossy(string text) => _lossy.GetBytes(text);

    public PgException InvalidText() =>
        new(SqlState.InvalidEncoding, $"Text must be {Name} without NUL characters. Send binary data as bytea.");
}
