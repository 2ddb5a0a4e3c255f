using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>Files named <c>.txt</c>. They may be delimited text, as Data Factory writes it, or raw files that programs read.</summary>
internal static partial class TxtFiles
{
    private const int SampleBytes = 64 << 10;
    private const int SampleRows = 20;

    /// <summary>Whether a file has that extension; it may be in gzip.</summary>
    public static bool Is(string path) => Extension().IsMatch(path);

    /// <summary>The name under which such a file is uploaded as a table. Any other name stays as it is.</summary>
    public static string AsTable(string path) => Extension().Replace(path, ".tsv");

    /// <summary>Whether a stored file starts with a header of two or more columns, and rows with as many values.</summary>
    public static async Task<bool> IsDelimitedAsync(IObjectStore store, string path, CancellationToken ct)
    {
        try
        {
            var start = new byte[SampleBytes];
            var length = await store.ReadRangeAsync(DatasetFolders.Container, path, 0, start, null, ct);
            Stream bytes = new MemoryStream(start, 0, length);
            using var reader = new StreamReader(start is [0x1F, 0x8B, ..] ? Decompression.GzipSample(bytes) : bytes);
            var characters = new char[SampleBytes];
            var text = new string(characters, 0, await reader.ReadBlockAsync(characters, ct));
            var isCut = length == SampleBytes || text.Length == SampleBytes;
            return IsDelimited(isCut ? text[..(text.LastIndexOf('\n') + 1)] : text);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or ObjectNotFoundException)
        {
            return false;
        }
    }

    private static bool IsDelimited(string start)
    {
        // Data Factory escapes quotes with a backslash.
        var text = BackslashEscape().Replace(start, "_");
        var dialect = TextDialect.Read(new StringReader(text), new ReadContext(TextOptions.None, KnownColumns.None));
        if (dialect is not { HeaderLine: 1, Names.Count: > 1 }) return false;
        // In prose, a space follows each comma.
        if (text.Split('\n', 2)[0].Split(dialect.Separator).Skip(1).All(name => name is [] or [' ' or '\r', ..])) return false;
        using var rows = new TextCells(new StringReader(text), dialect);
        for (var row = 0; row < SampleRows && rows.Read(); row++)
        {
            if (rows.Count != dialect.Names.Count) return false;
        }

        return true;
    }

    [GeneratedRegex(@"\.txt(?=$|\.gz$)", RegexOptions.IgnoreCase)]
    private static partial Regex Extension();

    [GeneratedRegex("""\\["\\]""")]
    private static partial Regex BackslashEscape();
}
