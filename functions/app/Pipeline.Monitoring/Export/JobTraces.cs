using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>Makes a job one trace: the span of its submission is stored with the job, and is the parent of every task.</summary>
internal sealed class JobTraces(IObjectStore store, OtlpSettings settings, TimeProvider time)
{
    /// <summary>The name of the spans' source.</summary>
    public const string SourceName = "Pipeline.Jobs";

    private const string JobTag = "pipeline.job.id";
    private const int MaxCached = 1_000;

    // The id of a deleted job may be used again.
    private static readonly TimeSpan s_maxAge = TimeSpan.FromMinutes(1);
    private static readonly ActivitySource s_source = new(SourceName);

    private readonly ConcurrentDictionary<string, (ActivityContext Parent, long ReadAt)> _parents = new(StringComparer.Ordinal);

    /// <summary>Starts the span of a task; null without a parent.</summary>
    public static Activity? StartTask(string jobId, string name, ActivityContext? parent) => parent is not { } context ? null
        // Span names must be few: "scan/17" is a "scan".
        : s_source.StartActivity(name.Split('/', ' ')[0], ActivityKind.Internal, context, [new(JobTag, jobId), new("pipeline.task", name)]);

    /// <summary>Starts a job's trace, or continues that of the request or workflow that submits it.</summary>
    public async Task BeginAsync(string jobId, string kind, CancellationToken cancellationToken)
    {
        if (!settings.HasTraceExporter)
            return;
        // The web server has an unsampled activity even if nothing listens to it.
        if (Activity.Current is { Source.Name: "" })
            Activity.Current = null;
        using var span = s_source.StartActivity($"{kind} job", ActivityKind.Producer)?.SetTag(JobTag, jobId);
        // Below an unsampled parent there is no new span, and the tasks must not be sampled either.
        if (Activity.Current?.Id is not { } parent)
            return;
        _parents.TryRemove(jobId, out _);
        try
        {
            var content = new MemoryStream(Encoding.ASCII.GetBytes(parent));
            await store.WriteAsync(JobFiles.Container, JobFiles.Trace(jobId), content, WriteCondition.None, cancellationToken);
        }
        catch (StorageException)
        {
            // Each task is then a trace of its own.
        }
    }

    /// <summary>The parent of a job's tasks: the default context if the job has none; null if traces are not exported.</summary>
    public async ValueTask<ActivityContext?> FindAsync(string jobId)
    {
        if (!settings.HasTraceExporter)
            return null;
        if (_parents.TryGetValue(jobId, out var cached) && time.GetElapsedTime(cached.ReadAt) < s_maxAge)
            return cached.Parent;
        ActivityContext parent = default;
        try
        {
            if (await store.TryReadAllAsync(JobFiles.Container, JobFiles.Trace(jobId), CancellationToken.None) is { } text)
                _ = ActivityContext.TryParse(Encoding.ASCII.GetString(text), null, isRemote: true, out parent);
        }
        catch (StorageException)
        {
            return parent;
        }
        if (_parents.Count >= MaxCached)
            _parents.Clear();
        _parents[jobId] = (parent, time.GetTimestamp());
        return parent;
    }
}
