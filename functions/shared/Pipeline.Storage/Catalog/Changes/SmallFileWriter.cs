using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Applies an upsert to one of the <see cref="TotalsTables"/>, so that the next one rewrites little. The changed rows, which tend to change
/// again, go into a file with those of the writer's other small files. The remaining rows of larger files are sorted by key and split.
/// </summary>
/// <param name="catalog">Reads the table's files.</param>
/// <param name="table">The table, which has no partitions.</param>
/// <param name="fileBytes">The size of a file where single keys change. The more change at a time, the larger and fewer the files.</param>
/// <param name="nameOf">Names the files that it writes, by their numbers from 0.</param>
internal sealed class SmallFileWriter(DatasetCatalog catalog, DeltaSnapshot table, long fileBytes, Func<int, string> nameOf)
{
    private const int MaxMergedFiles = 16;
    private const int MaxNewFiles = 256;
    private const int ParallelRequests = 8;
    private const string Piece = "$piece";
    private static readonly string s_rowId = SqlText.Name(MetadataColumns.RowId);

    private readonly IReadOnlyList<ColumnSchema> _columns = FileSchema.Stored(table.Columns);

    /// <summary>Writes the files.</summary>
    /// <param name="changes">The changes, with values for all columns.</param>
    /// <param name="touched">The data files that have changed rows.</param>
    /// <param name="own">Files that this writer has written.</param>
    /// <param name="key">The columns that identify a row.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<FileChanges> WriteAsync(
        ChangeSet changes, IReadOnlyList<NumberedFile> touched, IEnumerable<NumberedFile> own, IReadOnlyList<string> key,
        CancellationToken ct)
    {
        List<NumberedFile> files = [.. touched.UnionBy(own.Where(IsSmall).Take(MaxMergedFiles), file => file.Number)];
        using var folder = TaskFolder.Create();
        var local = await NumberedFile.FetchAsync(catalog, files, _columns, [], folder, ct);
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var types = _columns.ToDictionary(column => column.Name, column => column.Type);
        session.AddTable(
            new TableSchema("changes", [.. changes.Columns.Select(c => c with { Type = types.GetValueOrDefault(c.Name, c.Type) })]),
            changes.Files);
        IReadOnlyList<ColumnSchema> numbered = [.. _columns, new(MetadataColumns.RowId, "BIGINT")];
        session.AddTable(new TableSchema("small", numbered), [.. local.Where((_, i) => IsSmall(files[i]))]);
        session.AddTable(new TableSchema("large", numbered), [.. local.Where((_, i) => !IsSmall(files[i]))]);
        session.Confine(folder.Path + Path.DirectorySeparatorChar);

        var count = await session.RunAsync("SELECT count(*) FROM changes", reader => reader.Read() ? reader.GetInt64(0) : 0, ct);
        var names = string.Join(", ", _columns.Select(column => SqlText.Name(column.Name)));
        string Remaining(string rows) => $"SELECT {names} FROM {rows} ANTI JOIN changes USING ({s_rowId})";
        var changed = $"SELECT {names} FROM changes WHERE {SqlText.Name(ChangeQuery.Action)} <> {(int)RowAction.Delete}";
        var order = string.Join(", ", key.Select(SqlText.Name));
        var written = await session.WriteAsync(
            $"{changed} UNION ALL {Remaining("small")}", _columns, folder.File("changed.parquet"), "zstd", [], ct, favorsSpeed: true);
        var largeBytes = files.Where(file => !IsSmall(file)).Sum(file => file.File.Entry!.Size);
        if (largeBytes > 0)
        {
            var pieces = (int)Math.Clamp(largeBytes / (fileBytes * Math.Sqrt(count)), 1, MaxNewFiles);
            written = [.. written, .. await SplitAsync(session, Remaining("large"), order, pieces, folder, ct)];
        }

        var added = await StoreAsync([.. written.Where(file => file.Rows > 0)], ct);
        return new FileChanges(added, [.. files.Select(file => file.File.Entry!)], 0, 0, 0);
    }

    private bool IsSmall(NumberedFile file) => file.File.Entry!.Size < fileBytes / 2;

    private Task<IReadOnlyList<WrittenFile>> SplitAsync(
        DuckDbSession session, string rows, string order, int pieces, TaskFolder folder, CancellationToken ct) => pieces == 1
        ? session.WriteAsync(rows, _columns, folder.File("rest.parquet"), "zstd", [], ct, favorsSpeed: true)
        : session.WriteAsync(
            $"SELECT *, ntile({SqlText.Number(pieces)}) OVER (ORDER BY {order}) FROM ({rows})", [.. _columns, new(Piece, "BIGINT")],
            folder.File("rest"), "zstd", [Piece], ct, favorsSpeed: true);

    private async Task<DeltaAdd[]> StoreAsync(List<WrittenFile> files, CancellationToken ct)
    {
        var writer = new DataFileWriter(catalog.Store, catalog.Footers);
        return await Concurrent.SelectAsync([.. files.Index()], ParallelRequests, async (file, token) =>
            await writer.AddAsync(table.Dataset, nameOf(file.Index), file.Item.Path, [], token) with { Footer = null }, ct);
    }
}
