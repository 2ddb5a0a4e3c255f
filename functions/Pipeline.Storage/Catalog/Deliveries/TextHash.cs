namespace Pipeline.Storage;

/// <summary>Hashes a text file as if it had no byte order mark, and each line, also the last, ended with one line feed.</summary>
/// <remarks>For a file that is written so, the hash equals that of its bytes.</remarks>
internal static class TextHash
{
    private const int BufferBytes = 1 << 16;

    /// <summary>Whether a file that is not compressed consists of lines, by its name.</summary>
    public static bool AppliesTo(string name) => TableFile.IsPlainText(TxtFiles.AsTable(name)) || TableFile.IsJson(name);

    public static async Task<string> OfAsync(Stream content, CancellationToken ct)
    {
        using var hash = new BlockHash();
        var buffer = new byte[BufferBytes];
        var last = (byte)'\n';
        var isFirst = true;
        while (await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct) is > 0 and var read)
        {
            var start = isFirst && buffer.AsSpan(0, read).StartsWith("\uFEFF"u8) ? "\uFEFF"u8.Length : 0;
            last = Append(hash, buffer.AsSpan(start..read), last);
            isFirst = false;
        }

        if (last is not ((byte)'\n' or (byte)'\r')) hash.Append("\n"u8);
        return hash.Finish();
    }

    // Returns the last byte of the text so far.
    private static byte Append(BlockHash hash, ReadOnlySpan<byte> text, byte last)
    {
        while (!text.IsEmpty)
        {
            var carriageReturn = text.IndexOf((byte)'\r');
            var line = carriageReturn < 0 ? text : text[..carriageReturn];
            hash.Append(last == '\r' && line is [(byte)'\n', .. var rest] ? rest : line);
            if (carriageReturn < 0) return text[^1];
            hash.Append("\n"u8);
            last = (byte)'\r';
            text = text[(carriageReturn + 1)..];
        }

        return last;
    }
}
