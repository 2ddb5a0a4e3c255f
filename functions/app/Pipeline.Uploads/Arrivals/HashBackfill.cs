using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Records the hashes of copied files that were loaded before version 1.5, so that moving them counts nothing twice.</summary>
/// <remarks>One instance serves one sweep, and reads only so much in it.</remarks>
internal sealed class HashBackfill(DatasetCatalog catalog, TableCommitter tables)
{
    private const int ParallelFiles = 4;

    // To read more would hold up the sweep for minutes.
    private const long MaxTextBytes = 4L << 30;

    private readonly BackfillBudget _budget = new();

    /// <summary>Returns false if files are left for the next sweep.</summary>
    public async Task<bool> RunAsync(ArrivalFolder folder, CancellationToken ct)
    {
        if (folder.Table is not { } table || !TableRules.IsMaintained(table) || table.Files.Count == 0) return true;
        var records = FileRecords.Of(table);
        var blobs = folder.Delivered.Except(folder.Ready).Except(folder.Importing.Select(one => one.File))
            .Where(file => CanHash(file) && records.GetValueOrDefault(Delivery.NameOf(file.Path))?.Hash is null).ToList();
        if (blobs.Exists(file => DatasetUploads.IsOfOtherWriter(file.Path)))
        {
            // Without a marker of Spark's, such a file is no delivery: a Delta writer has committed it, perhaps in a compaction.
            var markers = await SuccessMarkers.ReadAsync(catalog.Store, folder.Dataset, folder.Objects, ct);
            blobs.RemoveAll(file => DatasetUploads.IsOfOtherWriter(file.Path) && markers.Above(file.Path) is null);
        }

        if (blobs.Count == 0 || records.Count >= FileRecords.MaxRecords) return true;

        var unhashed = await FileRecords.WithoutHashAsync(catalog.Store, table, ct);
        var due = blobs.Where(file => unhashed.ContainsKey(Delivery.NameOf(file.Path))).OrderByDescending(file => file.LastModified)
            .Take(FileRecords.MaxRecords - records.Count).ToList();
        var taken = due.TakeWhile(_budget.TryTake).ToList();
        var hashes = new Dictionary<string, string>();
        foreach (var some in taken.Chunk(ParallelFiles))
        {
            foreach (var (file, hash) in some.Zip(await Task.WhenAll(some.Select(file => HashAsync(file, ct)))))
                hashes[Delivery.NameOf(file.Path)] = hash;
        }

        if (hashes.Count > 0) await tables.CommitAsync(folder.Dataset, latest => ChangeAsync(latest, table, hashes, ct), ct);
        return taken.Count == due.Count;
    }

    private static bool CanHash(ObjectInfo file) => ArrivalFolder.IsCandidate(file.Path) && !DatasetUploads.IsRenamed(file.Path)
        && (DatasetFolders.IsDataFile(file.Path) || (TableFile.MayBe(file.Path) && file.Length <= MaxTextBytes));

    private async Task<string> HashAsync(ObjectInfo file, CancellationToken ct)
    {
        if (DatasetFolders.IsDataFile(file.Path)) return await ContentHash.OfParquetAsync(catalog.Store, catalog.Footers, file, ct);
        // It may be larger than the disk.
        if (file.Length > ImportActivities.PartBytes && !Packed.Is(file.Path, out _))
        {
            return await BlockHash.OfRangeAsync(
                (offset, block) => catalog.Store.ReadRangeAsync(file.Container, file.Path, offset, block, file.ETag, ct), 0, file.Length);
        }

        using var folder = TaskFolder.Create();
        await RowFiles.DownloadAsync(catalog.Store, file.Path, file.ETag, file.Length, folder.File("rows"), ct);
        try
        {
            return (await ContentHash.OfFileAsync(folder.File("rows"), file.Path, ct)).Hash!;
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or DamagedFileException)
        {
            // Earlier versions loaded truncated archives. A moved one is rejected, so its hash only has to differ from all others.
            return ContentHash.Of($"{file.Path} {file.ETag}");
        }
    }

    private async Task<TableChange?> ChangeAsync(
        DeltaSnapshot? latest, DeltaSnapshot seen, Dictionary<string, string> hashes, CancellationToken ct)
    {
        if (latest?.Metadata.Id != seen.Metadata.Id) return null;
        var hashed = (await FileRecords.WithoutHashAsync(catalog.Store, latest, ct)).Values.Where(file => hashes.ContainsKey(file.Name))
            .Select(file => file with { Hash = hashes[file.Name] }).ToList();
        return hashed.Count == 0 ? null : new TableChange("OPTIMIZE")
        {
            DataChange = false,
            Transactions = FileRecords.ReplaceAll(latest, FileRecords.After(latest, [], hashed)),
        };
    }
}
