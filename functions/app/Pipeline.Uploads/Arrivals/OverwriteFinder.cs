using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Finds the rows of a table that a writer has overwritten. Spark deletes their files; Databricks lists them as removed.</summary>
internal sealed class OverwriteFinder(IObjectStore store, ArrivalFolder folder, DeltaSnapshot table)
{
    /// <param name="manifests">The folder's manifests.</param>
    /// <param name="delivering">The markers that commit new files. A file that is missing elsewhere is no writer's overwrite.</param>
    /// <param name="ct">Cancels the search.</param>
    public async Task<Overwrite> FindAsync(CommitManifests manifests, IReadOnlySet<SuccessMarker> delivering, CancellationToken ct)
    {
        if (delivering.Count == 0 && manifests.RemovedPaths.Count == 0) return Overwrite.None;
        var removed = manifests.RemovedPaths.Where(path => manifests.IsRemoved(path, WrittenAt(path))).ToHashSet();
        var removedNames = removed.Select(path => DatasetFolders.DataName(path)[(table.Dataset.Length + 1)..]).ToHashSet();
        var files = new HashSet<string>();
        var names = new HashSet<string>();
        foreach (var file in table.Files.Values)
        {
            var path = DeltaPath.ToObject(table.Dataset, file.Path);
            if (removed.Contains(path) || (!folder.Objects.ContainsKey(path) && delivering.Any(marker => marker.Covers(path))))
            {
                files.Add(file.Path);
            }
            else if (removed.Count > 0 && UploadOrigin.StreamOf(file) is null)
            {
                var parts = await UploadOrigin.PartsAsync(store, table.Dataset, file, ct);
                names.UnionWith(parts.Where(IsRemoved).Select(part => part.Name!));
            }
        }

        return new Overwrite(files, names);

        // A name that is not unique may have been uploaded again since.
        bool IsRemoved(UploadPart part) =>
            part.Name is { } name && removedNames.Contains(name) && CommitManifests.IsOfSpark($"/{name}");
    }

    private DateTimeOffset WrittenAt(string path) => folder.Objects.GetValueOrDefault(path)?.LastModified ?? DateTimeOffset.MinValue;
}
