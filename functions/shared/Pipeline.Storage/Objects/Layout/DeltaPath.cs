using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The names of a Delta table's objects, as paths in the container of datasets.</summary>
internal static partial class DeltaPath
{
    /// <summary>The folder of the log, below the table's.</summary>
    public const string Log = "_delta_log";

    /// <summary>What the names of the files of a <see cref="CopiedHistory"/> begin with.</summary>
    public const string HistoryPrefix = "_history-";

    /// <summary>The object that names the last checkpoint; only a hint, as it is written after the checkpoint.</summary>
    public static string LastCheckpoint(string dataset) => $"{dataset}/{Log}/_last_checkpoint";

    /// <summary>The commit that made a version.</summary>
    public static string Commit(string dataset, long version) => string.Create(CultureInfo.InvariantCulture, $"{dataset}/{Log}/{version:D20}.json");

    /// <summary>The checkpoint of a version.</summary>
    public static string Checkpoint(string dataset, long version) => string.Create(CultureInfo.InvariantCulture, $"{dataset}/{Log}/{version:D20}.checkpoint.parquet");

    /// <summary>The path that a commit or a checkpoint has in a <see cref="CopiedHistory"/>. Other engines ignore such a name.</summary>
    public static string InHistory(string path, string history) => path.Insert(path.LastIndexOf('/') + 1, $"{HistoryPrefix}{history}-");

    /// <summary>The empty object which says that all entries before one are of deleted tables.</summary>
    public static string StartMarker(string dataset, long entry) => StartMarkers(dataset) + entry.ToString(CultureInfo.InvariantCulture);

    /// <summary>What the paths of those begin with.</summary>
    public static string StartMarkers(string dataset) => $"{dataset}/{Log}/_start-";

    /// <summary>Whether a path is below a table's <see cref="Log"/>.</summary>
    public static bool IsInLogFolder(string path) => path.Split('/') is [_, Log, ..];

    /// <summary>Whether a path belongs to a log, or is what a log refers to beside data files.</summary>
    public static bool IsOfLog(string path) => IsInLogFolder(path)
        || (path.EndsWith(".bin", StringComparison.Ordinal) && path.Contains("deletion_vector_", StringComparison.Ordinal));

    /// <summary>
    /// Whether a data file is named as Spark and delta-rs name them, so that it may belong to a table whose log is still to come.
    /// </summary>
    public static bool HasUuid(string path) => Uuid().IsMatch(path);

    /// <summary>The UUID in such a name; null for another.</summary>
    public static string? UuidOf(string path) => Uuid().Match(path) is { Success: true } name ? name.Groups["id"].Value : null;

    /// <summary>The version and kind of an object of the log; null for others.</summary>
    public static DeltaLogFile? Parse(string path)
    {
        var match = LogFile().Match(path);
        if (!match.Success || !long.TryParse(match.Groups["version"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var version))
            return null;
        var parts = match.Groups["parts"] is { Success: true } count ? int.Parse(count.Value, CultureInfo.InvariantCulture) : 1;
        return new DeltaLogFile(path, version, IsCheckpoint: match.Groups["checkpoint"].Success, parts);
    }

    /// <summary>The first version that a checksum file or a compacted log describes; null for other objects.</summary>
    public static long? SummarizedVersionOf(string path) =>
        long.TryParse(Summary().Match(path).Groups["version"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version : null;

    /// <summary>The object that a file of the log is.</summary>
    /// <exception cref="DeltaException">The file is elsewhere.</exception>
    public static string ToObject(string dataset, string path)
    {
        if (path.Contains("://", StringComparison.Ordinal) || path.StartsWith('/') || path.StartsWith("file:", StringComparison.OrdinalIgnoreCase))
            throw new DeltaException(dataset, $"it refers to '{path}', a file outside its folder, as a shallow clone does", "Copy the table with a deep clone, and upload that.");
        var inside = Uri.UnescapeDataString(path);
        ForeignName.CheckBlob(inside);
        return $"{dataset}/{inside}";
    }

    /// <summary>The path by which the log names an object of the table.</summary>
    public static string FromObject(string dataset, string path) =>
        string.Join('/', path[(dataset.Length + 1)..].Split('/').Select(segment => Uri.EscapeDataString(segment).Replace("%3D", "=", StringComparison.Ordinal)));

    [GeneratedRegex(@"/_delta_log/(?<version>[0-9]{20})(?:\.(?<checkpoint>checkpoint)(?:\.[0-9]{10}\.(?<parts>[0-9]{10})|\.[0-9a-fA-F-]{36})?\.(?:parquet|json)|\.json)$")]
    private static partial Regex LogFile();

    [GeneratedRegex(@"/_delta_log/(?<version>[0-9]{20})\.(?:crc|[0-9]{20}\.compacted\.json)$")]
    private static partial Regex Summary();

    [GeneratedRegex("(?<id>[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})[^/]*$")]
    private static partial Regex Uuid();
}

/// <summary>A commit or (a part of) a checkpoint.</summary>
/// <param name="Path">Its path in the container of datasets.</param>
/// <param name="Version">The table's version.</param>
/// <param name="IsCheckpoint">Whether it is a checkpoint.</param>
/// <param name="Parts">How many parts there are.</param>
internal sealed record DeltaLogFile(string Path, long Version, bool IsCheckpoint, int Parts);

/// <summary>A table's log cannot be read.</summary>
/// <param name="dataset">The table.</param>
/// <param name="reason">What is wrong, as a sentence without its full stop.</param>
/// <param name="advice">What to do, as a sentence.</param>
/// <param name="innerException">What revealed it.</param>
internal sealed class DeltaException(string dataset, string reason, string advice, Exception? innerException = null)
    : StorageException($"Dataset '{dataset}' cannot be read as a Delta table: {reason}. {advice}", innerException)
{
    /// <summary>An object of the log is not what it should be.</summary>
    public static DeltaException Damaged(string dataset, string path, string reason, Exception? inner = null) =>
        new(dataset, $"'{path}' is corrupt: {reason.TrimEnd('.')}", "Restore the file from a backup, or upload the table again.", inner);
}
