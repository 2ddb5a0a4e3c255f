using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Finds the local files that a <see cref="Glob"/> matches.</summary>
internal static class LocalGlob
{
    /// <summary>Whether a path is a glob. A file that really has such a name is not.</summary>
    public static bool Is(string path, string workingFolder) =>
        Glob.IndexOfWildcard(path) >= 0 && !Path.Exists(Path.GetFullPath(path, workingFolder));

    /// <summary>The files that match, and those in folders that match, by their paths from the last folder before a wildcard.</summary>
    /// <exception cref="CliException">There are none, or the glob is invalid.</exception>
    public static LocalListing Match(string glob, string workingFolder)
    {
        char[] separators = ['/', Path.DirectorySeparatorChar];
        var start = glob.LastIndexOfAny(separators, Glob.IndexOfWildcard(glob)) + 1;
        var root = Path.GetFullPath(start == 0 ? "." : glob[..start], workingFolder);
        if (!Directory.Exists(root))
            throw MissingFile.Of($"No file matches {glob}: there is no folder {glob[..start]}.", Path.TrimEndingDirectorySeparator(root));

        List<string> matches = [root];
        foreach (var segment in glob[start..].Split(separators, StringSplitOptions.RemoveEmptyEntries))
        {
            var folders = matches.Where(Directory.Exists);
            var name = NameOf(segment, glob);
            matches = [.. (segment == "**" ? folders.SelectMany(WithSubfolders)
                : folders.SelectMany(Directory.EnumerateFileSystemEntries).Where(path => name.IsMatch(Path.GetFileName(path)))).Distinct()];
        }

        var found = LocalListing.Join(matches.ConvertAll(path =>
            File.Exists(path) ? new LocalListing([LocalDataset.DataFile.Of(root, path)], []) : LocalListing.Of(root, path)));
        var photos = PhotoFiles.Among(found.Files).ToHashSet();
        var isVisible = found.Files.ToLookup(file => !file.IsHidden || photos.Contains(file));
        List<LocalDataset.DataFile> files = [.. isVisible[true]];
        RejectDeltaTables(glob, root, files);
        var hidden = isVisible[false].Select(file => FileAccount.Skip(file.Path, LocalListing.IsHidden));
        return files.Count > 0 ? new LocalListing(files, [.. hidden, .. found.Unread])
            : throw new CliException(CliFault.NotFound($"No file matches {glob}.", Hint(root)));
    }

    // A table's folder also holds the files of its earlier versions.
    private static void RejectDeltaTables(string glob, string root, List<LocalDataset.DataFile> files)
    {
        foreach (var first in files.Select(file => Path.GetDirectoryName(file.FullPath)).Distinct())
        {
            for (var folder = first; folder?.Length >= root.TrimEnd(Path.DirectorySeparatorChar).Length;
                folder = Path.GetDirectoryName(folder))
            {
                if (Directory.Exists(Path.Combine(folder, DeltaPath.Log)))
                    throw new CliException(CliFault.InvalidInput(
                        $"{glob} matches files of the Delta table {folder}.", "Name the table's folder, without wildcards."));
            }
        }
    }

    private static string Hint(string root) =>
        Directory.EnumerateFileSystemEntries(root).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal).ToList()
            is { Count: > 0 } names ? $"The folder has {LocalDataset.Named(names)}." : "The folder is empty.";

    // Links to folders are not followed, as they may form a cycle.
    private static IEnumerable<string> WithSubfolders(string folder) => Directory.EnumerateDirectories(folder, "*", new EnumerationOptions
    {
        RecurseSubdirectories = true,
        IgnoreInaccessible = false,
        AttributesToSkip = FileAttributes.Hidden | FileAttributes.System | FileAttributes.ReparsePoint,
    }).Prepend(folder);

    private static Regex NameOf(string segment, string glob)
    {
        try
        {
            return Glob.ForName(segment, OperatingSystem.IsWindows() ? RegexOptions.IgnoreCase : RegexOptions.None);
        }
        catch (FormatException e)
        {
            throw new CliException(CliFault.InvalidInput($"{glob} is not a valid glob.", e.Message), e);
        }
    }
}
