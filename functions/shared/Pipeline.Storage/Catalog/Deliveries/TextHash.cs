using System.Text;

namespace Pipeline.Storage;

/// <summary>Hashes a text file as if it had no byte order mark, and each line, also the last, ended with one line feed.</summary>
/// <remarks>For a file that is written so, the hash equals that of its bytes.</remarks>
internal static class TextHash
{
    private const int BufferBytes = 1 << 16;

    /// <summary>Whether a file that is not compressed consists of lines, by its name.</summary>
    public static bool AppliesTo(string name) => TableFile.IsPlainText(TxtFiles.AsTable(name)) || TableFile.IsJson(name);

    /// <summary>The hash of a local file as UTF-8 and without its blank lines, which a copy of the file has too.</summary>
    public static async Task<string> LooseOfAsync(string file, CancellationToken ct)
    {
        var encoding = Encoding.UTF8;
        try
        {
            encoding = await TextEncodings.FindAsync(file, ct);
        }
        catch (FormatException)
        {
            // The file's reader decides whether it is text.
        }

        await using var bytes = PortableFile.OpenRead(file);
        await using var text = encoding == Encoding.UTF8 ? bytes : Encoding.CreateTranscodingStream(bytes, encoding, Encoding.UTF8);
        return await OfAsync(text, ct, skipsBlankLines: true);
    }

    public static async Task<string> OfAsync(Stream content, CancellationToken ct, bool skipsBlankLines = false)
    {
        using var hash = new BlockHash();
        var buffer = new byte[BufferBytes];
        var last = (byte)'\n';
        var isFirst = true;
        while (await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct) is > 0 and var read)
        {
            var start = isFirst && buffer.AsSpan(0, read).StartsWith("\uFEFF"u8) ? "\uFEFF"u8.Length : 0;
            last = Append(hash, buffer.AsSpan(start..read), last, skipsBlankLines);
            isFirst = false;
        }

        if (last is not ((byte)'\n' or (byte)'\r')) hash.Append("\n"u8);
        return hash.Finish();
    }

    // Returns the last byte of the text so far.
    private static byte Append(BlockHash hash, ReadOnlySpan<byte> text, byte last, bool skipsBlankLines)
    {
        while (text.IndexOfAny((byte)'\r', (byte)'\n') is var end and >= 0)
        {
            var isRepeated = end == 0 && (skipsBlankLines ? last is (byte)'\r' or (byte)'\n' : last == '\r' && text[0] == '\n');
            hash.Append(text[..end]);
            if (!isRepeated) hash.Append("\n"u8);
            last = text[end];
            text = text[(end + 1)..];
        }

        hash.Append(text);
        return text.IsEmpty ? last : text[^1];
    }
}
