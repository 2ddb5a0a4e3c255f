namespace Pipeline.Storage;

/// <summary>What a compaction is going to do.</summary>
/// <param name="Targets">The files that it writes.</param>
internal sealed record CompactionPlan(IReadOnlyList<CompactionPlan.Target> Targets)
{
    /// <summary>One file that is made of several.</summary>
    /// <param name="Path">The file.</param>
    /// <param name="Sources">What it is made of, as the log names them, in this order.</param>
    internal sealed record Target(string Path, IReadOnlyList<string> Sources);
}
