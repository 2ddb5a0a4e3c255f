namespace Pipeline.Storage;

/// <summary>An upload that needs a dataset without rows has found some.</summary>
internal sealed class DatasetNotEmptyException(string dataset)
    : StorageException($"The dataset '{dataset}' already has data. Choose another name, append to it, or replace it.");
