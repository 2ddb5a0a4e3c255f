using System.Diagnostics.Metrics;

namespace Pipeline.Monitoring;

/// <summary>
/// Counts this instance's task attempts. It keeps the totals itself, as the Prometheus exporter starts with the first scrape.
/// </summary>
internal sealed class TaskMetrics
{
    private static readonly TaskState[] s_outcomes = [TaskState.Completed, TaskState.Failed, TaskState.Interrupted];

    private readonly long[] _attempts = new long[Enum.GetValues<TaskState>().Length];
    private long _ticks;

    public TaskMetrics(IMeterFactory meters)
    {
        var meter = meters.Create(AppMetrics.MeterName);
        meter.CreateObservableCounter("pipeline.tasks", Attempts, "{attempt}", "Task attempts that ended on this instance.");
        meter.CreateObservableCounter(
            "pipeline.task.time", () => TimeSpan.FromTicks(Interlocked.Read(ref _ticks)).TotalSeconds, "s", "The sum of their durations.");
    }

    public void Add(TaskState status, TimeSpan elapsed)
    {
        Interlocked.Increment(ref _attempts[(int)status]);
        Interlocked.Add(ref _ticks, elapsed.Ticks);
    }

    private IEnumerable<Measurement<long>> Attempts() => s_outcomes.Select(status => new Measurement<long>(
        Interlocked.Read(ref _attempts[(int)status]), new KeyValuePair<string, object?>("status", status.ToString())));
}
