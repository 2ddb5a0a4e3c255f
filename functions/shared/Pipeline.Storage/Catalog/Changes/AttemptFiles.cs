namespace Pipeline.Storage;

/// <summary>The data files of one attempt, which takes over none of another: the two may have computed different rows.</summary>
internal sealed class AttemptFiles(IObjectStore store, FooterReader footers, string dataset) : DataFileWriter(store, footers)
{
    // The next statement on a small table is likely to read what this one has written.
    private const long MaxCachedBytes = 4 << 20;

    private readonly IObjectStore _store = store;
    private readonly FooterReader _footers = footers;
    private readonly List<(ObjectInfo File, ParquetFooter Footer, byte[]? Content)> _written = [];

    /// <summary>Whether it has tried to write a file. That fails if another attempt has written it.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Caches the files, once it is certain that no other attempt will use their names.</summary>
    public void Cache()
    {
        foreach (var (file, footer, content) in _written)
        {
            var logged = DatasetListing.ObjectOf(dataset, DeltaFiles.Describe(dataset, file));
            _footers.Add(logged, footer);
            if (content is not null) _footers.Chunks.Add(logged, footer, content);
        }
    }

    /// <summary>Deletes the files, which no commit will have.</summary>
    public async Task DeleteAsync(CancellationToken ct)
    {
        foreach (var (file, _, _) in _written) await DeltaFiles.DeleteAsync(_store, dataset, file.Path, ct);
        _written.Clear();
    }

    protected override async Task<(ObjectInfo File, ParquetFooter Footer)> StoreAsync(string path, string local, CancellationToken ct)
    {
        HasStarted = true;
        var (file, footer) = await CreateAsync(path, local, ct);
        var isCached = _store.Innermost() is not DirectoryObjectStore
            && _written.Sum(earlier => earlier.File.Length) + file.Length <= MaxCachedBytes;
        _written.Add((file, footer, isCached ? await PortableFile.ReadAllBytesAsync(local, ct) : null));
        return (file, footer);
    }
}
