using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The <see cref="FileRecord"/>s that a COPY INTO commits with its rows.</summary>
internal sealed record RecordChanges(List<string> Removed, List<FileRecord> Stored)
{
    /// <summary>Whether the tasks add those of <see cref="DefectiveFiles"/>, because no file was read before the load.</summary>
    public bool AwaitsTasks { get; init; }
}

/// <summary>
/// Holds the files of a COPY INTO to the same <see cref="LoadRules"/> as copied blobs, and recognises them by their content. That reads
/// each before the load, so only tables with load options do it.
/// </summary>
internal sealed class ExternalDeliveries(DatasetCatalog datasets, DeltaSnapshot table, FileListing listing, LoadSchema schema)
{
    private readonly IReadOnlyDictionary<string, FileRecord> _records = FileRecords.Of(table);
    private readonly LoadOptions _options = LoadOptions.Of(table);

    public RecordChanges Changes { get; } = new([], []);

    /// <summary>The files whose rows the table has under a former name.</summary>
    public HashSet<ObjectInfo> Moved { get; } = [];

    /// <summary>The name in a record of the file at a mounted path.</summary>
    public static string NameOf(string path) => NameOf(ConnectedStore.FileOf(path));

    /// <summary>Records whether a file has other content than the table has loaded.</summary>
    public void MarkChanged(ObjectInfo file, bool isChanged)
    {
        var record = _records.GetValueOrDefault(NameOf(file)) ?? NewRecord(file, rows: 0);
        var wasChanged = record.Find(FileDefectKind.Changed) is not null;
        if (wasChanged != isChanged) Changes.Stored.Add(record.With(FileDefectKind.Changed, isChanged));
    }

    /// <summary>Whether a file has the content that was loaded under its name.</summary>
    public async Task<bool> IsUnchangedAsync(ObjectInfo file, CancellationToken ct)
    {
        if (_records.GetValueOrDefault(NameOf(file))?.Hash is null || !ContentHash.IsExact(file)) return false;
        try
        {
            return ContentMatcher.HasSameHash(table, (await ReadAsync(file, ct)).Delivery);
        }
        catch (StorageException e) when (FileValidator.IsOfFile(e))
        {
            return false;
        }
    }

    /// <summary>Records the files of a run.</summary>
    /// <param name="files">Those that it would load.</param>
    /// <param name="bad">Those that it skips, with the reasons. It gains those that are rejected here.</param>
    /// <param name="skipsBadFiles">Whether a rejection lets the run go on. A duplicate always does.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task AdmitAsync(List<ObjectInfo> files, Dictionary<ObjectInfo, string> bad, bool skipsBadFiles, CancellationToken ct)
    {
        var read = new Dictionary<Delivery, FileRecord>();
        foreach (var file in files.FindAll(file => !bad.ContainsKey(file)))
        {
            try
            {
                var (delivery, footer) = await ReadAsync(file, ct);
                read[delivery] = Describe(delivery, footer);
            }
            catch (IncompatibleColumnsException e) when (skipsBadFiles)
            {
                bad[file] = e.Message;
            }
        }

        var matcher = new ContentMatcher(table, old => IsGoneAsync(old, ct));
        var moves = await matcher.FindMovesAsync(read.Keys, ct);
        Moved.UnionWith(moves.Values.Select(delivery => delivery.File));
        Changes.Removed.AddRange(moves.Keys);
        Changes.Stored.AddRange(matcher.RecordsOf(moves));
        StoreUnlessDuplicates(read.Where(file => !Moved.Contains(file.Key.File)), bad);
        foreach (var file in bad.Keys.Where(file => _records.GetValueOrDefault(NameOf(file))?.IsSkipped() != true))
            Changes.Stored.Add(NewRecord(file, rows: 0) with { Defects = [new FileDefect(FileDefectKind.Skipped)] });
        await WithdrawRemovedAsync(ct);
    }

    private static string NameOf(ObjectInfo file) => NameOf(file.Path);

    private static string NameOf(ConnectedName name) => $"{name.Connection.ToLowerInvariant()}:{name.Table}";

