namespace Pipeline;

/// <summary>A file cannot be renamed atomically, because source and target are on different file systems.</summary>
internal sealed class CrossDeviceException(string message) : IOException(message);
