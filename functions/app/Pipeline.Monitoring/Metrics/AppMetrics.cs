using System.Diagnostics.Metrics;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;

namespace Pipeline.Monitoring;

/// <summary>The metrics of the whole app. They are read from the store and the task hub, so every instance reports the same.</summary>
internal sealed partial class AppMetrics
{
    /// <summary>The meter of <see cref="TaskMetrics"/>.</summary>
    public const string MeterName = "Pipeline.Monitoring";

    private const string ScrapeMeter = $"{MeterName}.Scrape";
    private const string ExportMeter = $"{MeterName}.Export";

    private static readonly string[] s_instanceMeters = [MeterName, "System.Runtime", "Microsoft.AspNetCore.Hosting"];
    private static readonly TimeSpan s_reuse = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    // A scrape is answered within 2 seconds if storage is down, and otherwise within Prometheus' default timeout.
    private static readonly TimeSpan s_maxHealthWait = TimeSpan.FromSeconds(1.2);
    private static readonly TimeSpan s_maxSampleWait = TimeSpan.FromSeconds(7);

    // An instance that no longer runs the timer must stop exporting what it last saw.
    private static readonly TimeSpan s_staleAfter = TimeSpan.FromSeconds(150);

    private readonly JobQueries _jobs;
    private readonly StreamStates _streams;
    private readonly FreshnessMonitor _freshness;
    private readonly HealthProbe _health;
    private readonly IClusterDirectory? _cluster;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SharedResult<Snapshot> _refresh;
    private readonly SharedResult<JobSample> _jobSample;
    private Snapshot? _scraped;
    private Snapshot? _exported;
    private volatile bool _isAvailable;

    public AppMetrics(
        IMeterFactory meters, JobQueries jobs, StreamStates streams, HealthProbe health, TimeProvider time, ILogger<AppMetrics> logger,
        FreshnessMonitor freshness, Topology? topology = null, IClusterDirectory? cluster = null)
    {
        (_jobs, _streams, _health, _cluster, _time, _logger) = (jobs, streams, health, cluster, time, logger);
        _freshness = freshness;
        _refresh = new(time, s_reuse);
        _jobSample = new(time, topology is { IsSingleProcess: true } ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
        AppInstruments.Create(
            meters.Create(ScrapeMeter), () => (_isAvailable ? Current(_scraped) : null) ?? new(null, null, null),
            jobs.Kinds, isPushed: false);
        AppInstruments.Create(meters.Create(ExportMeter), () => Current(_exported), jobs.Kinds, isPushed: true);
    }

    /// <summary>The meters that Prometheus scrapes: the app's, and those of this instance.</summary>
    public static string[] ScrapedMeters => [ScrapeMeter, .. s_instanceMeters];

    /// <summary>The meters that are exported by OTLP.</summary>
    public static string[] ExportedMeters => [ExportMeter, .. s_instanceMeters];

    /// <summary>Brings the metrics of a scrape up to date. While a dependency is down or silent, there are none.</summary>
    public async Task RefreshAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var health = _health.IsHealthyAsync(client);
        await WaitAsync(health, s_maxHealthWait);
        _isAvailable = health.IsCompleted && await health;
        if (_isAvailable)
            await WaitAsync(_refresh.GetAsync(async () => _scraped = await ReadAsync(client)), s_maxSampleWait);

        async Task WaitAsync(Task work, TimeSpan max) =>
            await work.WaitAsync(max, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Sets what this instance exports, until the next sample is overdue.</summary>
    public void Export(AppSample sample) => _exported = new Snapshot(_time.GetUtcNow(), sample);

    private AppSample? Current(Snapshot? snapshot) => _time.GetUtcNow() - snapshot?.At < s_staleAfter ? snapshot!.Sample : null;

    private async Task<Snapshot> ReadAsync(DurableTaskClient client)
    {
        using var timeout = new CancellationTokenSource(s_timeout, _time);
        var (now, token) = (_time.GetUtcNow(), timeout.Token);
        try
        {
            var sample = new AppSample(
                await _jobSample.GetAsync(() => _jobs.ReadAsync(client, null, token)), await _streams.ReadAsync(token),
                _cluster is null ? null : await _cluster.GetAsync(token));
            return new Snapshot(now, sample with { Tables = await _freshness.ReadAsync(token) });
        }
        catch (Exception e)
        {
            LogUnreadable(e.Message);
            return new Snapshot(now, new AppSample(null, null, null));
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not read job and stream metrics. {Reason}")]
    private partial void LogUnreadable(string reason);

    private sealed record Snapshot(DateTimeOffset At, AppSample Sample);
}
