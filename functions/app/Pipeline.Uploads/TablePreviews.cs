using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Shows what an upload would make of a file.</summary>
internal static class TablePreviews
{
    /// <summary>Reads a file.</summary>
    /// <param name="name">Its name, which tells its format.</param>
    /// <param name="content">The file.</param>
    /// <param name="isPart">Whether it is only the beginning of a file, whose last line may be cut.</param>
    /// <param name="top">How many rows are shown at most.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="DamagedFileException">It is no table; the message says why.</exception>
    public static async Task<TablePreview> ReadAsync(string name, Stream content, bool isPart, int top, TextOptions options, CancellationToken cancellationToken)
    {
        var isParquet = name.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase);
        if (!isParquet && !TableFile.MayBe(name))
            throw new SpecException("",
                $"'{name}' is not a table: its extension is not that of a {TableFile.Formats} file.", ProblemTypes.InvalidRequest);
        var folder = TaskFolder.Create();
        try
        {
            var file = folder.File("file");
            await using (var copy = File.Create(file))
            {
                await content.CopyToAsync(copy, cancellationToken);
                if (isPart) CutLastLine(copy);
            }

            var (parquet, facts) = isParquet && options.Types.Count == 0 ? (file, new TableFacts("Parquet"))
                : await TableFile.ConvertAsync(file, name, options, folder, cancellationToken);
            var footer = await NewParquet.CheckAsync(parquet, name, cancellationToken);
            var columns = footer.Columns.Select(c => new ResultColumn(c.Name, footer.OriginalType(c))).ToList();
            using var table = OpenResult.Open(folder, columns, [new ParquetFile(parquet)]);
            return new TablePreview(facts, columns, await table.ReadAsync(0, top, cancellationToken), isPart ? null : footer.Rows);
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    private static void CutLastLine(FileStream file)
    {
        var end = new byte[Math.Min(file.Length, 1 << 20)];
        file.Position = file.Length - end.Length;
        file.ReadExactly(end);
        if (Array.LastIndexOf(end, (byte)'\n') is not (var at and > 0)) return;
        // In UTF-16, half of the line end may come behind it.
        if (at + 1 < end.Length && end[at + 1] == 0) at++;
        file.SetLength(file.Length - end.Length + at + 1);
    }
}
