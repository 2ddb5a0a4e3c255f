namespace Pipeline.Storage;

/// <summary>There is no dataset of that name, or it has no Parquet files.</summary>
public sealed class DatasetNotFoundException(string message) : StorageException(message)
{
    /// <summary>The plain view that has the name; null if none has.</summary>
    internal Sql.ViewDefinition? View { get; init; }
}
