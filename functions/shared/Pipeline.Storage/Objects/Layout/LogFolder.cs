using System.Globalization;

namespace Pipeline.Storage;

/// <summary>A listing of a <c>_delta_log</c> folder, or of its end.</summary>
internal sealed class LogFolder(string dataset, IReadOnlyList<ObjectInfo> objects)
{
    /// <summary>The length of an entry that a deletion has emptied. No commit that names a file or a column is so short.</summary>
    public const int PlaceholderLength = 191;

    public IReadOnlyList<ObjectInfo> Objects => objects;

    /// <summary>The first entry that is not of a deleted table.</summary>
    public long Start { get; } = objects.Max(file => StartOf(dataset, file.Path)) ?? 0;

    /// <summary>The commits and checkpoints, by their numbers.</summary>
    public List<(DeltaLogFile File, ObjectInfo Info)> AllEntries => field ??= Parse(objects, path => path);

    /// <summary>Those from the <see cref="Start"/> on.</summary>
    public List<(DeltaLogFile File, ObjectInfo Info)> Entries => field ??= AllEntries.FindAll(entry => entry.File.Version >= Start);

    /// <summary>The number of the newest commit; null for none.</summary>
    public long? LastCommit => AllEntries.FindLast(entry => !entry.File.IsCheckpoint).File?.Version;

    /// <summary>Whether all that it has is what deletions have left.</summary>
    public bool IsVacant => Start > 0 && Entries.Count == 0 && UnerasedBefore(Start - 1).Count == 0;

    /// <summary>The files of all copied histories, also of copies that have failed.</summary>
    public IEnumerable<ObjectInfo> HistoryFiles => Named(DeltaPath.HistoryPrefix);

    /// <summary>
    /// The checksum files and compacted logs of other engines. These optional files repeat the paths and statistics of commits.
    /// </summary>
    public IEnumerable<ObjectInfo> Summaries => objects.Where(file => DeltaPath.SummarizedVersionOf(file.Path) is not null);

    /// <summary>The commits before an entry that a deletion has not emptied.</summary>
    public List<ObjectInfo> UnerasedBefore(long entry) =>
    [
        .. AllEntries.Where(one => one.File.Version < entry && !one.File.IsCheckpoint && one.Info.Length != PlaceholderLength)
            .Select(one => one.Info),
    ];

    /// <summary>The commits and checkpoints of a copied history, by their versions.</summary>
    public List<(DeltaLogFile File, ObjectInfo Info)> EntriesOf(string? history)
    {
        if (history is null) return [];
        var prefix = DeltaPath.InHistory("", history);
        return Parse(Named(prefix), path => path.Remove(path.LastIndexOf('/') + 1, prefix.Length));
    }

    private static long? StartOf(string dataset, string path)
    {
        var prefix = DeltaPath.StartMarkers(dataset);
        return path.StartsWith(prefix, StringComparison.Ordinal)
            && long.TryParse(path.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var start) ? start : null;
    }

    private static List<(DeltaLogFile File, ObjectInfo Info)> Parse(IEnumerable<ObjectInfo> files, Func<string, string> usualPath) =>
    [
        .. from info in files.OrderBy(file => file.Path, StringComparer.Ordinal)
           let file = DeltaPath.Parse(usualPath(info.Path))
           where file is not null
           select (file with { Path = info.Path }, info),
    ];

    private IEnumerable<ObjectInfo> Named(string prefix) =>
        objects.Where(file => file.Path.StartsWith($"{dataset}/{DeltaPath.Log}/{prefix}", StringComparison.Ordinal));
}
