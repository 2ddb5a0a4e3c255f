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
        if (!IsLocal(store, plan)) return await RunAsync(plan, work, releaseCore: null);
        var cores = _cores.GetOrAdd(run.Folder, _ => new SemaphoreSlim(Cores));
        await cores.WaitAsync(cancellationToken);
        var hasCore = true;
        try
        {
            return await RunAsync(plan, work, ReleaseCore);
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

    private async Task<T> RunAsync<T>(BatchPlan plan, Func<TaskInput, Task<T>> work, Action? releaseCore)
    {
        using var folder = TaskFolder.Create();
        using var session = Open(plan.Options, folder, time, plan.Threads);
        return await work(new TaskInput(session, folder) { ReleaseCore = releaseCore });
    }
}
