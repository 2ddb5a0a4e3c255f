using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>The app at one time. A part is null if it was not read.</summary>
/// <param name="Jobs">The task hub.</param>
/// <param name="Streams">The streams by name; null for one whose state cannot be read.</param>
/// <param name="Cluster">The members; also null if the app is not a cluster.</param>
internal sealed record AppSample(JobSample? Jobs, IReadOnlyDictionary<string, StreamStateView?>? Streams, ClusterView? Cluster)
{
    /// <summary>The tables that have a freshness target.</summary>
    public IReadOnlyDictionary<string, FreshnessView>? Tables { get; init; }

    /// <summary>The issues of the tables whose health is reported.</summary>
    public IReadOnlyDictionary<string, List<HealthIssue>>? Health { get; init; }
}

/// <summary>
/// Reads jobs, streams and members once, for histories, exported metrics and notifications. A part that fails does not stop the others.
/// </summary>
internal sealed class Sampler(
    JobQueries jobs, StreamStates streams, StreamHistoryStore histories, Notifier notifier, NotificationSettings notifications,
    FreshnessMonitor freshness, OtlpSettings otlp, IObjectStore store, IConfiguration configuration, TimeProvider time,
    IServiceProvider services)
{
    private const string CursorPath = "sampler.json";

    // Five ticks, of which the last may come a little early.
    private static readonly TimeSpan s_jobInterval = TimeSpan.FromSeconds(290);

    /// <exception cref="AggregateException">Some parts failed.</exception>
    public async Task RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var errors = new List<Exception>();
        var target = IsOn("SendNotifications") ? notifications.Target : null;
        var watched = (await store.ReadOrDefaultAsync<Cursor>(CursorPath, ct))?.JobsWatchedAt ?? time.GetUtcNow() - s_jobInterval;
        var watchesJobs = IsOn(nameof(JobWatch)) && (time.GetUtcNow() - watched).Duration() >= s_jobInterval;
        var notified = target is null ? watched : await notifier.ReportedUntilAsync(ct);
        var sample = new AppSample(null, null, null);
        if (watchesJobs || target is not null || otlp.Metrics)
            await TryAsync(async () => sample = sample with { Jobs = await jobs.ReadAsync(client, new[] { watched, notified }.Min(), ct) });
        await TryAsync(async () => sample = sample with { Streams = await streams.ReadAsync(ct) });
        if (target is not null || otlp.Metrics)
            await TryAsync(async () => sample = sample with { Tables = await freshness.ReadAsync(ct) });
        if (target is not null && services.GetService<DatasetCatalog>() is { } datasets)
            await TryAsync(async () => sample = sample with { Health = await new TableHealth(datasets).FindWatchedAsync(ct) });
        if (services.GetService<IClusterDirectory>() is { } cluster && (target is not null || otlp.Metrics))
            await TryAsync(async () => sample = sample with { Cluster = await cluster.GetAsync(ct) });

        if (otlp.Metrics)
            services.GetRequiredService<AppMetrics>().Export(sample);
        if (watchesJobs && sample.Jobs is { } found)
        {
            await TryAsync(() =>
            {
                var failed = found.Failed.Where(job => job.UpdatedAt > watched && job.UpdatedAt <= found.At);
                ActivatorUtilities.CreateInstance<JobWatch>(services).Report(found.Running, failed);
                return store.WriteJsonAsync(CursorPath, new Cursor(found.At), ct);
            });
        }

        if (sample.Streams is { } states)
        {
            if (IsOn("StreamWatch"))
                ActivatorUtilities.CreateInstance<StreamWatchFunctions>(services).Report(states);
            await TryAsync(() => histories.AppendAsync(states, ct));
        }

        if (target is not null)
            await TryAsync(() => notifier.NotifyAsync(client, sample, target, ct));
        if (notifications.Error is { } error)
            errors.Add(new InvalidOperationException(error));
        if (errors.Count > 0)
            throw new AggregateException(errors);

        async Task TryAsync(Func<Task> part)
        {
            try
            {
                await part();
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                errors.Add(e);
            }
        }
    }

    // Version 1.1 had a timer for each of these parts, and their settings still apply.
    private bool IsOn(string timer) => !FunctionSettings.IsDisabled(configuration, timer);

    /// <param name="JobsWatchedAt">Failures until then were counted.</param>
    private sealed record Cursor(DateTimeOffset JobsWatchedAt);
}
