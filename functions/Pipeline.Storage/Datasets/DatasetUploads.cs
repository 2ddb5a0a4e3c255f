using System.Globalization;
using System.Security.Cryptography;
using System.Text;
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

    /// <summary>Whether the log has this version of a file, as a part of the table or as a tombstone.</summary>
    public static bool IsKnown(DeltaSnapshot? table, DeltaAdd file) => table?.Files.GetValueOrDefault(file.Key) is { } live
        ? IsVersion(live, file.Size, file.ModificationTime)
        : table?.Removed.GetValueOrDefault(file.Key) is { } removed && IsVersion(removed, file.Size, file.ModificationTime);

    /// <summary>The name of a file whose columns were pseudonymised: the same for the same file, and one that nobody else gives.</summary>
    public static string PseudonymisedName(string path, string version) =>
        WithSuffix(
            ShownName(path), $"pseudonyms-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{path} {version}")))[..12]}");

    /// <summary>The name under which a file was uploaded. A large text becomes several files: they share it.</summary>
    public static string ShownName(string path) => Suffix().Replace(path, DatasetFolders.Extension);

    /// <summary>The name of a file that a run of an import makes of an uploaded one.</summary>
    public static string ImportName(string path, string run, int number) => string.Create(CultureInfo.InvariantCulture, $"{path}.import~{run}-{number:D6}{DatasetFolders.Extension}");

    /// <summary>The data files that the log lacks: those that wait, and those that <see cref="IsOfOtherWriter"/>.</summary>
    /// <param name="store">Where datasets are.</param>
    /// <param name="dataset">The dataset.</param>
    /// <param name="table">Its latest version; null where it has no log.</param>
    /// <param name="ct">Stops the search.</param>
    public static async Task<IReadOnlyList<ObjectInfo>> FindAsync(IObjectStore store, string dataset, DeltaSnapshot? table, CancellationToken ct)
    {
        // What other programs leave in the folders of their tables is nobody's upload.
        var files = await CopyPins.Of(store).ListOwnAsync(dataset, table, ct);
        var isOurs = table?.Metadata.Configuration.ContainsKey(TableRules.OfPipeline) ?? files.Exists(f => DatasetPseudonyms.IsSetting(f.Path));
        return NotInLog(dataset, table, files, isOurs);
    }

    /// <summary>The same in a listing: the files that the API has stored and, if wanted, those that were copied.</summary>
    public static List<ObjectInfo> NotInLog(string dataset, DeltaSnapshot? table, List<ObjectInfo> files, bool includesCopies)
    {
        var live = table?.Files.Values.DistinctBy(f => f.Path).ToDictionary(f => DeltaPath.ToObject(dataset, f.Path), StringComparer.Ordinal) ?? [];
        var gone = table?.Removed.Values.DistinctBy(f => f.Path)
            .ToDictionary(f => DeltaPath.ToObject(dataset, f.Path), StringComparer.Ordinal) ?? [];
        var firstCommit = files.Find(f => DeltaPath.Parse(f.Path) is not null)?.LastModified;
        var waiting = new List<ObjectInfo>();
        foreach (var file in files)
        {
            var isRenamed = Renamed().IsMatch(file.Path);
            if (!isRenamed && !(includesCopies && DatasetFolders.IsDataFile(file.Path))) continue;
            // A blob can also be overwritten in place, or copied again after it has left the table.
            var modified = file.LastModified.ToUnixTimeMilliseconds();
            var isKnown = live.TryGetValue(file.Path, out var known) ? IsVersion(known, file.Length, modified)
                : gone.TryGetValue(file.Path, out var removed)
                    && (IsVersion(removed, file.Length, modified) || WasRestored(removed, modified));
            if (!isKnown) waiting.Add(file);
        }

        return waiting;

        // In a copy of the store, every object is new: the log is younger than its tombstones, and about as old as the files.
        bool WasRestored(DeltaRemove removed, long modified) => firstCommit is { } log
            && log.AddSeconds(-5).ToUnixTimeMilliseconds() > removed.DeletionTimestamp
                && modified <= log.AddDays(1).ToUnixTimeMilliseconds();
    }

    // The times of renamed files say nothing: nobody uploads under those names, but a restored backup has new times.
    private static bool IsVersion(DeltaAdd live, long size, long modified) =>
        live.Size == size && (modified <= live.ModificationTime || Suffix().IsMatch(live.Path));

    private static bool IsVersion(DeltaRemove removed, long size, long modified) =>
        (modified <= (removed.DeletionTimestamp ?? long.MaxValue) && (removed.Size ?? size) == size) || Suffix().IsMatch(removed.Path);

    private static string NewId() => Guid.NewGuid().ToString("n")[..12];

    private static string WithSuffix(string path, string suffix) =>
        $"{(path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase) ? path[..^DatasetFolders.Extension.Length] : path)}.{suffix}{DatasetFolders.Extension}";

    [GeneratedRegex("/(?:part-[^/]*|[0-9]+-|duckdb_)?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}[^/]*$", RegexOptions.IgnoreCase)]
    private static partial Regex OtherWriter();

    [GeneratedRegex(@"\.(?:(?:upload[~-]|pseudonyms-)[0-9a-f]{12}|staged~(?<id>[0-9a-f]{12}))\.parquet$", RegexOptions.RightToLeft)]
    private static partial Regex Renamed();

    [GeneratedRegex(
        @"\.(?:(?:upload[~-]|pseudonyms-|staged~|rewrite~)[0-9a-f]{12}|import~[0-9a-f]{12}-[0-9]+)\.parquet$", RegexOptions.RightToLeft)]
    private static partial Regex Suffix();
}
