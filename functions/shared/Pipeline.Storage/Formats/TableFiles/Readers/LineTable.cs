using System.IO.Compression;
using System.Text;
using Parquet;
using Parquet.Schema;

namespace Pipeline.Storage;

/// <summary>Converts text to a table with one row per line. Only the line ends, LF or CRLF, and a byte order mark are removed.</summary>
internal static class LineTable
{
    /// <summary>The extension that marks such a file. It follows the file's own: <c>app.log.gz.lines</c>.</summary>
    public const string Extension = ".lines";

    private const int MaxLineChars = 16 << 20;

    // A row group is the unit that a query's tasks share.
    private const int MaxGroupRows = 122_880;
    private const int MaxGroupChars = 8 << 20;

    /// <summary>Whether a file is read as lines, by its name.</summary>
    public static bool Is(string path) => path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);

    /// <summary>A file's name without this extension, if it follows another.</summary>
    public static string SourceName(string path) =>
        Is(path) && Path.HasExtension(path[..^Extension.Length]) ? path[..^Extension.Length] : path;

    /// <summary>Whether parts of a file can be converted independently, as far as its name and options show.</summary>
    public static bool IsSplittable(string path, TextOptions options) =>
        Is(path) && !Packed.Is(path[..^Extension.Length], out _) && options.Encoding?.ToUpperInvariant() is null or "UTF-8";

    /// <summary>Converts a whole file, which is not compressed.</summary>
    /// <exception cref="FormatException">It is not text, or a line is too long.</exception>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertAsync(
        string file, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var encoding = await TextEncodings.ChooseAsync(file, context, ct);
        var target = folder.File("table.parquet");
        using var text = TextEncodings.Read(file, encoding);
        await WriteAsync(text, target, ct);
        return (target, new TableFacts("lines", encoding.WebName));
    }

    /// <summary>Converts the lines that start in a part of a UTF-8 file.</summary>
    /// <param name="part">A copy of the part, from the byte before it, and of enough further bytes to end its last line.</param>
    /// <param name="target">The Parquet file.</param>
    /// <param name="isFirst">Whether the part starts the file, so that there is no byte before it.</param>
    /// <param name="length">The offset in the copy at which the next part's copy starts.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>The offsets of its first line and of the next part's; null if the file must be read as a whole.</returns>
    public static async Task<(long Start, long End, long Rows)?> TryConvertPartAsync(
        string part, string target, bool isFirst, long length, CancellationToken ct)
    {
        await using var content = new FileStream(part, FileMode.Open, FileAccess.ReadWrite, FileShare.None, 1 << 16);
        if ((isFirst ? 0 : NextLine(0)) is not { } start || (length == content.Length ? length : NextLine(length)) is not { } end)
            return null;
        var head = new byte[Math.Min(content.Length, 1 << 12)];
        content.Position = 0;
        await content.ReadExactlyAsync(head, ct);
        // UTF-16 without a byte order mark can be valid UTF-8.
        if (isFirst && head.Contains((byte)0)) return null;
        content.SetLength(end);
        content.Position = start;
        var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: isFirst, throwOnInvalidBytes: true);
        using var text = new StreamReader(content, utf8, detectEncodingFromByteOrderMarks: false, 1 << 16);
        try
        {
            return (start, end, await WriteAsync(text, target, ct));
        }
        catch (Exception e) when (e is DecoderFallbackException or FormatException)
        {
            return null;
        }

        long? NextLine(long offset)
        {
            content.Position = offset;
            for (int next; (next = content.ReadByte()) >= 0;)
            {
                if (next == '\n') return content.Position;
            }
            return null;
        }
    }

    private static async Task<long> WriteAsync(TextReader text, string target, CancellationToken ct)
    {
        var field = new DataField<string>("line");
        var options = new ParquetOptions { CompressionMethod = CompressionMethod.Zstd, CompressionLevel = CompressionLevel.Fastest };
        await using var content = File.Create(target);
        await using var writer = await ParquetWriter.CreateAsync(
            new global::Parquet.Schema.ParquetSchema(field), content, options, cancellationToken: ct);
        var (lines, chars, rows) = (new List<string>(), 0, 0L);
        foreach (var line in Lines(text))
        {
            lines.Add(line);
            chars += line.Length;
            if (lines.Count == MaxGroupRows || chars >= MaxGroupChars) await FlushAsync();
        }
        if (lines.Count > 0 || rows == 0) await FlushAsync();
        return rows;

        async Task FlushAsync()
        {
            ct.ThrowIfCancellationRequested();
            using var group = writer.CreateRowGroup();
            await group.WriteAsync(field, lines);
            group.CompleteValidate();
            (rows, chars) = (rows + lines.Count, 0);
            lines.Clear();
        }
    }

    // TextReader.ReadLine would also end a line at a lone CR, and has no limit.
    private static IEnumerable<string> Lines(TextReader text)
    {
        var (buffer, line, number) = (new char[1 << 16], new StringBuilder(), 1L);
        for (int read; (read = text.Read(buffer, 0, buffer.Length)) > 0;)
        {
            for (var start = 0; start < read;)
            {
                var end = Array.IndexOf(buffer, '\n', start, read - start);
                line.Append(buffer, start, (end < 0 ? read : end) - start);
                if (line.Length > MaxLineChars)
                    throw new FormatException($"Line {number} is longer than 16 million characters. Check that it is a text file.");
                if (end < 0) break;
                yield return line.ToString(0, line.Length > 0 && line[^1] == '\r' ? line.Length - 1 : line.Length);
                line.Clear();
                (start, number) = (end + 1, number + 1);
            }
        }
        if (line.Length > 0) yield return line.ToString();
    }
}
