using System.Security.Cryptography;
using Pipeline.Commands;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>What a task has done to a path.</summary>
internal abstract record Change(string Path)
{
    /// <summary>A file, whose content waits in <paramref name="Download"/>.</summary>
    internal sealed record Written(string Path, string Download) : Change(Path);

    internal sealed record Linked(string Path, string Target) : Change(Path);

    internal sealed record NewFolder(string Path) : Change(Path);

    internal sealed record Deleted(string Path) : Change(Path);
}

/// <summary>Applies changes to a local folder.</summary>
/// <param name="root">The folder.</param>
/// <param name="sent">What the programs have seen of it. Nothing else is deleted.</param>
/// <param name="keepsUnseen">Whether a file that they have not seen is renamed instead of being overwritten.</param>
internal sealed class FolderUpdate(string root, Manifest sent, bool keepsUnseen)
{
    private readonly Dictionary<string, ManifestFile> _files = sent.Files.ToDictionary(file => file.Path);
    private readonly HashSet<string> _folders = [.. sent.Folders];

    public List<string> Saved { get; } = [];

    public List<string> Deleted { get; } = [];

    /// <summary>What a program has deleted, but is here in another version.</summary>
    public List<string> NotDeleted { get; } = [];

    /// <summary>The files with other content that the programs have not seen: their new names if they were kept.</summary>
    public List<string> Displaced { get; } = [];

    public void Apply(List<Change> changes)
    {
        // A folder comes after its entries.
        foreach (var path in changes.OfType<Change.Deleted>().Select(gone => gone.Path).Distinct().OrderDescending(StringComparer.Ordinal))
            Delete(path);
        foreach (var folder in changes.OfType<Change.NewFolder>())
            Directory.CreateDirectory(Path.Combine(root, folder.Path));
        foreach (var file in changes.OfType<Change.Written>())
        {
            var target = MakeRoom(file.Path, local => HaveSameContent(local, file.Download));
            // A link that was sent as its content stays a link.
            PortableFile.Replace(file.Download, _files.ContainsKey(file.Path) ? LocalFiles.Resolve(target).FullName : target);
        }
        foreach (var link in changes.OfType<Change.Linked>())
        {
            if (!LocalFiles.IsInnerLink(link.Path, link.Target) || LocalFiles.Ancestors(link.Path).Any(path => LinkOf(path) is not null))
                throw new InvalidDataException($"The link '{link.Path}' may lead out of the folder.");
            var target = MakeRoom(link.Path, _ => LinkOf(link.Path) == link.Target);
            PortableFile.Delete(target);
            File.CreateSymbolicLink(target, link.Target);
        }
    }

    private static bool HaveSameContent(string local, string download)
    {
        if (LocalFiles.Resolve(local) is not { Exists: true } file || file.Length != new FileInfo(download).Length)
            return false;
        using Stream one = LocalFiles.OpenRead(local), other = LocalFiles.OpenRead(download);
        return SHA256.HashData(one).AsSpan().SequenceEqual(SHA256.HashData(other));
    }

    private string? LinkOf(string path) => new FileInfo(Path.Combine(root, path)).LinkTarget;

    private bool IsAsSent(string path)
    {
        if (sent.Links.TryGetValue(path, out var target))
            return LinkOf(path) == target;
        return _files.TryGetValue(path, out var file) && LocalFiles.Resolve(Path.Combine(root, path)) is { Exists: true } local
            && local.Length == file.Length && local.LastWriteTimeUtc == file.Modified;
    }

    private void Delete(string path)
    {
        var target = Path.Combine(root, path);
        if (!Path.Exists(target))
            return;
        if (_folders.Contains(path) || IsAsSent(path))
            LocalFiles.Delete(target);
        (Path.Exists(target) ? NotDeleted : Deleted).Add(path);
    }

    private string MakeRoom(string path, Func<string, bool> isSame)
    {
        var target = Path.Combine(root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        Saved.Add(path);
        if (!File.Exists(target) || IsAsSent(path) || isSame(target))
            return target;
        var suffix = "";
        if (keepsUnseen)
        {
            suffix = Enumerable.Range(1, int.MaxValue).Select(number => $".~{number}~").First(end => !Path.Exists(target + end));
            PortableFile.Move(target, target + suffix);
        }
        Displaced.Add(path + suffix);
        return target;
    }
}
