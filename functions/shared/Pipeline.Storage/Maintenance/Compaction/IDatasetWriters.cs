namespace Pipeline.Storage;

/// <summary>Knows datasets to which small files are added all the time, so that it is worth to look after them often.</summary>
public interface IDatasetWriters
{
    /// <summary>The datasets, by name.</summary>
    Task<IReadOnlyList<string>> DatasetsAsync(CancellationToken cancellationToken);
}
