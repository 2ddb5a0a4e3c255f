using System.Formats.Tar;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;
using Listing = System.Collections.Generic.Dictionary<string, (long Length, System.DateTime Modified)>;

namespace Pipeline.Commands;

/// <summary>A host's checkpoint folder or file. A snapshot holds what the host has written and deleted since it was restored.</summary>
internal sealed class CheckpointFolder(string path, bool createsFolder = true)
{
    public const string Deleted = "deleted.json";
    public const string Files = "files/";

    /// <summary>The name, in a snapshot, of a checkpoint that is one file.</summary>
    public const string Itself = ".";

    // For each file that the restore has written or deleted, whether this host had done so too.
    private readonly Dictionary<string, bool> _isOwn = [];
    private Listing _restored = [];

    public string Path => path;

    /// <summary>The full paths that the restore has written or deleted only because other hosts had.</summary>
    public IEnumerable<string> Foreign => _isOwn.Where(file => !file.Value).Select(file => FileOf(file.Key));

    public static bool AreSame(Listing? a, Listing? b) =>
        a is not null && b is not null && a.Count == b.Count && a.All(file => b.GetValueOrDefault(file.Key) == file.Value);

    /// <summary>Gives it the files of all hosts, as a shared file system would. Where they wrote the same path, its own wins.</summary>
    public async Task<Listing> RestoreAsync(IObjectStore store, Checkpoint checkpoint, int host, CancellationToken ct)
    {
        Directory.CreateDirectory(createsFolder && !File.Exists(path) ? path : System.IO.Path.GetDirectoryName(path)!);
        foreach (var layer in checkpoint.Layers)
        {
            var written = new HashSet<string>();
            foreach (var (writer, snapshot) in layer.Index().Where(part => part.Item is not null).OrderBy(part => part.Index == host))
            {
                await using var tar = new TarReader(await store.OpenReadAsync(JobFiles.Container, snapshot!, ct));
                while (await tar.GetNextEntryAsync(copyData: false, ct) is { } entry)
                    await RestoreAsync(entry, isOwn: writer == host, written, ct);
            }
        }
        return _restored = List() ?? [];
    }

    /// <summary>The files as they are now; null if one was removed meanwhile.</summary>
    public Listing? List()
    {
        try
        {
            if (new FileInfo(path) is { Exists: true } single)
                return new Listing { [Itself] = (single.Length, single.LastWriteTimeUtc) };
            if (!Directory.Exists(path))
                return [];
            var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
            return new DirectoryInfo(path).EnumerateFiles("*", options)
                .ToDictionary(file => System.IO.Path.GetRelativePath(path, file.FullName), file => (file.Length, file.LastWriteTimeUtc));
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Writes a snapshot. False if the folder has changed meanwhile.</summary>
    public async Task<bool> TryPackAsync(Listing listing, string target, CancellationToken ct)
    {
        try
        {
            await using var tar = new TarWriter(File.Create(target));
            using var deleted = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(_restored.Keys.Except(listing.Keys)));
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, Deleted) { DataStream = deleted }, ct);
            foreach (var (name, stamp) in listing.Where(file => _restored.GetValueOrDefault(file.Key) != file.Value))
            {
                await using var content = stamp.Length == 0 ? new MemoryStream() : Posix.OpenUnlocked(FileOf(name));
                await tar.WriteEntryAsync(TaskArchive.FileEntry(Files + name, new FileInfo(FileOf(name)), content), ct);
            }
        }
        catch (IOException) when (!AreSame(listing, List()))
        {
            return false;
        }
        return AreSame(listing, List());
    }

    private async Task RestoreAsync(TarEntry entry, bool isOwn, HashSet<string> written, CancellationToken ct)
    {
        if (entry.Name == Deleted)
        {
            var names = await JsonSerializer.DeserializeAsync<string[]>(entry.DataStream!, cancellationToken: ct);
            foreach (var deleted in names!.Except(written))
            {
                _isOwn[deleted] = isOwn;
                if (File.Exists(FileOf(deleted)))
                    PortableFile.Delete(FileOf(deleted));
            }
            return;
        }
        var name = entry.Name[Files.Length..];
        written.Add(name);
        _isOwn[name] = isOwn || (_isOwn.GetValueOrDefault(name) && File.Exists(FileOf(name)));
        await using (var file = LocalFiles.Create(FileOf(name)))
            await (entry.DataStream ?? Stream.Null).CopyToAsync(file, ct);
        File.SetLastWriteTimeUtc(FileOf(name), entry.ModificationTime.UtcDateTime);
    }

    private string FileOf(string name)
    {
        if (name == Itself)
            return path;
        return FileGlob.Fault(name) is { } fault
            ? throw new CommandException($"The checkpoint is damaged: {fault}")
            : System.IO.Path.Combine(path, name);
    }
}
