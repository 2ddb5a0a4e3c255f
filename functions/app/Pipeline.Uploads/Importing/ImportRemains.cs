using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Removes what an import that was cancelled has written, unless its dataset has it already.</summary>
internal sealed class ImportRemains(IObjectStore store, JobSpecs specs, DatasetListing listing, ImportReceipts receipts, DatasetPseudonyms pseudonyms) : IJobRemains
{
    /// <inheritdoc/>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        if (await specs.FindAsync(jobId, cancellationToken) is not { } json || JobSpec.Parse(json, null) is not { Kind: ImportJobKind.Name } spec) return;
        var dataset = ImportJobKind.Read(spec).Dataset;
        // Its runs are known by the folders of their plans.
        var runs = await store.ListAsync(JobFiles.Container, $"{jobId}/", cancellationToken).Select(f => f.Path.Split('/')).Where(p => p.Length == 3).Select(p => p[1]).Distinct().ToListAsync(cancellationToken);
        await RemovePartsAsync(store, await listing.Log.FindAsync(dataset, cancellationToken), dataset, runs, cancellationToken);
        if ((await pseudonyms.FindAsync(dataset, cancellationToken)).Columns.Count == 0) return;
        // The files have real values, and nobody may come for them any more.
        foreach (var (file, _) in (await receipts.FindAsync(dataset, cancellationToken)).Where(f => f.Note.Started == f.File.ETag))
        {
            await store.DeleteAsync(DatasetFolders.Container, file.Path, cancellationToken);
            await receipts.CloseAsync(file.Path, new ImportedFile(file.ETag, "The import was cancelled."), cancellationToken);
        }
    }

    /// <summary>Deletes the Parquet files of some runs that the table does not know.</summary>
    internal static async Task RemovePartsAsync(
        IObjectStore store, DeltaSnapshot? table, string dataset, List<string> runs, CancellationToken ct)
    {
        foreach (var file in await CopyPins.Of(store).ListOwnAsync(dataset, table, ct))
        {
            if (runs.Exists(run => file.Path.Contains($".import~{run}-", StringComparison.Ordinal))
                && !UnloggedFiles.IsKnown(table, DeltaFiles.Describe(dataset, file)))
                await store.DeleteAsync(DatasetFolders.Container, file.Path, ct);
        }
    }
}
