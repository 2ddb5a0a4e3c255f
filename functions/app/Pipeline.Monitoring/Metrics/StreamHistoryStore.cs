using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>A stream's metrics over time.</summary>
/// <param name="Samples">The samples, oldest first.</param>
internal sealed record StreamHistory(IReadOnlyList<StreamSample> Samples);

/// <summary>A stream's metrics at one time.</summary>
/// <param name="At">The time.</param>
/// <param name="Events">The events processed in this generation.</param>
/// <param name="EventsPerSecond">The mean throughput since the previous sample.</param>
/// <param name="Lag">The events in the hub that are not processed yet; null if unknown.</param>
/// <param name="Watermark">The watermark; null before the first event.</param>
internal sealed record StreamSample(
    DateTimeOffset At, long Events, double EventsPerSecond, long? Lag = null, DateTimeOffset? Watermark = null);

/// <summary>Keeps a day of samples of each stream, in one blob.</summary>
internal sealed class StreamHistoryStore(IObjectStore store, TimeProvider time)
{
    private const string Folder = "streams/";

    private static readonly TimeSpan s_retention = TimeSpan.FromHours(24);

    // A timer may fire twice.
    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(20);

    public async Task<StreamHistory> ReadAsync(string stream, CancellationToken cancellationToken) =>
        await store.ReadOrDefaultAsync<StreamHistory>(PathOf(stream), cancellationToken) ?? new StreamHistory([]);

    /// <summary>Adds a sample of each stream that has a state, and deletes the histories of streams that are not named.</summary>
    public async Task AppendAsync(IReadOnlyDictionary<string, StreamStateView?> states, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        foreach (var state in states.Values.OfType<StreamStateView>())
        {
            List<StreamSample> samples = [.. (await ReadAsync(state.Name, cancellationToken)).Samples.Where(s => now - s.At < s_retention)];
            var (last, events) = (samples.LastOrDefault(), state.Counters.Events);
            if (now - last?.At < s_minInterval)
                continue;
            // A rewind starts the count again.
            var rate = last is null ? state.EventsPerSecond
                : (events - (events < last.Events ? 0 : last.Events)) / (now - last.At).TotalSeconds;
            samples.Add(new StreamSample(now, events, Math.Round(rate, 2), state.Lag, state.Watermark));
            await store.WriteJsonAsync(PathOf(state.Name), new StreamHistory(samples), cancellationToken);
        }
        var live = states.Keys.Select(PathOf).ToHashSet(StringComparer.Ordinal);
        var orphans = store.ListAsync(MonitoringServices.Container, Folder, cancellationToken).Where(blob => !live.Contains(blob.Path));
        await store.DeleteAllAsync(orphans, cancellationToken);
    }

    private static string PathOf(string stream) => $"{Folder}{stream}.json";
}
