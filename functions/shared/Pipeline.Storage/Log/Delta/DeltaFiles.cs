namespace Pipeline.Storage;

/// <summary>Adds and removes the data files of tables.</summary>
internal static class DeltaFiles
{
    /// <summary>Says of a data file what the log needs to know.</summary>
    public static DeltaAdd Describe(
        string dataset, ObjectInfo file, ParquetFooter footer, IEnumerable<(string Column, string? Value)> partition) =>
        Describe(dataset, file) with
        {
            PartitionValues = partition.ToDictionary(p => p.Column, p => p.Value),
            Stats = DeltaStatistics.Write(footer),
            Footer = footer,
        };

    /// <summary>Identifies a file without reading it.</summary>
    public static DeltaAdd Describe(string dataset, ObjectInfo file) => new()
    {
        Path = DeltaPath.FromObject(dataset, file.Path),
        Size = file.Length,
        ModificationTime = file.LastModified.ToUnixTimeMilliseconds(),
    };

    /// <summary>The action that removes a file.</summary>
    public static DeltaAction Removal(DeltaAdd file, bool dataChange, long now) => new()
    {
        Remove = new DeltaRemove
        {
            Path = file.Path,
            // A file that is newer than its tombstone was uploaded again, and the store's clock may be ahead.
            DeletionTimestamp = Math.Max(now, file.ModificationTime),
            DataChange = dataChange,
            ExtendedFileMetadata = true,
            PartitionValues = file.PartitionValues,
            Size = file.Size,
            DeletionVector = file.DeletionVector,
            Tags = file.Tags,
        },
    };

    /// <summary>Deletes a data file, with the list of its rows' origins.</summary>
    public static async Task DeleteAsync(IObjectStore store, string dataset, string path, CancellationToken ct)
    {
        await store.DeleteAsync(DatasetFolders.Container, DatasetFolders.OriginsOf(dataset, path), ct);
        await store.DeleteAsync(DatasetFolders.Container, path, ct);
    }
}
