using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Loads what was copied into a dataset's folder.</summary>
/// <remarks>
/// Each run works from the folder's state, and not from events: <see cref="ArrivalInspector"/> finds the new files, this class commits
/// those that are Parquet, and <see cref="Imports"/> starts a job for the others. A notification (<see cref="UploadWatch"/>) or the
/// <see cref="ArrivalSweep"/> only decides when. So notifications may be lost, repeated or reordered, and a run may die at any step.
/// The log and the receipts record what is loaded, and the <see cref="UnloadedList"/> what is not.
/// </remarks>
internal sealed class ArrivalLoader(DatasetCatalog catalog, TableCommitter tables, ImportReceipts receipts)
{
    private readonly ArrivalInspector _inspector = new(catalog, receipts);
    private readonly UploadCompleter _completer = new(catalog.Store, catalog, tables, tables.Pseudonyms);

    private IObjectStore Store => catalog.Store;

    /// <summary>Commits the Parquet files that are ready.</summary>
    /// <returns>The folder afterwards; null while the dataset is being deleted.</returns>
    public async Task<ArrivalFolder?> CommitAsync(string dataset, CancellationToken ct) =>
        await _inspector.InspectAsync(dataset, ct) is { } folder ? await CommitAsync(folder, ct) : null;

    /// <summary>Commits the Parquet files that notifications have named. If no named file is new, it lists the folder for others.</summary>
    /// <returns>The folder afterwards; null while the dataset is being deleted.</returns>
    public async Task<ArrivalFolder?> CommitNotifiedAsync(string dataset, CancellationToken ct)
    {
        if (await _inspector.InspectAsync(dataset, new OpenFiles(), ct) is not { } folder) return null;
        return folder.IsListed || folder.HasWork ? await CommitAsync(folder, ct) : await CommitAsync(dataset, ct);
    }

    private async Task<ArrivalFolder?> CommitAsync(ArrivalFolder folder, CancellationToken ct)
    {
        var dataset = folder.Dataset;
        var files = folder.Ready.Where(file => DatasetFolders.IsDataFile(file.Path))
            .OrderBy(file => file.LastModified).ThenBy(file => file.Path, StringComparer.Ordinal).ToArray();
        if (files.Length == 0 && folder.Overwrite.IsEmpty) return folder;

        var hidden = (await tables.Pseudonyms.FindAsync(dataset, ct)).Columns;
        if (hidden.Count > 0) files = await PseudonymiseAsync(folder, files, hidden, ct);
        if (folder.Table is null or { AwaitsColumns: true }) files = await SortAsync(dataset, files, file => file.Path, ct);
        var rejected = new List<(ObjectInfo File, string Error)>();
        await Bisection.CommitAsync(files, some => CommitAsync(folder, some, ct), async (file, error) =>
        {
            if (hidden.Count > 0) await DeleteRejectedAsync(folder, file, ct);
            else rejected.Add((file, error.Message));
        });
        await RejectAsync(folder, rejected, ct);
        await RemoveAsync(dataset, folder.Overwrite, ct);
        return await _inspector.InspectAsync(dataset, folder.IsListed ? null : new OpenFiles(), ct);
    }

    /// <summary>Gives a plain folder its log. Any other first commit takes in all its Parquet files, and fails on a bad one.</summary>
    public async Task AdoptAsync(string dataset, CancellationToken ct)
    {
        if (await tables.FindLogAsync(dataset, ct) is null) await CommitAsync(dataset, ct);
    }

    /// <summary>For a first delivery, puts the files first that most others agree with. Any other stays in its order.</summary>
    public async Task<T[]> SortAsync<T>(string dataset, T[] files, Func<T, string> parquetOf, CancellationToken ct)
    {
        if (files.Length < 2 || await tables.FindLogAsync(dataset, ct) is { AwaitsColumns: false }) return files;
        return LoadRules.MostTypicalFirst(files.Zip(await Concurrent.SelectAsync(files, TryReadFooterAsync, ct)));

        async Task<ParquetFooter?> TryReadFooterAsync(T file)
        {
            try
            {
                var stored = await Store.FindAsync(DatasetFolders.Container, parquetOf(file), ct);
                return stored is null ? null : await catalog.Footers.ReadAsync(stored, ct);
            }
            catch (CorruptParquetException)
            {
                return null;
            }
        }
    }

