using System.Text;
using UtfUnknown;

namespace Pipeline.Storage;

/// <summary>Opens text files, in whatever encoding a program has saved them.</summary>
internal static class TextEncodings
{
    private const int Sample = 1 << 20;

    static TextEncodings() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    /// <summary>The encoding that the options name, or else the detected one, which is reported unless it is Unicode.</summary>
    /// <remarks>It throws a <see cref="DecoderFallbackException"/> for bytes that it cannot decode.</remarks>
    /// <exception cref="FormatException">The options name none, or the file is not text.</exception>
    public static async Task<Encoding> ChooseAsync(string file, ReadContext context, CancellationToken ct)
    {
        var given = context.Options.Encoding;
        if (context.Options.Rules?.HasEncoding == true && await IsEvidentlyUtf8Async(file, ct)) given = null;
        var encoding = given is null ? await FindAsync(file, ct) : Named(given);
        var choice = new ReadChoice("encoding", encoding.WebName, given is null ? LayoutBasis.File : LayoutBasis.Option);
        if (given is null && !choice.Value.StartsWith("utf", StringComparison.Ordinal))
        {
            context.Report.Add(choice with { Basis = LayoutBasis.Guess },
                $"The file is not valid UTF-8 and was read as {choice.Value}. If that is wrong, use --encoding.");
        }

        if (choice.Value != Encoding.UTF8.WebName) context.Report.Add(choice);
        return Encoding.GetEncoding(encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
    }

    /// <summary>The message of a reader's error, for the user.</summary>
    public static string MessageOf(Exception error) => error is not DecoderFallbackException { BytesUnknown: { } bytes } ? error.Message
        : $"It has bytes that are not text in its encoding: 0x{Convert.ToHexString(bytes)}. Name the right one with --encoding, "
            + "or repair the file.";

    /// <summary>Finds out the encoding of a file. That takes all of it: a name with an accent may be in the last row.</summary>
    /// <exception cref="FormatException">It is no text.</exception>
    public static async Task<Encoding> FindAsync(string file, CancellationToken ct)
    {
        await using var content = Open(file);
        var head = new byte[Sample];
        var length = await content.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, ct);
        var start = head.AsMemory(0, length);
        if (start.Span is [0xFF, 0xFE, 0, 0, ..]) return Encoding.UTF32;
        if (start.Span is [0xFF, 0xFE, ..]) return Encoding.Unicode;
        if (start.Span is [0xFE, 0xFF, ..]) return Encoding.BigEndianUnicode;
        if (start.Span.Contains((byte)0)) return WideOf(start.Span) ?? throw new FormatException("It is not a text file.");
        if (await IsUtf8Async(start, content, ct)) return Encoding.UTF8;
        // The first accent may come late; then the beginning says nothing.
        await using var again = Open(file);
        return CharsetDetector.DetectFromStream(again).Detected is { Encoding: { } found } ? Widened(found) : Encoding.GetEncoding(1252);
    }

    /// <summary>Finds an encoding by its name.</summary>
    /// <exception cref="FormatException">There is none of that name.</exception>
    public static Encoding Named(string name)
    {
        try
        {
            return Encoding.GetEncoding(name);
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"Unknown encoding '{name}'. Common encodings are utf-8, utf-16, windows-1252 and shift_jis.", e);
        }
    }

    /// <summary>Opens a file.</summary>
    public static StreamReader Read(string file, Encoding encoding) => new(Open(file), encoding, detectEncodingFromByteOrderMarks: true, bufferSize: 1 << 16);

    private static FileStream Open(string file) => PortableFile.OpenRead(file, 1 << 16, FileOptions.SequentialScan);

    // Text in another encoding hardly ever forms valid sequences of several bytes.
    private static async Task<bool> IsEvidentlyUtf8Async(string file, CancellationToken ct)
    {
        await using var content = Open(file);
        var bytes = new byte[1 << 16];
        for (int read; (read = await content.ReadAsync(bytes, ct)) > 0;)
        {
            if (!Ascii.IsValid(bytes.AsSpan(0, read))) return await IsUtf8Async(bytes.AsMemory(0, read), content, ct);
        }

        return false;
    }

    private static async Task<bool> IsUtf8Async(ReadOnlyMemory<byte> start, Stream rest, CancellationToken ct)
    {
        var decoder = new UTF8Encoding(false, throwOnInvalidBytes: true).GetDecoder();
        var (bytes, characters) = (new byte[1 << 16], new char[(1 << 16) + 8]);
        try
        {
            for (; !start.IsEmpty; start = start[Math.Min(bytes.Length, start.Length)..])
                decoder.GetChars(start.Span[..Math.Min(bytes.Length, start.Length)], characters, flush: false);
            for (int read; (read = await rest.ReadAsync(bytes, ct)) > 0;) decoder.GetChars(bytes.AsSpan(0, read), characters, flush: false);
            decoder.GetChars([], characters, flush: true);
            return true;
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }

    // Of UTF-16 without a mark, every other byte of plain letters and digits is zero.
    private static Encoding? WideOf(ReadOnlySpan<byte> start)
    {
        var zeros = (Even: 0, Odd: 0);
        for (var i = 0; i < start.Length; i++)
        {
            if (start[i] != 0) continue;
            if (i % 2 == 0) zeros.Even++;
            else zeros.Odd++;
        }

        return zeros.Odd > start.Length / 5 && zeros.Even < start.Length / 50 ? Encoding.Unicode
            : zeros.Even > start.Length / 5 && zeros.Odd < start.Length / 50 ? Encoding.BigEndianUnicode : null;
    }

    // What Windows saves has the same letters as the standard, and more; short texts are taken for rare relatives of it.
    private static Encoding Widened(Encoding found) => found.WebName switch
    {
        "iso-8859-1" or "iso-8859-3" or "iso-8859-9" or "iso-8859-10" or "iso-8859-15" or "us-ascii" => Encoding.GetEncoding(1252),
        "iso-8859-2" => Encoding.GetEncoding(1250),
        _ => found,
    };
}
