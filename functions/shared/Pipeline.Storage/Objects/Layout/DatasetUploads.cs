using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>
/// The names of uploaded files, and which of them are waiting for a commit. A table's data files are never overwritten, so an upload
/// <c>NAME.parquet</c> is stored as <c>NAME.SUFFIX.parquet</c>, where the suffix ends with 12 hexadecimal digits:
/// <list type="bullet">
/// <item><c>staged~ID</c>: waits until the upload with that id is completed;</item>
/// <item><c>upload~</c>: waits until an upload without an id is completed;</item>
/// <item><c>upload-</c> and <c>pseudonyms-</c>: likewise, or until no file has arrived for a while, as a copied blob does;</item>
/// <item><c>import~</c> and <c>rewrite~</c>: written by an import job or by a commit, which adds it.</item>
/// </list>
/// </summary>
internal static partial class DatasetUploads
{
    /// <summary>The name of a file that waits until its upload is completed.</summary>
    public static string HeldName(string path, string? upload) =>
        WithSuffix(path, upload is null ? $"upload~{NewId()}" : $"staged~{upload}");

    /// <summary>The name of a file that any completion, or the quiet period, commits.</summary>
    public static string PendingName(string path) => WithSuffix(path, $"upload-{NewId()}");

    /// <summary>The path under which a file is added beside another with its name: it has its upload's id before the extension.</summary>
    public static string WithId(string path, string upload)
    {
        var extension = path.IndexOf('.', path.LastIndexOf('/') + 1);
        return path.Insert(extension < 0 ? path.Length : extension, $"-{upload}");
    }

    /// <summary>Such a path without the id of any upload, or only without that of one.</summary>
    public static string WithoutId(string path, string? upload = null) =>
        AddedId().Replace(path, id => upload is null || id.ValueSpan[1..].SequenceEqual(upload) ? "" : id.Value);

    /// <summary>The name of a converted copy of a file.</summary>
    public static string RewrittenName(string path, string hash) => WithSuffix(ShownName(path), $"rewrite~{hash}");

    /// <summary>Whether a file has such a name.</summary>
    public static bool IsRewritten(string? path) => path?.Contains(".rewrite~", StringComparison.Ordinal) == true
        && DatasetFolders.IsTableFile(path);

    /// <summary>The id of the upload that a file belongs to; null if it has none.</summary>
    public static string? UploadOf(string path) => Renamed().Match(path).Groups["id"] is { Success: true } id ? id.Value : null;

    /// <summary>Whether a file waits for a client to complete its upload.</summary>
    public static bool IsHeld(string path) => DatasetFolders.IsTableFile(path);

    /// <summary>Whether the API stored a file, so that a client has the original.</summary>
    public static bool IsRenamed(string path) => Renamed().IsMatch(path);

    /// <summary>
    /// Whether a file in a table's folder is named as Delta writers such as Spark and delta-rs name theirs. They write files first and
    /// commit them later or never, so only their own commit, or a marker of Spark's, may add such a file.
    /// </summary>
    public static bool IsOfOtherWriter(string path) => !IsRenamed(path) && OtherWriter().IsMatch(path);

    /// <summary>The name of a file whose columns were pseudonymised: the same for the same file, and one that nobody else gives.</summary>
    public static string PseudonymisedName(string path, string version) =>
        WithSuffix(ShownName(path), $"pseudonyms-{HexDigest.Of($"{path} {version}", 12)}");

    /// <summary>The name under which a file was uploaded. A large text becomes several files: they share it.</summary>
    public static string ShownName(string path) => Suffix().Replace(path, DatasetFolders.Extension);

    /// <summary>The name of a file that a run of an import makes of an uploaded one.</summary>
    public static string ImportName(string path, string run, int number) => string.Create(CultureInfo.InvariantCulture, $"{path}.import~{run}-{number:D6}{DatasetFolders.Extension}");

    /// <summary>Whether a file has any of these suffixes.</summary>
    public static bool HasSuffix(string path) => Suffix().IsMatch(path);

    private static string NewId() => Guid.NewGuid().ToString("n")[..12];

    private static string WithSuffix(string path, string suffix) =>
        $"{(path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase) ? path[..^DatasetFolders.Extension.Length] : path)}.{suffix}{DatasetFolders.Extension}";

    [GeneratedRegex(@"-[0-9a-f]{12}(?=(?:\.[^/]*)?$)")]
    private static partial Regex AddedId();

    [GeneratedRegex("/(?:part-[^/]*|[0-9]+-|duckdb_)?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}[^/]*$", RegexOptions.IgnoreCase)]
    private static partial Regex OtherWriter();

    [GeneratedRegex(@"\.(?:(?:upload[~-]|pseudonyms-)[0-9a-f]{12}|staged~(?<id>[0-9a-f]{12}))\.parquet$", RegexOptions.RightToLeft)]
    private static partial Regex Renamed();

    [GeneratedRegex(
        @"\.(?:(?:upload[~-]|pseudonyms-|staged~|rewrite~)[0-9a-f]{12}|import~[0-9a-f]{12}-[0-9]+)\.parquet$", RegexOptions.RightToLeft)]
    private static partial Regex Suffix();
}
