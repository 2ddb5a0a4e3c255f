using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// The programs of a large pool. Each shard has its part of the slots, so a program is admitted by one small object. A summary shows
/// the other shards as of a moment ago, and one instance at a time refreshes it.
/// </summary>
internal sealed class ProgramShards(IObjectStore store, TimeProvider time, int count)
{
    public static readonly TimeSpan MaxSummaryAge = TimeSpan.FromSeconds(2);

    private readonly LedgerDocument<ProgramSummary> _summary = new(store, "summary.json");

    public ClaimTable this[int shard] => new(store, time, string.Create(CultureInfo.InvariantCulture, $"programs/{shard}.json"));

    /// <summary>A shard's part of a limit. The parts add up to it.</summary>
    public int QuotaOf(int shard, int limit) => (limit + count - 1 - shard) / count;

    /// <summary>All shards in the order in which a program tries them: first those that had room, each task from another start.</summary>
    public IEnumerable<int> OrderFor(SlotClaim program, ProgramSummary summary, int limit)
    {
        var first = Convert.ToInt32(Fingerprint.Of(program.Share.Job, program.Task)[..7], 16);
        return Enumerable.Range(first % count, count).Select(shard => shard % count)
            .OrderBy(shard => summary.CountIn(shard) >= QuotaOf(shard, limit));
    }

    public async Task<ProgramSummary> ReadSummaryAsync(CancellationToken ct)
    {
        var (stored, unchanged) = await _summary.ReadAsync(ct);
        var (now, jobs) = (time.GetUtcNow(), stored?.Jobs ?? []);
        // Renewing its time elects the instance that refreshes it.
        if ((now - stored?.At)?.Duration() < MaxSummaryAge
            || await _summary.TryWriteAsync(new ProgramSummary(now, jobs), unchanged, ct) is not { } elected)
            return new ProgramSummary(now, jobs);

        var shards = await Task.WhenAll(Enumerable.Range(0, count).Select(shard => this[shard].ReadAsync(ct)));
        var summary = ProgramSummary.Of(shards, now);
        await _summary.TryWriteAsync(summary, elected, ct);
        return summary;
    }
}
