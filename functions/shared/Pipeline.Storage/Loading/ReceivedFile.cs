namespace Pipeline.Storage;

/// <summary>Copies the body of an upload to the local disk, and examines it there.</summary>
internal static class ReceivedFile
{
    public static async Task<FileStream> CopyAsync(Stream content, TaskFolder folder, string target, CancellationToken ct)
    {
        var file = new FileStream(folder.File("upload"), new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = PortableFile.WithAll,
            Options = FileOptions.Asynchronous,
            BufferSize = 0,
        });
        try
        {
            await content.CopyToAsync(file, ct);
            return file;
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            await file.DisposeAsync();
            throw new StorageFullException($"'{target}'", $"the disk of '{folder.Path}'", e);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    public static async Task<bool> IsSameAsync(IObjectStore store, ObjectInfo there, FileStream file, CancellationToken ct)
    {
        if (there.Length != file.Length) return false;
        var (ours, theirs) = (new byte[1 << 20], new byte[1 << 20]);
        file.Position = 0;
        for (var offset = 0L; offset < there.Length; offset += ours.Length)
        {
            var count = await file.ReadAtLeastAsync(ours, ours.Length, throwOnEndOfStream: false, ct);
            if (await store.ReadRangeAsync(there.Container, there.Path, offset, theirs.AsMemory(0, count), null, ct) != count
                || !ours.AsSpan(0, count).SequenceEqual(theirs.AsSpan(0, count)))
            {
                file.Position = 0;
                return false;
            }
        }

        return true;
    }

    public static async Task CheckAsync(INamedFileFormat format, Stream file, string target, CancellationToken ct)
    {
        file.Position = 0;
        try
        {
            await format.CheckAsync(file, ct);
        }
        catch (FormatException e)
        {
            throw new DamagedFileException(target, e.Message, e);
        }
    }

    // Hive, Athena and others leave the extension out, or write .parq: what is Parquet begins so.
    public static async Task CheckIsParquetAsync(string dataset, string path, FileStream file, CancellationToken ct)
    {
        if (path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)) return;
        var magic = new byte[4];
        file.Position = 0;
        var isParquet = await file.ReadAtLeastAsync(magic, magic.Length, throwOnEndOfStream: false, ct) == magic.Length
            && magic.AsSpan().SequenceEqual("PAR1"u8);
        if (!isParquet)
            throw new InvalidObjectNameException($"'{path}' cannot be added to dataset '{dataset}': "
                + "it is neither Parquet nor delimited text (.csv, .tsv). Convert it to one of these. "
                + $"To store it unchanged for a grid's module, add '{AsIsFiles.Suffix}' to its path.");
    }
}
