using System.Collections.Concurrent;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>How a table stands against its freshness target.</summary>
/// <param name="Target">How stale it may be, such as <c>2h</c>; absent if that cannot be read.</param>
/// <param name="Since">When a table last got rows, or a materialized view fell behind its sources; absent for a current view.</param>
/// <param name="Alarm">Why it misses the target; absent if it does not.</param>
internal sealed record FreshnessView(string? Target = null, DateTimeOffset? Since = null, string? Alarm = null);

/// <summary>Compares tables with their freshness targets. It stores no state, so every instance reports the same.</summary>
internal sealed class FreshnessMonitor(DatasetCatalog datasets, TimeProvider time)
{
    private const int ParallelReads = 8;

    private readonly FreshnessTargets _targets = new(datasets.Store);

    /// <summary>The tables that have a target, by dataset.</summary>
    public async Task<IReadOnlyDictionary<string, FreshnessView>> ReadAsync(CancellationToken ct)
    {
        var tables = new ConcurrentDictionary<string, FreshnessView>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForEachAsync(_targets.ListAsync(ct), options, async (stored, token) =>
        {
            try
            {
                if (await CheckAsync(stored.Path, token) is { } view) tables[stored.Dataset] = view;
            }
            catch (StorageException) when (!ct.IsCancellationRequested)
            {
                // A connection that is down must not hide the others. Its error may quote what the table's readers must not see.
                tables[stored.Dataset] = new FreshnessView(Alarm: "Its freshness is unknown, because it or a source cannot be read.");
            }
        });
        return tables;
    }

    private async Task<FreshnessView?> CheckAsync(string path, CancellationToken ct)
    {
        if (await _targets.FindAsync(path, ct) is not { } target) return null;
        if (await datasets.Log.FindAsync(target.Dataset, ct) is not { } table || table.Metadata.Id != target.TableId)
        {
            await _targets.DeleteAsync(target.Dataset, target.TableId, ct);
            return null;
        }

        var view = new FreshnessView(Duration.Format(target.MaxStaleness), await new Staleness(datasets).SinceAsync(table, ct));
        if (view.Since is not { } since || time.GetUtcNow() - since <= target.MaxStaleness) return view;
        var cause = ViewState.Of(table) is null ? "had no new rows" : "been behind its sources";
        return view with { Alarm = $"It misses its freshness target of {view.Target}: it has {cause} since {since:u}." };
    }
}
