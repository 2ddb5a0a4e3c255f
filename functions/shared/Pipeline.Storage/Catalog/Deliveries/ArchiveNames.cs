using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>Tells from two paths whether a moved file still stands for the delivery that its first path named.</summary>
/// <remarks>
/// A path with a date names one delivery, so new content there is a correction. Any other path may be used again for each delivery, as
/// <c>today.csv</c> is. Such content must never replace the rows of the file that was moved away.
/// </remarks>
internal static partial class ArchiveNames
{
    /// <summary>Whether a path with a date was only compressed, or moved into a folder such as <c>archive</c>.</summary>
    public static bool IsArchiveOf(string path, string original) => HasDate(original) && KeepsName(path, original);

    /// <summary>Whether the paths give reason to suspect it.</summary>
    public static bool MayBeArchiveOf(string path, string original)
    {
        if (KeepsName(path, original)) return true;
        var (added, removed) = CompareFolders(path, original);
        var extendsName = removed.TrueForAll(IsStage) && StemOf(path).Contains(StemOf(original), StringComparison.OrdinalIgnoreCase);
        return HasDate(original) && (extendsName || added.Exists(IsArchive));
    }

    /// <summary>
    /// Whether a file with the content of another is its copy. A path with a date of its own names a delivery of its own.
    /// </summary>
    public static bool MayBeCopyOf(string path, string original) => !HasDate(path) || StemOf(path) == StemOf(original);

    public static bool HasDate(string path) => Date().IsMatch(path);

    private static bool KeepsName(string path, string original)
    {
        var (added, removed) = CompareFolders(path, original);
        return StemOf(path) == StemOf(original) && added.TrueForAll(IsArchive) && (added.Count > 0 || removed.Count == 0);
    }

    private static (List<string> Added, List<string> Removed) CompareFolders(string path, string original)
    {
        var (now, before) = (path.Split('/')[..^1], original.Split('/')[..^1]);
        return ([.. now.Except(before)], [.. before.Except(now)]);
    }

    // The name without its folders, its compression and its format.
    private static string StemOf(string path)
    {
        var name = Path.GetFileName(RowOrigins.AsUploaded(path));
        return Path.GetFileNameWithoutExtension(Packed.Is(name, out var inner) && inner.Length > 0 ? inner : name);
    }

    private static bool IsArchive(string folder) => ArchiveFolder().IsMatch(folder);

    private static bool IsStage(string folder) => IsArchive(folder) || InboxFolder().IsMatch(folder);

    [GeneratedRegex(@"(?<![0-9])(?:(?:(?:19|20)[0-9]{2}|[0-3][0-9])[-_.][0-3][0-9](?![0-9])|(?:19|20)[0-9]{2}/?[01][0-9])")]
    private static partial Regex Date();

    [GeneratedRegex("^(?:archives?|archived|backups?|done|history|imported|loaded|old|processed)$", RegexOptions.IgnoreCase)]
    private static partial Regex ArchiveFolder();

    [GeneratedRegex("^(?:in|inbox|incoming|landing|new)$", RegexOptions.IgnoreCase)]
    private static partial Regex InboxFolder();
}
