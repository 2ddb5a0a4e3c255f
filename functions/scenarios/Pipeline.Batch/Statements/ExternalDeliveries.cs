using System.Collections.Concurrent;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The <see cref="FileRecord"/>s that a COPY INTO commits with its rows.</summary>
internal sealed record RecordChanges(List<string> Removed, List<FileRecord> Stored)
{
    /// <summary>Whether the tasks add <see cref="TaskRecords"/>, because the new files were not read before the load.</summary>
    public bool AwaitsTasks { get; init; }
}

/// <summary>Holds the files of a COPY INTO to the same <see cref="LoadRules"/> as copied blobs, and recognises them by content.</summary>
internal sealed class ExternalDeliveries(DatasetCatalog datasets, DeltaSnapshot table, FileListing listing, LoadSchema schema)
{
    private const int ParallelFiles = 2;
    private const int ParallelSmallFiles = 16;
    private const int SmallFileBytes = 1 << 20;

    // As they will be after the commit.
    private readonly Dictionary<string, FileRecord> _records = new(FileRecords.Of(table));
    private readonly ConcurrentDictionary<ObjectInfo, FileFindings> _hashes = new();
    private readonly Dictionary<ObjectInfo, string> _originals = [];
    private readonly LoadOptions _options = LoadOptions.Of(table);

    /// <summary>Whether each new file is read before the load, because an option may reject it.</summary>
    public bool ReadsFirst => _options.Values.Count > 0;

    /// <summary>The names from which <see cref="RecordMovesAsync"/> has moved a record.</summary>
    public List<string> FormerNames { get; } = [];

    public RecordChanges Changes =>
        new([.. FileRecords.Of(table).Keys.Except(_records.Keys)], [.. _records.Values.Except(FileRecords.Of(table).Values)]);

    /// <summary>The name in a record of the file at a mounted path.</summary>
    public static string NameOf(string path) => NameOf(ConnectedStore.FileOf(path));

    /// <summary>Whether a file has changed, and the user has yet to decide on it.</summary>
    public bool IsUndecided(ObjectInfo file) => RecordOf(file)?.Find(FileDefectKind.Changed) is not null;

    /// <summary>Whether the ledger has a loaded version of a file, whatever its position says.</summary>
    public bool WasLoaded(ObjectInfo file) => RecordOf(file)?.IsSkipped() == false;

    /// <summary>Whether only its content can tell if a new version of a file has changed.</summary>
    public bool MayBeUnchanged(ObjectInfo file) => RecordOf(file)?.Hash is not null && ContentHash.IsExact(file);

    /// <summary>Whether a file has the content that was loaded under its name.</summary>
    public async Task<bool> IsUnchangedAsync(ObjectInfo file, CancellationToken ct) => MayBeUnchanged(file)
        && ContentMatcher.Classify(new Delivery(file, await HashAsync(file, ct)) { Name = NameOf(file) }, RecordOf(file))
            == DeliveryKind.Same;

    /// <summary>Records a new version of a loaded file that is not loaded itself.</summary>
    public async Task RecordVersionAsync(ObjectInfo file, bool isUndecided, CancellationToken ct)
    {
        var record = RecordOf(file) ?? NewRecord(file, rows: 0) with { Version = FileRecord.EarlierVersion };
        var hash = (await HashAsync(file, ct)).Hash;
        if (isUndecided != IsUndecided(file)) record = record.With(FileDefectKind.Changed, isUndecided);
        Store(record with { ChangedHash = hash == record.Hash ? null : hash, Bytes = file.Length });
    }

    /// <summary>Those of some new files that <see cref="RecordMovesAsync"/> would read.</summary>
    public List<ObjectInfo> FindPossibleMoves(List<ObjectInfo> files, List<ObjectInfo> changed)
    {
        if (_options.Duplicates == LoadPolicy.Allow) return [];
        var present = listing.Files.Except(changed).Select(NameOf);
        return SimilarTo([.. _records.Values.ExceptBy(present, one => one.Name)], files);
    }

    /// <summary>Records and returns those of some new files whose rows the table has under a former name.</summary>
    /// <param name="files">The new files.</param>
    /// <param name="changed">The files with other content than was loaded, which may have moved.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task<HashSet<ObjectInfo>> RecordMovesAsync(List<ObjectInfo> files, List<ObjectInfo> changed, CancellationToken ct)
    {
        var (candidates, replaced) = (FindPossibleMoves(files, changed), changed.Select(NameOf).ToHashSet());
        if (candidates.Count == 0) return [];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ParallelFiles, CancellationToken = ct };
        await Parallel.ForEachAsync(candidates, parallel, async (file, token) => await HashAsync(file, token));
        var matcher = new ContentMatcher(table, async old => replaced.Contains(old.Name) || await IsGoneAsync(old, ct));
        var moves = await matcher.FindMovesAsync(candidates.Select(one => new Delivery(one, _hashes[one]) { Name = NameOf(one) }), ct);
        foreach (var ((former, delivery), record) in moves.Zip(matcher.RecordsOf(moves)))
        {
            _records.Remove(former);
            FormerNames.Add(former);
            Store(record with { Bytes = delivery.File.Length });
        }

