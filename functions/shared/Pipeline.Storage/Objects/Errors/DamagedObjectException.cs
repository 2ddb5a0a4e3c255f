namespace Pipeline.Storage;

/// <summary>An object that the app has written is no longer what it was.</summary>
/// <param name="container">The container.</param>
/// <param name="path">The path in it.</param>
/// <param name="innerException">What revealed it.</param>
public sealed class DamagedObjectException(string container, string path, Exception innerException)
    : StorageException($"'{path}' in container '{container}' is corrupt. Restore it from a backup, or delete it.", innerException);
