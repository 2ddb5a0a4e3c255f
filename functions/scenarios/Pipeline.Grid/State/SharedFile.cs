namespace Pipeline.Grid.Scheduling;

/// <summary>A file that many work units read.</summary>
/// <param name="Name">The name that the application uses for it.</param>
/// <param name="Path">Its path in the container <c>grid</c>.</param>
/// <param name="Length">Its size in bytes.</param>
/// <param name="Sha256">Its SHA-256, in lower-case hexadecimal.</param>
public sealed record SharedFile(string Name, string Path, long Length, string Sha256);
