using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>
/// The rules of an import of copied blobs. No client waits to retry it, so a bad file is listed and the others are added.
/// </summary>
internal sealed class CopiedBatch(ImportPlan plan, DatasetCatalog catalog, TableCommitter tables, ImportReceipts receipts)
{
    private IObjectStore Store => catalog.Store;

    /// <summary>Reads a part. If it is invalid, its file is rejected, and the job goes on.</summary>
    public async Task<ImportReport> ReadAsync(ImportFile file, Func<Task<ImportReport>> read, CancellationToken ct)
    {
        try
        {
            // Another part may have shown that the file is invalid.
            if (file.Parts == 1 || await FindErrorAsync(file, ct) is null) return await read();
        }
        catch (Exception e) when (Bisection.IsRejection(e))
        {
            if (await FindErrorAsync(file, ct) is null) await RejectAsync(file, e, ct);
        }
        catch (StorageException e) when (e is ObjectNotFoundException or ConditionFailedException)
        {
            // An earlier attempt may have rejected the file, which was then deleted or corrected.
            if (await FindErrorAsync(file, ct) is null) throw;
        }

        return new ImportReport();
    }

    /// <summary>Commits the files that fit the table, and rejects the others.</summary>
    /// <returns>The rejected files with their errors, also those of <see cref="ReadAsync"/>.</returns>
    public async Task<List<(ImportFile File, string Error)>> CommitAsync(
        Func<ImportFile, string> firstPartOf, Func<ImportFile[], Task> commit, CancellationToken ct)
    {
        var loader = new ArrivalLoader(catalog, tables, receipts);
        if (!plan.HasTable) await loader.AdoptAsync(plan.Dataset, ct);
        var errors = plan.Files.Zip(await Concurrent.SelectAsync(plan.Files, file => FindErrorAsync(file, ct), ct))
            .ToDictionary(pair => pair.First.Path, pair => pair.Second);
        var areWanted = await Concurrent.SelectAsync(
            plan.Files, async file => errors[file.Path] is null && await IsCurrentAsync(file, ct), ct);
        var wanted = await loader.SortAsync(plan.Dataset, [.. plan.Files.Where((_, i) => areWanted[i])], firstPartOf, ct);
        await Bisection.CommitAsync(wanted, CommitSomeAsync, async (file, error) =>
        {
            await RejectAsync(file, error, ct);
            errors[file.Path] = await FindErrorAsync(file, ct);
        });
        return [.. plan.Files.Where(file => errors[file.Path] is not null).Select(file => (file, errors[file.Path]!))];

        async Task CommitSomeAsync(ImportFile[] files)
        {
            try
            {
                await commit(files);
            }
            catch (StorageException e) when (e is CorruptParquetException or SchemaMismatchException)
            {
                // The cause may be a Parquet file that has just arrived.
                await loader.AdoptAsync(plan.Dataset, ct);
                await commit(files);
            }
        }
    }

    private async Task<string?> FindErrorAsync(ImportFile file, CancellationToken ct) =>
        await receipts.FindOutcomeAsync(file.Path, ct) is { } outcome && outcome.ETag == file.ETag ? outcome.Error : null;

    // A blob that was replaced belongs to a later batch, whose rows and receipt this one must not overwrite.
    private async Task<bool> IsCurrentAsync(ImportFile file, CancellationToken ct) =>
        (await Store.FindAsync(DatasetFolders.Container, file.Path, ct))?.ETag == file.ETag;

    private async Task RejectAsync(ImportFile file, Exception error, CancellationToken ct)
    {
        if (!await IsCurrentAsync(file, ct)) return;
        if ((await tables.Pseudonyms.FindAsync(plan.Dataset, ct)).Columns.Count == 0)
        {
            var reason = LoadOptions.WithStatements(plan.Dataset, error.Message, file.Path);
            var period = await RejectedPeriod.FindAsync(Store, await tables.FindLogAsync(plan.Dataset, ct), file, ct);
            await receipts.CloseAsync(file.Path, new ImportedFile(file.ETag, reason) { Revision = plan.Revision, Statistics = period }, ct);
            return;
        }

        var entry = new UnloadedEntry(file.Path, file.ETag, UnloadedCause.Rejected, catalog.Time.GetUtcNow()) { IsDeleted = true };
        await UnloadedList.AddAsync(Store, plan.Dataset, [entry], ct);
        await Store.DeleteAsync(DatasetFolders.Container, file.Path, ct);
        await receipts.CloseAsync(file.Path, new ImportedFile(file.ETag, error.Message), ct);
    }
}
