namespace Pipeline.Storage;

/// <summary>A name that no store takes: see <see cref="ObjectName"/> for the rules.</summary>
public sealed class InvalidObjectNameException(string message) : StorageException(message);
