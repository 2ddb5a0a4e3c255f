using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Deletes datasets and their files.</summary>
public sealed class DatasetRemover(IObjectStore store, DatasetListing listing, TableCommitter tables)
{
    /// <summary>Deletes a dataset. Jobs that read it fail, and say so.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task RemoveAsync(string dataset, CancellationToken cancellationToken)
    {
        if (!await tables.DeleteAsync(dataset, cancellationToken))
            throw new NotFoundException("dataset", dataset, "/api/datasets");
    }

    /// <summary>Deletes a file. Of a dataset with versions it leaves the latest one, and goes when no version needs it any more.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task RemoveFileAsync(string dataset, string path, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(dataset);
        var target = $"{dataset}/{path}";
        ObjectName.CheckPath(target);
        var isKnown = false;
        if (!DeltaPath.IsOfLog(target) && await listing.Log.FindAsync(dataset, cancellationToken) is not null)
        {
            await tables.CommitAsync(dataset, table =>
            {
                var files = table?.Files.Values.Where(f => DeltaPath.ToObject(dataset, f.Path) is var file && (file == target || DatasetUploads.ShownName(file) == target)).ToList() ?? [];
                isKnown |= files.Count > 0;
                return files.Count == 0 ? null : new TableChange("DELETE") { Removed = files };
            }, cancellationToken);
        }

        if (!isKnown && (DeltaPath.IsOfLog(target) || !await store.DeleteAsync(DatasetFolders.Container, target, cancellationToken)))
            throw new NotFoundException($"Dataset '{dataset}' has no file '{path}'. GET /api/datasets/{dataset}/files lists its files.");
    }
}
