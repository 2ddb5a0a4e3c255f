using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Simulation;

/// <summary>Files that parameters may name: those of the container <c>datasets</c>. Hosts that read them one after another, and again after
/// a failure, must all read the same: so a run notes the versions that it began with, and is refused others.</summary>
/// <param name="store">Where the files are.</param>
/// <param name="versions">The versions to read, by path; null for those that there are.</param>
public sealed class ProgramInputs(IObjectStore store, IReadOnlyDictionary<string, string>? versions = null)
{
    /// <summary>The largest file that is read, in bytes.</summary>
    public const long MaxBytes = 1L << 30;

    private readonly ConcurrentDictionary<string, string> _opened = new(StringComparer.Ordinal);

    /// <summary>The versions of the files that were opened, by path.</summary>
    internal IReadOnlyDictionary<string, string> Opened => _opened;

    /// <summary>The store, for inputs that are not single files. Pin what is read from it.</summary>
    internal IObjectStore Store => store;

    /// <summary>Records the version of an input.</summary>
    /// <exception cref="StorageException">The run began with another version.</exception>
    internal void Pin(string name, string version)
    {
        if (versions is not null && versions.GetValueOrDefault(name) != version)
            throw new StorageException($"'{name}' has changed since the job started. Submit the job again.");
        _opened[name] = version;
    }

    /// <summary>Whether the run began with an input of this name.</summary>
    internal bool IsPinned(string name) => versions?.ContainsKey(name) == true;

    /// <summary>What the run has found out at its start, so that its hosts need not; null before that.</summary>
    internal T? Recall<T>(string name) where T : class =>
        versions?.GetValueOrDefault($"/{name}") is { } json ? JsonSerializer.Deserialize<T>(json, StoredJson.Options) : null;

    /// <summary>Stores a value with the versions. No path starts with a slash.</summary>
    internal T Remember<T>(string name, T value)
    {
        _opened[$"/{name}"] = JsonSerializer.Serialize(value, StoredJson.Options);
        return value;
    }

    /// <summary>Opens a file.</summary>
    /// <returns>Null where there is none.</returns>
    /// <exception cref="StorageException">It cannot be a file's name, the file is too large, or it has changed since the run began.</exception>
    public async Task<Stream?> OpenAsync(string path, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(DatasetFolders.Container, path, cancellationToken) is not { } info)
            return null;
        if (info.Length > MaxBytes)
            throw new StorageException($"'{path}' is {ByteSize.Format(info.Length)}; the limit is {ByteSize.Format(MaxBytes)}.");
        if (versions is not null && versions.GetValueOrDefault(path) != info.ETag)
            throw new StorageException($"'{path}' has changed since the job started. Submit the job again, and do not modify its files while it runs.");
        var stream = await store.OpenReadAsync(DatasetFolders.Container, path, cancellationToken);
        // What was opened is what was looked at, if it is still the same behind it.
        if ((await store.FindAsync(DatasetFolders.Container, path, cancellationToken))?.ETag != info.ETag)
        {
            await stream.DisposeAsync();
            throw new StorageException($"'{path}' is being written. Try again when it is complete.");
        }
        _opened[path] = info.ETag;
        return path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? Decompression.Gzip(stream) : stream;
    }
}
