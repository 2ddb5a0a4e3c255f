namespace Pipeline.Storage;

/// <summary>The files of a dataset do not have the same columns.</summary>
public sealed class SchemaMismatchException(string message) : StorageException(message);
