using System.Text;

namespace Pipeline.Embedded.Cli;

/// <summary>Reads text from a pipe. A replacement character would change a query's values, or merge different ones.</summary>
internal static class StrictText
{
    private static readonly UTF8Encoding s_utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Reads UTF-8, unless there is a byte order mark. Other bytes cause a <see cref="DecoderFallbackException"/>.</summary>
    public static StreamReader Read(Stream stream) => new(stream, s_utf8, detectEncodingFromByteOrderMarks: true, bufferSize: 64 << 10);
}
