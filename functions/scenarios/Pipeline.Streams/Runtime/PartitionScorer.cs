using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Scores a partition's output before the commit, so that redelivered rows are identical, and tracks its drift.</summary>
/// <param name="scorer">The model; null if the stream has none.</param>
/// <param name="folder">For temporary files.</param>
/// <param name="committed">The drift of the last commit.</param>
internal sealed class PartitionScorer(IRowScorer? scorer, TaskFolder folder, RecentDrift? committed)
{
    /// <summary>For the next commit; null if no rows were compared with a profile.</summary>
    public RecentDrift? Drift { get; private set; } = committed;

    /// <summary>Returns the file to publish in place of the query's rows.</summary>
    /// <param name="file">The rows. It is deleted once they are scored.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="areRetracted">Whether the rows were emitted, and counted, before.</param>
    public async Task<string> ScoreAsync(string file, CancellationToken ct, bool areRetracted = false)
    {
        if (scorer is null)
            return file;
        var scored = folder.File($"scored-{Path.GetFileName(file)}");
        if (await scorer.ScoreAndCountAsync(file, scored, "snappy", ct) is { } counts && !areRetracted)
            Drift = Drift?.Add(counts) ?? new RecentDrift(DriftCounts.Empty, counts);
        PortableFile.Delete(file);
        return scored;
    }
}

/// <summary>The unusual values in a partition's latest scored rows: two tumbling windows, so that old rows neither hide drift nor
/// keep it reported.</summary>
internal sealed record RecentDrift(DriftCounts Previous, DriftCounts Current)
{
    private const int WindowRows = 500;

    public RecentDrift Add(DriftCounts counts) =>
        Current.Rows >= WindowRows ? new RecentDrift(Current, counts) : this with { Current = Current.Add(counts) };

    /// <summary>The drift of all partitions together; null if none has compared rows.</summary>
    public static IReadOnlyList<ColumnDrift>? Report(IEnumerable<PartitionState> states, double tolerance)
    {
        var total = states.Select(state => state.Drift).OfType<RecentDrift>()
            .Aggregate(DriftCounts.Empty, (sum, recent) => sum.Add(recent.Previous).Add(recent.Current));
        return total.Rows == 0 ? null : total.Report(tolerance);
    }
}
