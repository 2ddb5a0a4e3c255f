using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>
/// Which files of a folder without a log count: <c>_compaction.json</c>, as version 1.0.0 left it when it had compacted the folder. The first change makes a
/// table of the folder, and the log tells from then on.
/// </summary>
internal sealed record CompactionMarker
{
    /// <summary>The files made by compactions that count. Others of such names are what a compaction left that was given up.</summary>
    public IReadOnlyList<string> Compacted { get; init; } = [];

    /// <summary>Ordinary files that do not count: their rows are in one of <see cref="Compacted"/>.</summary>
    public IReadOnlyList<string> Replaced { get; init; } = [];

    [JsonIgnore]
    private HashSet<string> Live => field ??= new(Compacted, StringComparer.Ordinal);

    [JsonIgnore]
    private HashSet<string> Dead => field ??= new(Replaced, StringComparer.Ordinal);

    /// <summary>Whether a data file's rows are the dataset's.</summary>
    public bool Counts(string path) => CompactionFiles.IsCompacted(path) ? Live.Contains(path) : !Dead.Contains(path);
}
