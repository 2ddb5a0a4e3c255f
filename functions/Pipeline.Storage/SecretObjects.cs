using System.Text;

namespace Pipeline.Storage;

/// <summary>Writes objects that others must not read, in a container of their own.</summary>
internal static class SecretObjects
{
    private const string Marker = "about.txt";

    /// <summary>Writes an object. Where objects are files, nobody but their owner may look into the folder, from before the first secret.</summary>
    /// <param name="store">The store.</param>
    /// <param name="container">The container.</param>
    /// <param name="about">What it has, for people who find it.</param>
    /// <param name="path">The object.</param>
    /// <param name="content">Its bytes.</param>
    /// <param name="condition">What must hold.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task<ObjectInfo> WriteAsync(
        IObjectStore store, string container, string about, string path, ReadOnlyMemory<byte> content, WriteCondition condition, CancellationToken ct)
    {
        if (!OperatingSystem.IsWindows() && store.LocalPath(container, Marker) is null && await TryMarkAsync(store, container, about, ct) is { } marker)
            File.SetUnixFileMode(Path.GetDirectoryName(marker)!, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using var stream = new MemoryStream(content.ToArray());
        return await store.WriteAsync(container, path, stream, condition, ct);
    }

    private static async Task<string?> TryMarkAsync(IObjectStore store, string container, string about, CancellationToken ct)
    {
        if (store.Innermost() is BlobObjectStore or TwoAccountObjectStore) return null;
        using var text = new MemoryStream(Encoding.UTF8.GetBytes(about));
        await store.WriteAsync(container, Marker, text, WriteCondition.None, ct);
        return store.LocalPath(container, Marker);
    }
}
