using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The <see cref="FileRecord"/>s that a COPY INTO commits with its rows.</summary>
internal sealed record RecordChanges(List<string> Removed, List<FileRecord> Stored);

/// <summary>
/// Holds the files of a COPY INTO to the same <see cref="LoadRules"/> as copied blobs, and recognises them by their content. That reads
/// each before the load, so only tables with load options do it.
/// </summary>
internal sealed class ExternalDeliveries(DatasetCatalog datasets, DeltaSnapshot table, FileListing listing, LoadSchema schema)
{
    private readonly IReadOnlyDictionary<string, FileRecord> _records = FileRecords.Of(table);
    private readonly LoadOptions _options = LoadOptions.Of(table);

    private readonly Dictionary<string, FileRecord> _byContent = FileRecords.Of(table).Values
        .Where(record => record.ContentKey() is not null).DistinctBy(record => record.ContentKey()).ToDictionary(one => one.ContentKey()!);

    public RecordChanges Changes { get; } = new([], []);

    /// <summary>The files whose rows the table has under a former name.</summary>
    public HashSet<ObjectInfo> Moved { get; } = [];

    /// <summary>Whether a file has the content that was loaded under its name.</summary>
    public async Task<bool> IsUnchangedAsync(ObjectInfo file, CancellationToken ct)
    {
        if (_records.GetValueOrDefault(NameOf(file))?.Hash is not { } hash || !ContentHash.IsExact(file)) return false;
        try
        {
            return (await ReadAsync(file, ct)).Delivery.Hash == hash;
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
        // Of equal files, a copy has the longer name.
        foreach (var file in files.Where(file => !bad.ContainsKey(file)).OrderBy(file => file.Path.Length))
        {
            try
            {
                if (await RecordAsync(file, ct) is { } same) bad[file] = $"It has the same content as '{same.ShownName()}'.";
            }
            catch (IncompatibleColumnsException e) when (skipsBadFiles)
            {
                bad[file] = e.Message;
            }
        }

        foreach (var file in bad.Keys.Where(file => _records.GetValueOrDefault(NameOf(file))?.IsSkipped() != true))
            Changes.Stored.Add(NewRecord(file, rows: 0) with { Defects = [new FileDefect(FileDefectKind.Skipped)] });
        foreach (var record in _records.Values.Where(record => record.IsSkipped()))
        {
            if (await IsGoneAsync(record, ct)) Changes.Removed.Add(record.Name);
        }
    }

    private static string NameOf(ObjectInfo file) => NameOf(ConnectedStore.FileOf(file.Path));

    private static string NameOf(ConnectedName name) => $"{name.Connection.ToLowerInvariant()}:{name.Table}";

    private FileRecord NewRecord(ObjectInfo file, long rows) => new(NameOf(file), rows, datasets.Time.GetUtcNow());

    // Returns the original if the file is a duplicate. Its rows could not be removed again, so it is not loaded.
    private async Task<FileRecord?> RecordAsync(ObjectInfo file, CancellationToken ct)
    {
        var (delivery, footer) = await ReadAsync(file, ct);
        var record = NewRecord(file, footer.Rows);
        var rules = new LoadRules(table.Dataset, table, record.At)
        {
            Copies = new Dictionary<string, Delivery> { [record.Name] = delivery },
        };
        var rows = new DatasetFile(file, [], footer);
        record = rules.Describe(record, rows, rows);
        if (_options.Duplicates != LoadPolicy.Allow && record.ContentKey() is { } key)
        {
            if (_byContent.TryGetValue(key, out var same) && same.Name != record.Name)
            {
                if (!await IsGoneAsync(same, ct)) return same;
                record = same with { Name = record.Name, Notes = $"Moved from '{same.ShownName()}'." };
                Changes.Removed.Add(same.Name);
                Moved.Add(file);
            }

            _byContent[key] = record;
        }

        Changes.Stored.Add(record);
        return null;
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
        return (delivery, footer with { Columns = [.. footer.Columns, .. ofFolders] });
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
