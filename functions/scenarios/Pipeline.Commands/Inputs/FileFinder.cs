using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Resolves the globs of one spec.</summary>
internal interface IFileFinder
{
    /// <summary>Where it searches, for an error.</summary>
    string Where { get; }

    Task<List<InputFile>> FindAsync(string pattern, CancellationToken ct);
}

/// <summary>Finds the files that came with a job or from earlier ones, or else those in a dataset's folder.</summary>
/// <param name="store">The store.</param>
/// <param name="files">The job's files.</param>
/// <param name="admitted">What the spec names as its inputs. A task's values cannot lead to another dataset.</param>
internal sealed class StoredFileFinder(IObjectStore store, FileIndex files, IReadOnlyList<string> admitted) : IFileFinder
{
    private readonly Dictionary<string, FileIndex> _datasets = [];

    public string Where => "neither beside the spec nor in a dataset's folder";

    public async Task<List<InputFile>> FindAsync(string pattern, CancellationToken ct)
    {
        var found = files.Find(pattern);
        if (found.Count > 0 || CommandPlanner.DatasetOf(pattern) is not { } dataset || !admitted.Contains(DataUse.Dataset(dataset)))
            return found;
        if (!_datasets.TryGetValue(dataset, out var raw))
        {
            // A table's folder also holds the files of its earlier versions, so those are not matched.
            raw = _datasets[dataset] = new FileIndex(await store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct)
                .Where(blob => DatasetFolders.IsFileByName(blob.Path) && !DatasetFolders.IsHiddenFile(blob.Path))
                .Select(blob => InputFile.Of(blob.Path, blob)).ToListAsync(ct));
        }
        return raw.Find(pattern);
    }
}

/// <summary>Finds files in the folder of a job that runs in place. Their sizes and times stand for their contents.</summary>
internal sealed class InPlaceFileFinder(string folder) : IFileFinder
{
    public string Where => $"in {folder}";

    public Task<List<InputFile>> FindAsync(string pattern, CancellationToken ct)
    {
        try
        {
            return Task.FromResult(new FileGlob(pattern).Find(folder)
                .ConvertAll(path => new InputFile(path, null, 0, 0) { Checksum = LocalFiles.VersionOf(Path.Combine(folder, path)) }));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new SpecException("/inPlace", $"Cannot search for '{pattern}': {e.Message}");
        }
    }
}
