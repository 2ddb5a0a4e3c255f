using Pipeline.Storage;

namespace Pipeline.Grid.Volunteers;

/// <summary>The container of what must not be read by others: the project's private key and the hashes of tokens.</summary>
internal static class SecretContainer
{
    public const string Name = "grid-secrets";

    private const string About = "The project's signing key, and the hashes of volunteers' tokens. Keep this private.\n";

    /// <inheritdoc cref="SecretObjects.WriteAsync"/>
    public static Task<ObjectInfo> WriteAsync(IObjectStore store, string path, ReadOnlyMemory<byte> content, WriteCondition condition, CancellationToken cancellationToken) =>
        SecretObjects.WriteAsync(store, Name, About, path, content, condition, cancellationToken);
}
