using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>Buffers this instance's log entries, so that many tasks share one write. The longer a job runs, the longer they wait.</summary>
internal sealed partial class JobLogWriter(JobLogStore store, TimeProvider time, ILogger<JobLogWriter> logger) : BackgroundService
{
    /// <summary>The entries of one job that wait for a write; further ones are dropped.</summary>
    public const int MaxBuffered = 20_000;

    /// <summary>The shortest time between two writes for a job.</summary>
    public static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(2);

    /// <summary>The longest time that an entry waits.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_writeTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Buffer> _jobs = new(StringComparer.Ordinal);
    private volatile bool _isStopping;

    /// <summary>Names this process.</summary>
    public static string Instance { get; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>Adds the entry of a task that starts.</summary>
    public JobLogEntry Start(string jobId, string task)
    {
        var entry = new JobLogEntry(JobLogEntry.NewId(), time.GetUtcNow(), nameof(LogLevel.Information), null, task, Instance,
            TaskState.Running);
        Add(jobId, entry);
        return entry;
    }

    /// <summary>Replaces a task's entry. A failure is written at once.</summary>
    public Task EndAsync(string jobId, JobLogEntry entry)
    {
        Add(jobId, entry);
        return _isStopping || entry.Status == TaskState.Failed ? FlushAsync(jobId) : Task.CompletedTask;
    }

    /// <summary>Adds an entry, or replaces the one with its id.</summary>
    public void Add(string jobId, JobLogEntry entry)
    {
        lock (_lock)
        {
            if (!_jobs.TryGetValue(jobId, out var buffer))
                _jobs[jobId] = buffer = new Buffer(time.GetUtcNow());
            // Log lines get half of the room, so that a chatty task does not push out the tasks' own entries.
            if (buffer.Entries.Count < MaxBuffered * (entry.Status is null ? 0.5 : 1) || buffer.Entries.ContainsKey(entry.Id))
                buffer.Entries[entry.Id] = entry;
        }
    }

    /// <summary>Adds a line, and writes the buffer before it would drop any.</summary>
    public Task AddAsync(string jobId, JobLogEntry entry)
    {
        lock (_lock)
        {
            Add(jobId, entry);
            var buffer = _jobs[jobId];
            if (buffer.Entries.Count >= MaxBuffered / 4 && buffer.Draining.IsCompleted)
                buffer.Draining = Task.Run(() => FlushAsync(jobId));
            return buffer.Draining;
        }
    }

    /// <summary>A job's entries that are not written yet.</summary>
    public List<JobLogEntry> Buffered(string jobId)
    {
        lock (_lock)
            return _jobs.TryGetValue(jobId, out var buffer) ? [.. buffer.Entries.Values] : [];
    }

    /// <summary>Writes the buffers that are due, and forgets idle jobs.</summary>
    public Task FlushDueAsync()
    {
        var now = time.GetUtcNow();
        List<string> due;
        lock (_lock)
        {
            var idle = _jobs.Where(job => job.Value.Entries.Count == 0 && now - job.Value.FlushedAt > 5 * MaxDelay).ToList();
            foreach (var (jobId, _) in idle)
                _jobs.Remove(jobId);
            due = [.. _jobs.Where(job => _isStopping || job.Value.IsDue(now)).Select(job => job.Key)];
        }
        return Parallel.ForEachAsync(due, async (jobId, _) => await FlushAsync(jobId));
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        _isStopping = true;
        await base.StopAsync(cancellationToken);
        await FlushDueAsync();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(MinDelay / 2, time);
        await using var stop = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
            await FlushDueAsync();
    }

    /// <summary>Writes a job's buffer.</summary>
    public async Task FlushAsync(string jobId)
    {
        if (Buffered(jobId) is not { Count: > 0 } entries)
            return;
        try
        {
            using var timeout = new CancellationTokenSource(s_writeTimeout, time);
            await store.AppendAsync(jobId, entries, timeout.Token);
        }
        catch (Exception e)
        {
            LogNotWritten(jobId, e.Message);
            if (e is OperationCanceledException or StorageException { IsTransient: true })
                entries = [];
        }
        lock (_lock)
        {
            if (!_jobs.TryGetValue(jobId, out var buffer))
                return;
            buffer.FlushedAt = time.GetUtcNow();
            foreach (var entry in entries.Where(entry => ReferenceEquals(buffer.Entries.GetValueOrDefault(entry.Id), entry)))
                buffer.Entries.Remove(entry.Id);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not write the log of job '{JobId}'. {Reason}")]
    private partial void LogNotWritten(string jobId, string reason);

    private sealed class Buffer(DateTimeOffset createdAt)
    {
        private readonly DateTimeOffset _createdAt = createdAt;

        public Dictionary<string, JobLogEntry> Entries { get; } = new(StringComparer.Ordinal);

        public DateTimeOffset FlushedAt { get; set; } = createdAt;

        public Task Draining { get; set; } = Task.CompletedTask;

        public bool IsDue(DateTimeOffset now) => Entries.Count >= MaxBuffered / 4
            || (Entries.Count > 0 && (now - FlushedAt).Ticks >= Math.Clamp((now - _createdAt).Ticks / 10, MinDelay.Ticks, MaxDelay.Ticks));
    }
}
