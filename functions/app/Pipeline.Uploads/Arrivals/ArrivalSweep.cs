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
    private const int DatasetsPerPart = 16;
    private const double ObjectsPerMinute = 2_500;
    private const double ObjectsPerMinuteElsewhere = 15_000;

    private static readonly TimeSpan s_minIntervalOnAzure = TimeSpan.FromMinutes(5);

    // A sweep in parts starts none after this time, so that it ends with its timer's invocation.
    private static readonly TimeSpan s_timePerTick = TimeSpan.FromSeconds(40);

    // A tick of the timer may come a little early.
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(20);

    private readonly ArrivalState _state = new(store);

    /// <summary>Sweeps if that is due, and otherwise only follows up on what the last sweep has started.</summary>
    public async Task RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var last = await _state.ReadAsync<LastSweep>(StateName, ct);
        var isResumed = last is { Remaining: [_, ..] };
        var isDue = !isResumed && (last is null || (now - last.At).Duration() >= IntervalAfter(last.Objects) - s_tolerance);
        if (!isDue && !isResumed && last!.Unfinished.Count == 0) return;

        var cutoff = await _state.CutoffAsync(time, ct);
        var sweep = isDue ? await BeginAsync(client, now, wasLarge: last?.Objects > datasets.MaxObjects, ct)
            : last! with { Unfinished = (await datasets.RunAsync(client, last.Unfinished, ct)).Unfinished };
        while (sweep.Remaining.Count > 0)
        {
            await _state.WriteAsync(StateName, sweep, ct);
            sweep = await SweepPartAsync(client, sweep, ct);
            if (time.GetUtcNow() - now >= s_timePerTick) break;
        }

        var ofJobs = await jobs.RunAsync(client, cutoff, ct);
        await _state.WriteAsync(StateName, isDue ? sweep with { Objects = sweep.Objects + ofJobs } : sweep, ct);
    }

    // Sweeps a small store with one listing. A large one is left to parts, which another instance can continue.
    private async Task<LastSweep> BeginAsync(DurableTaskClient client, DateTimeOffset now, bool wasLarge, CancellationToken ct)
    {
        if (!wasLarge && await datasets.RunAsync(client, null, ct) is var (objects, unfinished) && objects <= datasets.MaxObjects)
            return new LastSweep(now, objects, unfinished);
        return new LastSweep(now, 0, []) { Remaining = await datasets.ListNamesAsync(ct) };
    }

    private async Task<LastSweep> SweepPartAsync(DurableTaskClient client, LastSweep sweep, CancellationToken ct)
    {
        var (objects, unfinished) = await datasets.RunAsync(client, [.. sweep.Remaining.Take(DatasetsPerPart)], ct);
        return new LastSweep(sweep.At, sweep.Objects + objects, [.. sweep.Unfinished, .. unfinished])
        {
            Remaining = [.. sweep.Remaining.Skip(DatasetsPerPart)],
        };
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
    private sealed record LastSweep(DateTimeOffset At, long Objects, List<string> Unfinished)
    {
        /// <summary>The datasets that it has not reached yet.</summary>
        public List<string> Remaining { get; init; } = [];
    }
}
