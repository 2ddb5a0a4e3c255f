namespace Pipeline.Grid.Applications.Modules;

/// <summary>The result of a module that returns files: a row for each, whose content travels in base64.</summary>
internal static class ModuleOutputs
{
    /// <summary>The file that holds standard output.</summary>
    public const string Stdout = "stdout.txt";

    private static readonly ResultField[] s_sent = [new("file", typeof(string)), new("content", typeof(string))];

    /// <exception cref="InvalidDataException">The files are too large together.</exception>
    public static byte[] Write(IEnumerable<(string Path, long Length, Func<byte[]> Read)> files, long maxBytes)
    {
        maxBytes = Math.Min(maxBytes, 1 << 29);
        using var result = new MemoryStream();
        result.Write(RowText.Header(s_sent));
        foreach (var (path, length, read) in files)
        {
            if (result.Length + (length / 3 * 4) > maxBytes)
                throw new InvalidDataException($"In base64, the module's output files exceed the limit of {ByteSize.Format(maxBytes)}.");
            result.Write(RowText.Line([path, Convert.ToBase64String(read())]));
        }
        return result.ToArray();
    }

    /// <exception cref="InvalidDataException">It is no such result.</exception>
    public static ResultTable Read(ReadOnlySpan<byte> result)
    {
        try
        {
            var rows = RowText.Read(s_sent, result).Rows.Select(row => new[] { row[0], Convert.FromBase64String((string?)row[1] ?? "") });
            return new ResultTable([s_sent[0], new("content", typeof(byte[]))], [.. rows]);
        }
        catch (FormatException e)
        {
            throw new InvalidDataException("The content of an output file is not base64.", e);
        }
    }
}
