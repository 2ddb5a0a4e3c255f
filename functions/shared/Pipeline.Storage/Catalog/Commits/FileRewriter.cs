using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Writes copies of a table's data files with other types or fewer rows. A copy is not visible until a commit adds it.</summary>
/// <remarks>A copy's name is derived from its source and its content, so a retried commit reuses it.</remarks>
internal sealed class FileRewriter(IObjectStore store, FooterReader footers, SemaphoreSlim? disk = null)
{
    /// <inheritdoc cref="ICommitter.FileOwner"/>
    public string Owner { get; init; } = "";

    private const string Table = "file";

    // Larger files are converted in parts, so that an instance's disk holds a part and its copy.
    private const long MaxPartBytes = 256L << 20;

    private readonly ParquetFetcher _fetcher = new(store, footers);

    /// <summary>A rewriter that holds a semaphore while it has a file on the disk.</summary>
    public FileRewriter Limited(SemaphoreSlim semaphore) => new(store, footers, semaphore) { Owner = Owner };

    /// <summary>Converts a file to a schema, keeping the order of its rows.</summary>
    /// <exception cref="DamagedFileException">Its values cannot be read or converted.</exception>
    public async Task<IReadOnlyList<DeltaAdd>> ConvertAsync(
        string dataset, DeltaAdd file, ParquetFooter footer, FileSchema schema, CancellationToken ct)
    {
        if (file is { Size: <= MaxPartBytes, DeletionVector: null } && ParquetAnnotations.WithUtcTimestamps(footer) is { } patched
            && schema.Matches(await FooterParser.ParseAsync(patched, file.Size, ct)))
        {
            return [await WriteOnceAsync(dataset, file, "utc", folder => CopyAsync(dataset, file, patched, folder, ct), ct)];
        }

        // A file's recorded origin refers to its row numbers, so such a file stays whole.
        var hasOrigin = FileOrigin.WriterOf(file) is not null || DatasetFolders.IsOfOldStream(DeltaPath.ToObject(dataset, file.Path));
        var parts = Parts(footer, hasOrigin ? long.MaxValue : MaxPartBytes);
        await EnsureNoNanosecondIsLostAsync(DatasetListing.ObjectOf(dataset, file), footer, ct);
        var copies = new List<DeltaAdd>();
        foreach (var rowGroups in parts)
            copies.Add(await RewriteAsync(dataset, file, schema, rowGroups, null, schema.DefaultsFor(footer), ct));
        return copies;
    }

    /// <summary>Copies a file as it is. Copies for different <paramref name="purpose"/>s have different names.</summary>
    public async Task<DeltaAdd> DuplicateAsync(string dataset, DeltaAdd file, string purpose, CancellationToken ct) =>
        await WriteOnceAsync(dataset, file, purpose, folder => CopyAsync(dataset, file, [], folder, ct), ct) with
        {
            DeletionVector = file.DeletionVector,
        };

    /// <summary>Copies some ranges of a file's rows, each given by its first and last row number.</summary>
    public async Task<DeltaAdd> CutAsync(
        string dataset, DeltaAdd file, FileSchema schema, IReadOnlyList<(long First, long Last)> rows, CancellationToken ct)
    {
        var footer = await footers.ReadAsync(DatasetListing.ObjectOf(dataset, file), ct);
        return await RewriteAsync(dataset, file, schema, [.. Enumerable.Range(0, footer.RowGroups.Count)], rows, [], ct);
    }

    /// <summary>
    /// The columns, with TIMESTAMP in place of TIMESTAMP_NS where no value has nanoseconds, as in most files from pandas. Delta has no such
    /// type, so it would be stored as strings.
    /// </summary>
    public async Task<IReadOnlyList<ColumnSchema>> WithoutUnusedNanosecondsAsync(
        IReadOnlyList<ColumnSchema> columns, IReadOnlyList<DatasetFile> files, CancellationToken ct)
    {
        var narrowed = columns.ToList();
        foreach (var (index, column) in columns.Index().Where(column => column.Item.Type == "TIMESTAMP_NS"))
        {
            if (!await files.ToAsyncEnumerable().AnyAsync((file, token) => HasNanosecondsAsync(file, column, token), ct))
                narrowed[index] = column with { Type = "TIMESTAMP" };
        }
        return narrowed;
    }

    private async ValueTask<bool> HasNanosecondsAsync(DatasetFile file, ColumnSchema column, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var local = await _fetcher.FetchAsync(file.Slice([column]), folder, ct);
        session.AddTable(new TableSchema(Table, [column]), [local.ToFile([], [])]);
        session.Confine();
        var sql = $"SELECT 1 FROM {Table} WHERE epoch_ns({SqlText.Name(column.Name)}) % 1000 <> 0 LIMIT 1";
        return await ReadingAsync(file.Object.Path, () => session.RunAsync(sql, reader => reader.Read(), ct));
    }

    // DuckDB reads nanoseconds with a time zone as microseconds. Only a copy that calls them local times shows what that drops.
    private async Task EnsureNoNanosecondIsLostAsync(ObjectInfo file, ParquetFooter footer, CancellationToken ct)
    {
        if (ParquetAnnotations.WithLocalNanoseconds(footer) is not { } patched) return;
        var exact = await FooterParser.ParseAsync(patched, file.Length, ct);
        foreach (var (column, local) in footer.Columns.Zip(exact.Columns).Where(pair => pair.First.Type != pair.Second.Type))
        {
            foreach (var rowGroups in Parts(footer, MaxPartBytes))
            {
                var slice = new ParquetSlice(file.Container, file.Path, file.ETag, [column.Name], rowGroups);
                var exactly = new ColumnSchema(local.Name, local.Type);
                if (!await OnDiskAsync(() => LosesNanosecondsAsync(slice, column.Type, exactly, ct), ct)) continue;
                throw new DamagedFileException(DatasetUploads.ShownName(file.Path),
                    $"Column '{column.Name}' has nanoseconds, but a timestamp with a time zone holds only microseconds. Round it "
                    + "(in pandas, dt.round('us')), or write it in UTC without a zone (dt.tz_convert(None)), which keeps them.");
            }
        }
    }

