namespace Pipeline.Storage;

/// <summary>There is no object of that name.</summary>
public sealed class ObjectNotFoundException(string container, string path, Exception? innerException = null)
    : StorageException($"There is no object '{path}' in container '{container}'.{RemedyFor(container, path)}", innerException)
{
    internal const string MissingFileRemedy = "Copy it there again, or remove its rows with 'pipeline datasets delete NAME --file PATH'.";

    /// <summary>The container that was asked.</summary>
    public string Container { get; } = container;

    /// <summary>The path that was asked for.</summary>
    public string Path { get; } = path;

    // A copied Parquet blob is one of its table's data files, which whoever deletes it may not expect.
    private static string RemedyFor(string container, string path) =>
        container == DatasetFolders.Container && DatasetFolders.IsDataFile(path) && !ConnectedName.Is(path.Split('/')[0])
            ? $" {MissingFileRemedy}" : "";
}
