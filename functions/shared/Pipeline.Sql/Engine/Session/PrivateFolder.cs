using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Sql;

/// <summary>
/// The one folder that a pooled database can reach. A session's inputs are linked into it, its outputs are moved out of it, and it is
/// emptied for the next. The links are hard ones, because DuckDB judges a symbolic link by its target.
/// </summary>
internal sealed class PrivateFolder : IDisposable
{
    // To copy more would take longer than to open a database that reads the files in place.
    private const long MaxCopiedBytes = 8 << 20;

    private readonly Dictionary<string, string> _originals = [];
    private long _copiedBytes;

    public string Root { get; } = ProcessFolder.Shared.CreateChild();

    /// <summary>Whether it has folders for partitions, which take long to remove.</summary>
    public bool HasPartitions { get; private set; }

    public string SpillPath => Path.Combine(Root, "spill");

    /// <summary>
    /// Links a file, or copies it where that is not possible. Its name lasts as long as its version, for the cache of footers.
    /// </summary>
    /// <param name="path">The file.</param>
    /// <param name="withPartitions">Whether the new path needs its folders named <c>key=value</c>.</param>
    /// <param name="limitsCopies">Whether it fails rather than copy much.</param>
    /// <exception cref="IOException">That has failed.</exception>
    public string Add(string path, bool withPartitions, bool limitsCopies)
    {
        var target = File.ResolveLinkTarget(path, returnFinalTarget: true);
        var file = new FileInfo(target?.FullName ?? path);
        var version = Encoding.UTF8.GetBytes($"{path}\0{file.Length}\0{file.LastWriteTimeUtc.Ticks}");
        var partitions = withPartitions ? path.Split(Path.DirectorySeparatorChar)[..^1].Where(name => name.Contains('=')) : [];
        var folder = Path.Combine([Root, .. partitions]);
        HasPartitions |= folder != Root;
        if (folder != Root) Directory.CreateDirectory(folder);
        var link = Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(version).AsSpan(0, 16)));
        if (!_originals.TryAdd(link, path)) PortableFile.Delete(link);
        if (target is null && DurableFolder.TryLink(path, link)) return link;

        _copiedBytes += file.Length;
        if (limitsCopies && _copiedBytes > MaxCopiedBytes) throw new IOException($"'{path}' cannot be linked.");
        File.Copy(path, link);
        return link;
    }

    /// <summary>The place where a file or a folder is written before <see cref="Publish"/>.</summary>
    public string Stage(string target)
    {
        var staged = Path.Combine(Root, $"output-{SqlText.Number(_originals.Count)}-");
        _originals.Add(staged, Path.TrimEndingDirectorySeparator(target));
        return staged;
    }

    /// <summary>Moves an output to its target. A folder's files join those that are there.</summary>
    public void Publish(string staged)
    {
        var target = _originals[staged];
        if (File.Exists(staged))
        {
            PortableFile.Replace(staged, target);
        }
        else if (!Directory.Exists(target) && target.StartsWith(Path.GetDirectoryName(Root)!, StringComparison.Ordinal))
        {
            PortableFile.MoveFolder(staged, target);
        }
        else
        {
            foreach (var file in Directory.GetFiles(staged, "*", SearchOption.AllDirectories))
            {
                var moved = target + file[staged.Length..];
                Directory.CreateDirectory(Path.GetDirectoryName(moved)!);
                PortableFile.Replace(file, moved);
            }
        }
    }

    /// <summary>A message with the paths that the session's user knows.</summary>
    public string WithOriginalPaths(string message) =>
        _originals.Aggregate(message, (text, path) => text.Replace(path.Key, path.Value, StringComparison.Ordinal));

    /// <summary>Removes all that is in it. Returns false if that fails, or if the database has spilled.</summary>
    public bool TryClear()
    {
        _originals.Clear();
        _copiedBytes = 0;
        HasPartitions = false;
        try
        {
            foreach (var entry in new DirectoryInfo(Root).GetFileSystemInfos())
            {
                if (entry.FullName == SpillPath) return false;
                if (entry is DirectoryInfo) PortableFile.DeleteFolder(entry.FullName);
                else PortableFile.Delete(entry.FullName);
            }

            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public void Dispose() => ProcessFolder.Delete(Root);
}
