using System.Diagnostics.Metrics;
using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>Presents a sample of the whole app as metrics. What is unknown has no value.</summary>
internal static class AppInstruments
{
    /// <param name="meter">Gets the instruments.</param>
    /// <param name="current">The latest sample; null if this instance takes none.</param>
    /// <param name="kinds">The names of all job kinds.</param>
    /// <param name="isPushed">
    /// Whether they are exported under the id of whichever instance runs the timer. Totals are then gauges: a back end that computes
    /// deltas would count a counter again from each instance.
    /// </param>
    public static void Create(Meter meter, Func<AppSample?> current, IEnumerable<string> kinds, bool isPushed)
    {
        Gauge("up", null, "1 if this instance has current job and stream metrics.",
            app => [new(app is { Jobs: not null, Streams: not null } ? 1 : 0)]);
        Gauge("jobs.active", "{job}", "Pending and running jobs.", app => ByKind(app.Jobs?.ActiveKinds));
        Gauge("jobs.recent_failures", "{job}", "Jobs that failed in the last hour.", app => ByKind(
            app.Jobs?.Failed.Where(job => job.UpdatedAt > app.Jobs.At - JobQueries.FailureWindow).Select(job => job.Kind).ToList()));
        Gauge("cluster.member.up", null, "0 if the member's heartbeats have stopped.", app => (app.Cluster?.Members ?? [])
            .Select(member => Measure(member.Status == MemberStatus.Down ? 0 : 1, "member", member.Name)));
        Gauge("cluster.role.members", "{member}", "The members that are up and have a role.", app => (app.Cluster?.Roles ?? [])
            .Select(role => Measure(role.Members, "role", role.Name)));
        Gauge("table.stale", null, "1 if the table misses its freshness target, or that cannot be checked.", app => app.Tables?
            .Select(table => Measure(table.Value.Alarm is null ? 0 : 1, "table", table.Key)) ?? []);
        Gauge("stream.up", null, "0 if the stream's state or its lag cannot be read.", app => app.Streams?
            .Select(stream => Measure(stream.Value?.Lag is null ? 0 : 1, "stream", stream.Key)) ?? []);
        StreamGauge("running", null, "1 if the stream runs, 0 if it is paused.", s => s.Status == StreamStatus.Running ? 1 : 0);
        StreamGauge("lag", "{event}", "Events in the hub that are not processed yet.", s => s.Lag);
        StreamGauge("alarms", "{alarm}", "Problems that need attention.", s => s.Alarms.Count);
        StreamGauge("state.size", "By", "The memory of open keys and windows.", s => s.Bytes);
        StreamGauge("watermark.timestamp", "s", "The watermark, in Unix time.", s => s.Watermark?.ToUnixTimeSeconds());
        StreamGauge("watermark", "s", "The former name of the watermark's timestamp.", s => s.Watermark?.ToUnixTimeSeconds());
        StreamTotal("events", "Events processed in this generation.", s => s.Counters.Events);
        StreamTotal("late_events", "Late events in this generation.", s => s.Counters.Late);
        StreamTotal("dead_letters", "Unreadable events in this generation.", s => s.Counters.DeadLettered);

        void Gauge(string name, string? unit, string description, Func<AppSample, IEnumerable<Measurement<long>>> values) =>
            meter.CreateObservableGauge($"pipeline.{name}", () => current() is { } app ? values(app) : [], unit, description);

        void StreamGauge(string name, string? unit, string description, Func<StreamStateView, long?> value) =>
            Gauge($"stream.{name}", unit, description, app => ByStream(app, value));

        void StreamTotal(string name, string description, Func<StreamStateView, long?> value)
        {
            if (isPushed) StreamGauge(name, "{event}", description, value);
            else meter.CreateObservableCounter($"pipeline.stream.{name}", () => ByStream(current(), value), "{event}", description);
        }

        IEnumerable<Measurement<long>> ByKind(IReadOnlyList<string>? jobs) =>
            jobs is null ? [] : kinds.Select(kind => Measure(jobs.Count(own => own == kind), "kind", kind));
    }

    private static IEnumerable<Measurement<long>> ByStream(AppSample? app, Func<StreamStateView, long?> value) =>
        (app?.Streams?.Values ?? []).OfType<StreamStateView>().Where(state => value(state) is not null)
            .Select(state => Measure(value(state)!.Value, "stream", state.Name));

    private static Measurement<long> Measure(long value, string tag, string name) =>
        new(value, new KeyValuePair<string, object?>(tag, name));
}