        return [.. moves.Values.Select(delivery => delivery.File)];
    }

    /// <summary>Records files that were loaded before version 1.5, so that they are known when they move.</summary>
    /// <param name="files">The files that are as they were loaded.</param>
    /// <param name="lenient">Reads them although the table's columns have changed since.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <returns>How many are left for the next run.</returns>
    public async Task<int> BackfillAsync(IEnumerable<ObjectInfo> files, LoadSchema lenient, CancellationToken ct)
    {
        // TRUNCATE has removed the records, and replacing an empty table would not remove new ones.
        if (table.Files.Count == 0) return 0;
        var due = files.Where(file => RecordOf(file) is null).OrderByDescending(file => file.LastModified)
            .Take(FileRecords.MaxRecords - _records.Count).ToList();
        var taken = due.TakeWhile(new BackfillBudget().TryTake).ToList();
        foreach (var some in taken.Chunk(ParallelFiles))
        {
            foreach (var record in await Task.WhenAll(some.Select(IdentifyAsync))) Store(record);
        }

        return due.Count - taken.Count;

        async Task<FileRecord> IdentifyAsync(ObjectInfo file)
        {
            var record = NewRecord(file, rows: 0) with { At = file.LastModified, Version = FileRecord.EarlierVersion };
            try
            {
                var (delivery, footer) = await ReadAsync(file, lenient, ct);
                var found = delivery.Findings;
                return record with { Rows = footer.Rows, Hash = found.Hash, TextHash = found.TextHash, LooseHash = found.LooseHash };
            }
            catch (StorageException e) when (FileValidator.IsOfFile(e))
            {
                return record with { Notes = "It was loaded before version 1.5, and can no longer be read as the table's rows." };
            }
        }
    }

    /// <summary>Finds the copies among files that are not read before the load. Only those with another file's size are compared.</summary>
    /// <param name="files">The files that the run would load.</param>
    /// <param name="bad">Those that it skips, with the reasons. It gains the copies.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task FindCopiesAsync(List<ObjectInfo> files, Dictionary<ObjectInfo, string> bad, CancellationToken ct)
    {
        var others = _records.Values.Where(record => !record.IsSkipped()).ExceptBy(files.Select(NameOf), record => record.Name).ToList();
        var sizes = files.Select(file => file.Length).Concat(others.Select(record => record.Bytes)).CountBy(size => size).ToDictionary();
        var similar = files.Where(file => sizes[file.Length] > 1 && !bad.ContainsKey(file)).OrderBy(file => file.Path.Length).ToList();
        var parallel = new ParallelOptions
        {
            MaxDegreeOfParallelism = similar.TrueForAll(file => file.Length <= SmallFileBytes) ? ParallelSmallFiles : ParallelFiles,
            CancellationToken = ct,
        };
        await Parallel.ForEachAsync(similar, parallel, async (file, token) => await HashAsync(file, token));
        var originals = new ContentMatcher.Originals();
        foreach (var record in others) originals.Add(record);
        foreach (var file in similar)
        {
            // Files without rows may well be equal.
            if (originals.Add(NewRecord(file, rows: 1).With(_hashes[file])) is { } original
                && (await ReadAsync(file, schema, ct)).Footer.Rows > 0)
                SkipCopy(file, original, bad);
        }
    }

    /// <summary>Records the other files of a run.</summary>
    /// <param name="files">Those that it would load.</param>
    /// <param name="bad">Those that it skips, with the reasons. It gains those that are rejected here.</param>
    /// <param name="skipsBadFiles">Whether a rejection lets the run go on. A duplicate always does.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task AdmitAsync(List<ObjectInfo> files, Dictionary<ObjectInfo, string> bad, bool skipsBadFiles, CancellationToken ct)
    {
        var read = new Dictionary<Delivery, FileRecord>();
        foreach (var file in files.FindAll(file => ReadsFirst && !bad.ContainsKey(file)))
        {
            try
            {
                var (delivery, footer) = await ReadAsync(file, schema, ct);
                read[delivery] = Describe(delivery, footer);
            }
            catch (IncompatibleColumnsException e) when (skipsBadFiles)
            {
                bad[file] = e.Message;
            }
        }

        StoreUnlessDuplicates(read, bad);
        foreach (var file in bad.Keys.Where(file => RecordOf(file)?.Find(FileDefectKind.Skipped) != SkipOf(file)))
            Store(NewRecord(file, rows: 0) with { Defects = [SkipOf(file)] });
        await WithdrawRemovedAsync(ct);
    }

    // A moved file keeps its size, and a compressed one its name. Any other is flagged as a duplicate once it is read.
    private static List<ObjectInfo> SimilarTo(List<FileRecord> absent, List<ObjectInfo> files)
    {
        var sizes = absent.Select(record => record.Bytes).ToHashSet();
        var names = absent.Select(record => BaseName(record.Name)).Distinct().ToLookup(Unpacked);
        return files.FindAll(file => sizes.Contains(file.Length) || IsRepacked(BaseName(file.Path)));

        bool IsRepacked(string name) => names[Unpacked(name)].Any(former => former != name);

        static string BaseName(string path) => path.Split('/', ':')[^1];

        static string Unpacked(string name) => Packed.Is(name, out var inner) ? inner : name;
    }

    private static bool IsNetCdf(ObjectInfo file) => FileFormat.Of(file.Path) == FileFormat.NetCdf;

    private static string NameOf(ObjectInfo file) => NameOf(file.Path);

    private static string NameOf(ConnectedName name) => $"{name.Connection.ToLowerInvariant()}:{name.Table}";

    private FileRecord NewRecord(ObjectInfo file, long rows) => new(NameOf(file), rows, datasets.Time.GetUtcNow()) { Bytes = file.Length };

    private FileRecord? RecordOf(ObjectInfo file) => _records.GetValueOrDefault(NameOf(file));

    private void Store(FileRecord record) => _records[record.Name] = record;

    private async Task WithdrawRemovedAsync(CancellationToken ct)
    {
        foreach (var record in _records.Values.Where(one => one.IsSkipped() || one.Find(FileDefectKind.Changed) is not null).ToList())
        {
            if (!await IsGoneAsync(record, ct)) continue;
            if (record.IsSkipped()) _records.Remove(record.Name);
            else Store(record.With(FileDefectKind.Changed, isPresent: false));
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
    private void StoreUnlessDuplicates(Dictionary<Delivery, FileRecord> files, Dictionary<ObjectInfo, string> bad)
    {
        var originals = new ContentMatcher.Originals();
        foreach (var record in _records.Values.ExceptBy(files.Values.Select(file => file.Name), file => file.Name)) originals.Add(record);
        foreach (var (delivery, record) in files.OrderBy(file => file.Key.Name.Length))
        {
            if (_options.Duplicates == LoadPolicy.Allow || originals.Add(record) is not { } original) Store(record);
            else SkipCopy(delivery.File, original, bad);
        }
    }

    private void SkipCopy(ObjectInfo file, string original, Dictionary<ObjectInfo, string> bad)
    {
        _originals[file] = original;
        bad[file] = SkipOf(file).Explain(table.Dataset, NewRecord(file, rows: 0));
    }

    private FileDefect SkipOf(ObjectInfo file) => new(FileDefectKind.Skipped, _originals.GetValueOrDefault(file, ""));

    // The job may read only the folder that it names.
    private async Task<bool> IsGoneAsync(FileRecord record, CancellationToken ct)
    {
        var folder = NameOf(listing.Folder.Below(""));
        if (!record.Name.StartsWith(folder, StringComparison.Ordinal)) return false;
        var path = $"{ConnectedStore.MountOf(listing.Folder)}/{record.Name[folder.Length..]}";
        return _options.Ignores(path) || await datasets.Store.FindAsync(DatasetFolders.Container, path, ct) is null;
    }

    // A damaged file has no hash, and its load reports the damage.
    private async Task<FileFindings> HashAsync(ObjectInfo file, CancellationToken ct)
    {
        if (_hashes.TryGetValue(file, out var known)) return known;
        if (IsNetCdf(file)) return _hashes[file] = new(await ContentHash.OfNetCdfAsync(datasets.Store, file, ct));
        try
        {
            if (DatasetFolders.IsDataFile(file.Path))
                return _hashes[file] = new(await ContentHash.OfParquetAsync(datasets.Store, datasets.Footers, file, ct));
            using var folder = TaskFolder.Create();
            await RowFiles.DownloadAsync(datasets.Store, file.Path, file.ETag, file.Length, folder.File("rows"), ct);
            return _hashes[file] = await ContentHash.OfFileAsync(folder.File("rows"), file.Path, ct);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or DamagedFileException or CorruptParquetException)
        {
            return _hashes[file] = FileFindings.None;
        }
    }

    // The footer has the file's own columns, and those of its partition folders.
    private async Task<(Delivery Delivery, ParquetFooter Footer)> ReadAsync(ObjectInfo file, LoadSchema columns, CancellationToken ct)
    {
        var rows = await columns.DescribeAsync([file], ct);
        var planned = rows.Files[0];
        var (delivery, footer) = RowFileVersion.Is(planned.Object.ETag) && !IsNetCdf(file)
            ? await ConvertAsync(file, RowFileVersion.Parse(planned.Object.ETag), ct)
            : (new Delivery(file, await HashAsync(file, ct)), planned.Footer!);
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
        var content = await ContentHash.OfFileAsync(local, file.Path, ct);
        return (new Delivery(file, content.With(converted.Report)), converted.Footer);
    }
}
