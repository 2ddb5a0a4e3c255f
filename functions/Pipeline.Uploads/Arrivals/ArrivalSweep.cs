using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Finds the blobs whose notifications were lost or never sent: in the datasets, in the inbox, and for subscriptions.</summary>
/// <remarks>It costs a listing of all datasets. In Blob storage the interval grows with their objects, so the cost does not.</remarks>
internal sealed class ArrivalSweep(
    DatasetSweep datasets, JobSweep jobs, IObjectStore store, IConfiguration configuration, TimeProvider time)
{
    /// <summary>Its name in <c>AzureWebJobs.NAME.Disabled</c>.</summary>
    public const string Name = "SweepArrivals";

    private const string IntervalSetting = "PipelineSweepInterval";
    private const string StateName = "sweep";
    private const double ObjectsPerMinute = 2_500;
    private const double ObjectsPerMinuteElsewhere = 15_000;

    private static readonly TimeSpan s_minIntervalOnAzure = TimeSpan.FromMinutes(5);

    // A tick of the timer may come a little early.
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(20);

    private readonly ArrivalState _state = new(store);

    /// <summary>Sweeps if that is due, and otherwise only follows up on what the last sweep has started.</summary>
    public async Task RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var last = await _state.ReadAsync<LastSweep>(StateName, ct);
        var isDue = last is null || (now - last.At).Duration() >= IntervalAfter(last.Objects) - s_tolerance;
        if (!isDue && last!.Unfinished.Count == 0) return;

        var cutoff = await _state.CutoffAsync(time, ct);
        var (objects, unfinished) = await datasets.RunAsync(client, isDue ? null : last!.Unfinished, ct);
        objects += await jobs.RunAsync(client, cutoff, ct);
        await _state.WriteAsync(StateName, isDue ? new LastSweep(now, objects, unfinished) : last! with { Unfinished = unfinished }, ct);
    }

    private TimeSpan IntervalAfter(long objects)
    {
        if (configuration[IntervalSetting] is { Length: > 0 } text)
        {
            return Duration.TryParse(text, out var configured) ? configured
                : throw new StorageException($"The setting {IntervalSetting} is '{text}'; it must be a duration such as 15m.");
        }

        if (!FlexPlan.IsInUse(configuration))
            return store.Innermost() is DirectoryObjectStore ? TimeSpan.Zero : TimeSpan.FromMinutes(objects / ObjectsPerMinuteElsewhere);
        var interval = TimeSpan.FromMinutes(objects / ObjectsPerMinute);
        return interval > s_minIntervalOnAzure ? interval : s_minIntervalOnAzure;
    }

    /// <param name="At">When the last whole sweep began.</param>
    /// <param name="Objects">How many objects it listed.</param>
    /// <param name="Unfinished">The datasets whose files were still being loaded.</param>
    private sealed record LastSweep(DateTimeOffset At, long Objects, List<string> Unfinished);
}