    private async Task CommitAsync(ArrivalFolder folder, ObjectInfo[] files, CancellationToken ct)
    {
        var copied = await Concurrent.SelectAsync([.. files.Where(file => !DatasetUploads.IsRenamed(file.Path))], DescribeAsync, ct);
        var copies = copied.DistinctBy(copy => copy.Name).ToDictionary(copy => copy.Name);
        var table = folder.Table ?? await tables.AdoptOnlyAsync(folder.Dataset, files, copies, ct);
        var unknown = files.Where(file => !UnloggedFiles.IsKnown(table, DeltaFiles.Describe(folder.Dataset, file))).ToList();
        if (unknown.Count == 0) return;
        var known =
            await new KnownContent(catalog, tables, folder.Dataset)
            .SettleAsync(await tables.FindLogAsync(folder.Dataset, ct), [.. copied.IntersectBy(unknown, one => one.File)], ct);
        unknown = [.. unknown.Except(known.Select(one => one.File))];
        var committer = new UploadCommitter(Store, catalog, tables)
        {
            Overwrite = folder.Overwrite,
            Copies = copies,
            Terms = UploadTerms.None,
        };
        if (unknown.Count > 0) await UploadCompleter.CommitLatestAsync(committer, folder.Dataset, unknown, replace: false, ct);

        async Task<Delivery> DescribeAsync(ObjectInfo file) =>
            new(file, new FileFindings(await ContentHash.OfParquetAsync(catalog.Store, catalog.Footers, file, ct)));
    }

    private async Task<ObjectInfo[]> PseudonymiseAsync(
        ArrivalFolder folder, ObjectInfo[] files, IReadOnlyList<string> columns, CancellationToken ct)
    {
        var replaced = new List<ObjectInfo>();
        foreach (var file in files)
        {
            try
            {
                replaced.Add(await _completer.PseudonymiseAsync(file, columns, ct));
            }
            catch (Exception e) when (UploadCompleter.IsRejection(e))
            {
                await DeleteRejectedAsync(folder, file, ct);
            }
        }

        return [.. replaced.DistinctBy(file => file.Path)];
    }

    // Real values must not stay, in the file or in its error.
    private async Task DeleteRejectedAsync(ArrivalFolder folder, ObjectInfo file, CancellationToken ct)
    {
        if (UnloggedFiles.IsKnown(await tables.FindLogAsync(folder.Dataset, ct), DeltaFiles.Describe(folder.Dataset, file))) return;
        var entry = new UnloadedEntry(DatasetUploads.ShownName(file.Path), file.ETag, UnloadedCause.Rejected, folder.Now);
        await UnloadedList.AddAsync(Store, folder.Dataset, [entry with { IsDeleted = true }], ct);
        await Store.DeleteAsync(file.Container, file.Path, ct);
    }

    // A rejected blob may be the only copy, so it stays. If it has overwritten a file of the table, that one's rows are gone.
    private async Task RejectAsync(ArrivalFolder folder, List<(ObjectInfo File, string Error)> rejected, CancellationToken ct)
    {
        var entries = rejected.ConvertAll(one => new UnloadedEntry(one.File.Path, one.File.ETag, UnloadedCause.Rejected, folder.Now)
        {
            Error = LoadOptions.WithStatements(folder.Dataset, one.Error, one.File.Path),
            Revision = LoadOptions.RevisionOf(folder.Table),
        });
        await UnloadedList.AddAsync(Store, folder.Dataset, entries, ct);
        var files = rejected.ConvertAll(one => DeltaFiles.Describe(folder.Dataset, one.File));
        if (!files.Exists(file => folder.Table?.Files.ContainsKey(file.Key) == true)) return;
        await tables.CommitAsync(folder.Dataset, table =>
        {
            var lost = files.FindAll(file => table?.Files.GetValueOrDefault(file.Key)?.ModificationTime <= file.ModificationTime
                && !UnloggedFiles.IsKnown(table, file));
            var tombstones = lost.ConvertAll(file => table!.Files[file.Key] with { Size = file.Size });
            return lost.Count == 0 ? null : new TableChange("REJECT") { Removed = tombstones, Transactions = Forget(table!, lost, []) };
        }, ct);
    }

    // Needed only if no new file was committed with it.
    private async Task RemoveAsync(string dataset, Overwrite overwrite, CancellationToken ct)
    {
        if (overwrite.IsEmpty) return;
        await tables.CommitAsync(dataset, async table =>
        {
            if (table is null) return null;
            var (removed, rest) = await UploadOrigin.RemoveAsync(Store, tables.Rewriter, table, overwrite.Names, ct, overwrite.Files);
            if (removed.Count == 0) return null;
            var merged = FileRecords.OverwrittenWith(table, removed.Where(file => overwrite.Files.Contains(file.Path)));
            var records = Forget(table, removed, overwrite.Names.Concat(merged));
            return new TableChange("DELETE") { Removed = removed, Added = rest, Transactions = records };
        }, ct);
    }

    private static List<DeltaTransaction> Forget(DeltaSnapshot table, List<DeltaAdd> files, IEnumerable<string> names) =>
        FileRecords.Remove(table, files.Select(UploadOrigin.NameOf).OfType<string>().Concat(names));
}