    private FileRecord NewRecord(ObjectInfo file, long rows) => new(NameOf(file), rows, datasets.Time.GetUtcNow());

    private async Task WithdrawRemovedAsync(CancellationToken ct)
    {
        foreach (var record in _records.Values.Where(record => record.IsSkipped() || record.Find(FileDefectKind.Changed) is not null))
        {
            if (Changes.Removed.Contains(record.Name) || !await IsGoneAsync(record, ct)) continue;
            if (record.IsSkipped()) Changes.Removed.Add(record.Name);
            else Changes.Stored.Add(record.With(FileDefectKind.Changed, isPresent: false));
        }
    }

    private FileRecord Describe(Delivery delivery, ParquetFooter footer)
    {
        var record = NewRecord(delivery.File, footer.Rows);
        var rules = new LoadRules(table.Dataset, table, record.At)
        {
            Copies = new Dictionary<string, Delivery> { [record.Name] = delivery },
        };
        var rows = new DatasetFile(delivery.File, [], footer);
        return rules.Describe(record, rows, rows);
    }

    // The rows of a duplicate could not be removed again, so it is not loaded. Of equal files, a copy has the longer name.
    private void StoreUnlessDuplicates(IEnumerable<KeyValuePair<Delivery, FileRecord>> files, Dictionary<ObjectInfo, string> bad)
    {
        var originals = FileRecords.After(table, Changes.Removed, Changes.Stored).Where(record => record.ContentKey() is not null)
            .DistinctBy(record => record.ContentKey()).ToDictionary(record => record.ContentKey()!);
        foreach (var (delivery, record) in files.OrderBy(file => file.Key.Name.Length))
        {
            var key = _options.Duplicates == LoadPolicy.Allow ? null : record.ContentKey();
            if (key is null || originals.TryAdd(key, record) || originals[key].Name == record.Name) Changes.Stored.Add(record);
            else bad[delivery.File] = $"It has the same content as '{originals[key].ShownName()}'.";
        }
    }

    // The job may read only the folder that it names.
    private async Task<bool> IsGoneAsync(FileRecord record, CancellationToken ct)
    {
        var folder = NameOf(listing.Folder.Below(""));
        if (!record.Name.StartsWith(folder, StringComparison.Ordinal)) return false;
        var path = $"{ConnectedStore.MountOf(listing.Folder)}/{record.Name[folder.Length..]}";
        return _options.Ignores(path) || await datasets.Store.FindAsync(DatasetFolders.Container, path, ct) is null;
    }

    // The footer has the file's own columns, and those of its partition folders.
    private async Task<(Delivery Delivery, ParquetFooter Footer)> ReadAsync(ObjectInfo file, CancellationToken ct)
    {
        var rows = await schema.DescribeAsync([file], ct);
        var planned = rows.Files[0];
        var (delivery, footer) = RowFileVersion.Is(planned.Object.ETag)
            ? await ConvertAsync(file, RowFileVersion.Parse(planned.Object.ETag), ct)
            : (new Delivery(file, await ContentHash.OfParquetAsync(datasets, file, ct), []), planned.Footer!);
        var ofFolders = rows.Columns.IntersectBy(rows.PartitionColumns, column => column.Name);
        return (delivery with { Name = NameOf(file) }, footer with { Columns = [.. footer.Columns, .. ofFolders] });
    }

    private async Task<(Delivery, ParquetFooter)> ConvertAsync(ObjectInfo file, RowFileVersion version, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var local = folder.File("rows");
        await RowFiles.DownloadAsync(datasets.Store, file.Path, file.ETag, file.Length, local, ct);
        var columns = version.ToColumns(FileFormat.Of(file.Path)!, [.. version.Types.Keys]);
        var converted = await RowFiles.ConvertAsync(local, file.Path, version.ToOptions(), columns, folder, ct);
        return (new Delivery(file, await ContentHash.OfFileAsync(local, file.Path, ct), converted.Warnings), converted.Footer);
    }
}
