using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>What a compaction is going to do.</summary>
/// <param name="Targets">The files that it concatenates from small ones.</param>
internal sealed record CompactionPlan(IReadOnlyList<CompactionPlan.Target> Targets)
{
    /// <summary>For a clustered table, the sets of files that it sorts.</summary>
    public IReadOnlyList<SortPlan> Sorts { get => field ?? []; init; }

    /// <summary>The paths of all files that it writes for the table, by their numbers.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Files => [.. Targets.Select(target => target.Path), .. Sorts.SelectMany(sort => sort.Targets)];

    /// <summary>The sorted runs that it writes first, by their numbers.</summary>
    [JsonIgnore]
    public IReadOnlyList<(SortPlan Sort, SortRun Run)> Runs => [.. Sorts.SelectMany(sort => sort.Runs.Select(run => (sort, run)))];

    /// <summary>One file that is made of several.</summary>
    /// <param name="Path">The file.</param>
    /// <param name="Sources">What it is made of, as the log names them, in this order.</param>
    internal sealed record Target(string Path, IReadOnlyList<string> Sources);
}
