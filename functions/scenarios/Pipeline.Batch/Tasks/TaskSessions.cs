using BitFaster.Caching.Lru;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Gives tasks sessions with the limits of their job.</summary>
internal sealed class TaskSessions(IObjectStore store, TimeProvider time)
{
    private readonly ClassicLru<string, SemaphoreSlim> _cores = new(capacity: 256);

    /// <summary>How many tasks of a job compute at a time over local files.</summary>
    public static int Cores => Math.Max(2, Environment.ProcessorCount);

    /// <summary>The budget that tasks lease their memory from.</summary>
    public InstanceMemory Memory { get; set; } = InstanceMemory.Shared;

    public static bool IsLocal(IObjectStore store, BatchPlan plan) =>
        plan.Tables.Select(table => table.Files).Where(files => files.Count > 0).ToList() is [_, ..] tables
        && tables.TrueForAll(files => store.LocalPath(DatasetFolders.Container, files[0].Path) is not null);

    public static DuckDbSession Open(BatchOptions options, TaskFolder folder, TimeProvider time, int threads = 1) => DuckDbSession.Rent(
        new DuckDbSessionOptions
        {
            Threads = threads,
            MemoryLimitBytes = options.MemoryPerTask * threads,
            StatementTimeout = options.TaskTimeout,
            TempDirectory = folder.Path,
            MeasuresSpill = true,
        },
        time);

    /// <summary>Runs a task with a session and an empty folder. The task confines the session before it runs a query.</summary>
    public async Task<T> RunAsync<T>(BatchPlan plan, JobRun run, Func<TaskInput, Task<T>> work, CancellationToken cancellationToken)
    {
        // Tasks over local files wait for nothing. More of them than cores would only open more databases and evict each other's caches.
        if (!IsLocal(store, plan)) return await RunAsync(plan, work, releaseCore: null, cancellationToken);
        var cores = _cores.GetOrAdd(run.Folder, _ => new SemaphoreSlim(Cores));
        await cores.WaitAsync(cancellationToken);
        var hasCore = true;
        try
        {
            return await RunAsync(plan, work, ReleaseCore, cancellationToken);
        }
        finally
        {
            ReleaseCore();
        }

        void ReleaseCore()
        {
            if (Interlocked.Exchange(ref hasCore, false)) cores.Release();
        }
    }

    /// <summary>Runs a task that opens its own sessions, once its share of the memory is free.</summary>
    public async Task<T> WithMemoryAsync<T>(BatchPlan plan, Func<Task<T>> work, CancellationToken ct)
    {
        using var lease = await Memory.LeaseAsync(FairShare(plan), FairShare(plan), ct);
        return await work();
    }

    /// <summary>Leases what is free of a task's share.</summary>
    public Task<InstanceMemory.Lease> LeaseAsync(BatchPlan plan, CancellationToken ct) =>
        Memory.LeaseAsync(FairShare(plan), InstanceMemory.Unit, ct);

    /// <summary>Opens a session that stays within a lease.</summary>
    public DuckDbSession Open(BatchPlan plan, TaskFolder folder, InstanceMemory.Lease lease) =>
        Open(plan.Options with { MemoryPerTask = lease.Bytes / plan.Threads }, folder, time, plan.Threads);

    // Each core can have a task, unless the job has asked for more than the default.
    private long FairShare(BatchPlan plan)
    {
        var (asked, ofCore) = (plan.Options.MemoryPerTask, Math.Max(InstanceMemory.Unit, Memory.MaxLease / Environment.ProcessorCount));
        return plan.Threads * (asked > BatchOptions.Default.MemoryPerTask ? asked : Math.Min(asked, ofCore));
    }

    // A task that fails with less than its limit waits for all of that, so that other work cannot make it fail.
    private async Task<T> RunAsync<T>(BatchPlan plan, Func<TaskInput, Task<T>> work, Action? releaseCore, CancellationToken ct)
    {
        var limit = Math.Min(plan.Options.MemoryPerTask * plan.Threads, Memory.MaxLease);
        var first = await LeaseAsync(plan, ct);
        try
        {
            return await AttemptAsync(first);
        }
        catch (SqlMemoryException e) when (!e.IsTransient && first.Bytes < limit)
        {
            return await AttemptAsync(await Memory.LeaseAsync(limit, limit, ct));
        }

        async Task<T> AttemptAsync(InstanceMemory.Lease granted)
        {
            using var lease = granted;
            using var folder = TaskFolder.Create();
            using var session = Open(plan, folder, lease);
            return await work(new TaskInput(session, folder) { ReleaseCore = Release });

            void Release()
            {
                lease.Dispose();
                releaseCore?.Invoke();
            }
        }
    }
}
