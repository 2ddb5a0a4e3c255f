using System.Collections.Concurrent;
using System.Numerics;

namespace Pipeline.Embedded.Durable;

/// <summary>
/// Which executions are replayed when they end. The official host replays an orchestrator at every event; this one keeps it in memory, so
/// that one which does something else in every run would go unnoticed. Of each orchestrator the 1st, 2nd, 4th, 8th and so on cost little
/// and find it; a large one is left out, as its replay would be felt.
/// </summary>
internal sealed class ReplaySamples
{
    private const int MaxSteps = 500;

    private readonly ConcurrentDictionary<string, uint> ended = new(StringComparer.OrdinalIgnoreCase);

    public bool Take(string orchestrator, int steps) =>
        steps <= MaxSteps && BitOperations.IsPow2(ended.AddOrUpdate(orchestrator, 1, static (_, count) => count + 1));

    /// <summary>One has failed the comparison: those after it are looked at from the beginning again.</summary>
    public void Suspect(string orchestrator) => ended[orchestrator] = 0;
}
