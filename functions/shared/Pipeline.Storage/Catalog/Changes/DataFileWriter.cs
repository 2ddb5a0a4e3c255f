namespace Pipeline.Storage;

/// <summary>Stores local Parquet files in a table's folder, where they count once a commit has them.</summary>
/// <remarks>If an earlier attempt has stored a file, that one stays: the caller must produce the same rows in each attempt.</remarks>
internal class DataFileWriter(IObjectStore store, FooterReader footers)
{
    /// <summary>Stores a file, and returns its entry for the log.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="name">The file's name, without partition folders.</param>
    /// <param name="local">The local file.</param>
    /// <param name="partition">The values of the partition columns.</param>
    /// <param name="ct">Cancels the write.</param>
    public async Task<DeltaAdd> AddAsync(
        string dataset, string name, string local, Dictionary<string, string?> partition, CancellationToken ct)
    {
        var (file, footer) = await StoreAsync($"{dataset}/{PartitionFolders.Of(store, dataset, partition)}{name}", local, ct);
        return DeltaFiles.Describe(dataset, file, footer, partition.Select(value => (value.Key, value.Value)));
    }

    protected virtual async Task<(ObjectInfo File, ParquetFooter Footer)> StoreAsync(string path, string local, CancellationToken ct)
    {
        try
        {
            return await CreateAsync(path, local, ct);
        }
        catch (ConditionFailedException)
        {
            var stored = await store.GetAsync(DatasetFolders.Container, path, ct);
            return (stored, await footers.ReadAsync(stored, ct));
        }
    }

    /// <exception cref="ConditionFailedException">The file exists.</exception>
    protected async Task<(ObjectInfo File, ParquetFooter Footer)> CreateAsync(string path, string local, CancellationToken ct)
    {
        var footer = await FooterReader.ReadAsync(local, path, ct);
        await using var content = PortableFile.OpenRead(local);
        return (await store.WriteAsync(DatasetFolders.Container, path, content, WriteCondition.IfAbsent, ct), footer);
    }
}
