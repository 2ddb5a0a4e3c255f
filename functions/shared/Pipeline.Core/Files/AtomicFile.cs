namespace Pipeline;

/// <summary>Writes files whole or not at all, which only their owner may read.</summary>
internal static class AtomicFile
{
    /// <summary>Replaces a file; a process that is killed leaves the old one.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        var temporary = WriteTemporary(path, content);
        try
        {
            PortableFile.Replace(temporary, path);
        }
        finally
        {
            PortableFile.Delete(temporary);
        }
    }

    /// <summary>Creates a file.</summary>
    /// <returns>False where there is one: of several that create it at once, one succeeds.</returns>
    public static bool TryCreate(string path, ReadOnlySpan<byte> content)
    {
        var temporary = WriteTemporary(path, content);
        try
        {
            return DurableFolder.TryMoveNew(temporary, path);
        }
        finally
        {
            PortableFile.Delete(temporary);
        }
    }

    /// <summary>The bytes of a file; null where there is none.</summary>
    public static byte[]? TryRead(string path)
    {
        try
        {
            return PortableFile.ReadAllBytes(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static string WriteTemporary(string path, ReadOnlySpan<byte> content)
    {
        // A name of its own: several may write the same file at once.
        var temporary = $"{path}.{Guid.NewGuid():n}.tmp";
        try
        {
            using var file = OwnerOnly.CreateFile(temporary);
            file.Write(content);
            file.Flush(flushToDisk: true);
            return temporary;
        }
        catch (IOException)
        {
            PortableFile.Delete(temporary); // The disk is full, say.
            throw;
        }
    }
}
