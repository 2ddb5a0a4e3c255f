using System.Text;

namespace Pipeline.Storage;

/// <summary>Writes objects that others must not read, in a container of their own.</summary>
internal static class SecretObjects
{
    private const string Marker = "about.txt";

    /// <summary>The containers of keys, their hashes, and subject requests. In a directory, only their owner may read them.</summary>
    public static IReadOnlySet<string> Containers { get; } =
        new HashSet<string>(StringComparer.Ordinal) { "access", "grid-secrets", "pseudonym-keys", "subject-requests", "subject-secrets" };

    /// <summary>Restricts the secrets in a directory that an earlier release wrote, or that was copied without its modes.</summary>
    /// <param name="root">The store's directory.</param>
    public static void Restrict(string root)
    {
        var all = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (var folder in Containers.Select(container => Path.Combine(root, container)).Where(Directory.Exists))
        {
            // A grid has a file per volunteer: they are only listed if the top level is too open.
            var top = Directory.EnumerateFileSystemEntries(folder, "*", new EnumerationOptions()).Append(folder);
            if (!top.Aggregate(false, (any, path) => OwnerOnly.Restrict(path) | any)) continue;
            foreach (var path in Directory.EnumerateFileSystemEntries(folder, "*", all)) OwnerOnly.Restrict(path);
        }
    }

    /// <summary>Writes an object. In a directory, a note beside it says what the container holds.</summary>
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
        if (store.Innermost() is DirectoryObjectStore && store.LocalPath(container, Marker) is null)
            await store.WriteAsync(container, Marker, new MemoryStream(Encoding.UTF8.GetBytes(about)), WriteCondition.None, ct);

        using var stream = new MemoryStream(content.ToArray());
        return await store.WriteAsync(container, path, stream, condition, ct);
    }
}