    private async Task<bool> LosesNanosecondsAsync(ParquetSlice slice, string type, ColumnSchema local, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var fetched = await _fetcher.FetchAsync(slice, folder, ct);
        var path = folder.File("local.parquet");
        var footer = ParquetAnnotations.WithLocalNanoseconds(await FooterReader.ReadAsync(fetched.Path, slice.Path, ct))!;
        await using (var content = PortableFile.OpenRead(fetched.Path))
        await using (var copy = File.Create(path))
        {
            await content.CopyToAsync(copy, ct);
            copy.Position -= footer.Length;
            await copy.WriteAsync(footer, ct);
        }

        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(new TableSchema(Table, [local]), [new ParquetFile(path)]);
        session.Confine();
        var value = SqlText.Name(local.Name);
        var sql = $"SELECT 1 FROM {Table} WHERE CAST(CAST({value} AS {type}) AS {local.Type}) IS DISTINCT FROM {value} LIMIT 1";
        return await ReadingAsync(slice.Path, () => session.RunAsync(sql, reader => reader.Read(), ct));
    }

    private static List<List<int>> Parts(ParquetFooter footer, long maxBytes) => footer.RowGroups.Count == 0 ? [[]] : Batches.Of(
        Enumerable.Range(0, footer.RowGroups.Count), index => footer.RowGroups[index].Chunks.Sum(chunk => chunk.CompressedBytes),
        (bytes, next) => next > maxBytes - bytes, maxItems: int.MaxValue);

    private Task<DeltaAdd> RewriteAsync(
        string dataset, DeltaAdd file, FileSchema schema, List<int> rowGroups, IReadOnlyList<(long, long)>? rows,
        List<string> defaults, CancellationToken ct)
    {
        var content = string.Join(
            '\n', [.. schema.Input.Select(c => $"{c.Name} {c.Type}"), rowGroups.FirstOrDefault(), .. rows ?? [], .. defaults]);
        var sql = defaults.Count == 0 ? $"SELECT * FROM {Table}" : $"SELECT * REPLACE ({string.Join(", ", defaults)}) FROM {Table}";
        return WriteOnceAsync(dataset, file, content, async folder =>
        {
            var (source, target) = (DatasetListing.ObjectOf(dataset, file), folder.File("copy.parquet"));
            var slice = new ParquetSlice(source.Container, source.Path, source.ETag, [.. schema.Input.Select(c => c.StoredName)], rowGroups)
            {
                Deletes = file.DeletionVector,
            };
            var local = await _fetcher.FetchAsync(slice, folder, ct);
            var input = local.ToFile([], []);
            using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
            session.AddTable(new TableSchema(Table, schema.Input), [rows is null ? input : input with { Rows = rows }]);
            session.Confine(target);
            await ReadingAsync(source.Path, () => session.WriteAsync(sql, schema.Columns, target, "zstd", [], ct));
            await _fetcher.EnsureUnchangedAsync(slice, local, ct);
            return target;
        }, ct);
    }

    private async Task<string> CopyAsync(string dataset, DeltaAdd file, byte[] footer, TaskFolder folder, CancellationToken ct)
    {
        var (source, target) = (DeltaPath.ToObject(dataset, file.Path), folder.File("copy.parquet"));
        await using var content = await store.OpenReadAsync(DatasetFolders.Container, source, ct);
        await using var copy = File.Create(target);
        await content.CopyToAsync(copy, ct);
        if (copy.Length != file.Size)
            throw ConditionFailedException.Changed(DatasetFolders.Container, source);
        copy.Position -= footer.Length;
        await copy.WriteAsync(footer, ct);
        return target;
    }

    private async Task<DeltaAdd> WriteOnceAsync(
        string dataset, DeltaAdd file, string content, Func<TaskFolder, Task<string>> write, CancellationToken ct)
    {
        var hash = HexDigest.Of($"{file.Key} {file.Size} {file.ModificationTime}\n{content}{Owner}", 12);
        var path = DatasetUploads.RewrittenName(DeltaPath.ToObject(dataset, file.Path), hash);
        var copy = await store.FindAsync(DatasetFolders.Container, path, ct) ?? await OnDiskAsync(() => StoreAsync(path, write, ct), ct);
        var described =
            DeltaFiles.Describe(dataset, copy, await footers.ReadAsync(copy, ct), file.PartitionValues.Select(p => (p.Key, p.Value)));
        return described with { ModificationTime = file.ModificationTime, Tags = UploadOrigin.TagsOfCopy(file) };
    }

    private async Task<ObjectInfo> StoreAsync(string path, Func<TaskFolder, Task<string>> write, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        await using var local = PortableFile.OpenRead(await write(folder));
        return await store.CommitAsync(DatasetFolders.Container, path, local, ct);
    }

    private async Task<T> OnDiskAsync<T>(Func<Task<T>> work, CancellationToken ct)
    {
        if (disk is not null) await disk.WaitAsync(ct);
        try
        {
            return await work();
        }
        finally
        {
            disk?.Release();
        }
    }

    private static async Task<T> ReadingAsync<T>(string path, Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            throw new DamagedFileException(
                DatasetUploads.ShownName(path), $"Its values cannot be converted to the dataset's types: {e.Message}", e);
        }
    }
}
