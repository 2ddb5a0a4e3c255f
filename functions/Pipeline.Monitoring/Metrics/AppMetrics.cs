using System.Diagnostics.Metrics;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>The metrics of the whole app. They are read from the store and the task hub, so every instance reports the same.</summary>
internal sealed partial class AppMetrics
{
    /// <summary>The meter of these metrics and of <see cref="TaskMetrics"/>.</summary>
    public const string MeterName = "Pipeline.Monitoring";

    /// <summary>The meters that are exported: ours, the runtime's and the web server's.</summary>
    public static readonly string[] Meters = [MeterName, "System.Runtime", "Microsoft.AspNetCore.Hosting"];

    private static readonly TimeSpan s_reuse = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_failureWindow = TimeSpan.FromHours(1);

    // An instance that no longer runs the timer must stop exporting what it last saw.
    private static readonly TimeSpan s_staleAfter = TimeSpan.FromSeconds(150);

    private readonly JobQueries _jobs;
    private readonly StreamStates _streams;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SharedResult<Snapshot?> _refresh;
    private Snapshot? _snapshot;

    public AppMetrics(IMeterFactory meters, JobQueries jobs, StreamStates streams, TimeProvider time, ILogger<AppMetrics> logger)
    {
        (_jobs, _streams, _time, _logger, _refresh) = (jobs, streams, time, logger, new(time, s_reuse));
        var meter = meters.Create(MeterName);
        meter.CreateObservableGauge(
            "pipeline.up", () => Current is null ? 0 : 1, description: "1 if this instance has current job and stream metrics.");
        meter.CreateObservableGauge("pipeline.jobs.active", () => ByKind(Current?.Active), "{job}", "Pending and running jobs.");
        meter.CreateObservableGauge(
            "pipeline.jobs.recent_failures", () => ByKind(Current?.Failed), "{job}", "Jobs that failed in the last hour.");
        Gauge("running", null, "1 if the stream runs, 0 if it is paused.", s => s.Status == StreamStatus.Running ? 1 : 0);
        Gauge("lag", "{event}", "Events in the hub that are not processed yet.", s => s.Lag);
        Gauge("alarms", "{alarm}", "Problems that need attention.", s => s.Alarms.Count);
        Gauge("state.size", "By", "The memory of open keys and windows.", s => s.Bytes);
        Gauge("watermark", "s", "The watermark, in Unix time.", s => s.Watermark?.ToUnixTimeSeconds());
        Counter("events", "Events processed in this generation.", s => s.Counters.Events);
        Counter("late_events", "Late events in this generation.", s => s.Counters.Late);
        Counter("dead_letters", "Unreadable events in this generation.", s => s.Counters.DeadLettered);

        void Gauge(string name, string? unit, string description, Func<StreamStateView, long?> value) =>
            meter.CreateObservableGauge($"pipeline.stream.{name}", () => ByStream(value), unit, description);

        void Counter(string name, string description, Func<StreamStateView, long?> value) =>
            meter.CreateObservableCounter($"pipeline.stream.{name}", () => ByStream(value), "{event}", description);
    }

    private Snapshot? Current => _snapshot is { } snapshot && _time.GetUtcNow() - snapshot.At < s_staleAfter ? snapshot : null;

    /// <summary>Reads the metrics again, unless that was just done. If it fails, there are none until the next time.</summary>
    public Task RefreshAsync(DurableTaskClient client) => _refresh.GetAsync(async () => _snapshot = await ReadAsync(client));

    private async Task<Snapshot?> ReadAsync(DurableTaskClient client)
    {
        using var timeout = new CancellationTokenSource(s_timeout, _time);
        var (now, token) = (_time.GetUtcNow(), timeout.Token);
        try
        {
            return new Snapshot(
                now,
                await _jobs.ActiveKindsAsync(client).ToListAsync(token),
                await _jobs.FailedAsync(client, now - s_failureWindow, token).Select(job => job.Kind).ToListAsync(token),
                [.. (await _streams.ReadAsync(token)).Values.OfType<StreamStateView>()]);
        }
        catch (Exception e)
        {
            LogUnreadable(e.Message);
            return null;
        }
    }

    private IEnumerable<Measurement<long>> ByKind(List<string>? kinds) =>
        kinds is null ? [] : _jobs.Kinds.Select(kind => Measure(kinds.Count(k => k == kind), "kind", kind));

    private IEnumerable<Measurement<long>> ByStream(Func<StreamStateView, long?> value) =>
        (Current?.Streams ?? []).Where(state => value(state) is not null)
            .Select(state => Measure(value(state)!.Value, "stream", state.Name));

    private static Measurement<long> Measure(long value, string tag, string name) =>
        new(value, new KeyValuePair<string, object?>(tag, name));

    [LoggerMessage(1, LogLevel.Warning, "Could not read job and stream metrics. {Reason}")]
    private partial void LogUnreadable(string reason);

    private sealed record Snapshot(DateTimeOffset At, List<string> Active, List<string> Failed, List<StreamStateView> Streams);
}
