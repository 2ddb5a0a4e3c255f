using Pipeline.Storage;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>All that a local folder or a glob has.</summary>
/// <param name="Files">The files that may be read, in the order of their paths.</param>
/// <param name="Unread">The hidden files, and the folders that are not entered, whose paths end with a slash.</param>
internal sealed record LocalListing(List<DataFile> Files, List<FileIssue> Unread)
{
    public const string IsHidden = "Hidden files and markers, whose names start with '.' or '_', are not read.";
    public const string IsLink = "A link to a folder is not followed. Name its target, or move that here.";

    // Nobody nests partitions deeper; it bounds what a folder that was named by mistake costs.
    private const int MaxDepth = 16;

    /// <summary>The paths of the links to folders.</summary>
    public List<string> Links => [.. Unread.Where(issue => issue.Explanation == IsLink).Select(issue => issue.Path)];

    /// <summary>Lists a folder and its subfolders, with the paths from <paramref name="root"/>.</summary>
    public static LocalListing Of(string root, string folder)
    {
        var listing = new LocalListing([], []);
        var pending = new Stack<(DirectoryInfo Folder, int Depth)>([(new DirectoryInfo(folder), 0)]);
        while (pending.TryPop(out var next))
        {
            foreach (var entry in next.Folder.EnumerateFileSystemInfos())
            {
                if (WhyUnread(entry, next.Depth) is { } reason)
                    listing.Unread.Add(
                        FileAccount.Skip(DataFile.PathOf(root, entry.FullName) + (entry is DirectoryInfo ? "/" : ""), reason));
                else if (entry is DirectoryInfo inner) pending.Push((inner, next.Depth + 1));
                else listing.Files.Add(DataFile.Of(root, entry.FullName));
            }
        }

        return Join([listing]);
    }

    /// <summary>Several listings as one, with each path once.</summary>
    public static LocalListing Join(IReadOnlyList<LocalListing> parts) => new(
        [.. parts.SelectMany(part => part.Files).DistinctBy(file => file.Path).OrderBy(file => file.Path, StringComparer.Ordinal)],
        [.. parts.SelectMany(part => part.Unread).DistinctBy(issue => issue.Path).OrderBy(issue => issue.Path, StringComparer.Ordinal)]);

    /// <summary>The account in which some files are used, and all others are skipped.</summary>
    /// <param name="used">The used files. Their paths in the dataset may differ from those here.</param>
    /// <param name="whySkipped">Gives the reason for a file that is not hidden.</param>
    public FileAccount Account(IEnumerable<DataFile> used, Func<DataFile, string> whySkipped)
    {
        var paths = used.Select(file => file.FullPath).ToHashSet();
        var isUsed = Files.ToLookup(file => paths.Contains(file.FullPath));
        var skipped = isUsed[false].Select(file => FileAccount.Skip(file.Path, file.IsHidden ? IsHidden : whySkipped(file)));
        return new FileAccount([.. isUsed[true].Select(file => file.Path)], [.. skipped, .. Unread]);
    }

    private static string? WhyUnread(FileSystemInfo entry, int depth)
    {
        if ((entry.Attributes & (FileAttributes.Hidden | FileAttributes.System)) != 0) return IsHidden;
        if (entry is not DirectoryInfo) return null;
        // A link may lead out of the tree, or round in a circle.
        if (entry.Attributes.HasFlag(FileAttributes.ReparsePoint)) return IsLink;
        return depth < MaxDepth ? null : $"Folders are read only {MaxDepth} levels deep. Name a deeper one.";
    }
}
