using System.Diagnostics;
using BitFaster.Caching.Lru;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Lets the short tasks of a job take turns with one database, as to open and close one takes as long as to scan a few megabytes. Such a
/// database is confined to the files of that job, and no other job gets it.
/// </summary>
internal sealed class TaskSessions(IObjectStore store, TimeProvider time)
{
    // To confine a database to more files would cost more than it saves.
    private const int MaxFiles = 2_000;

    // A longer task gains little, and its database may hold on to more memory than a small instance can spare.
    private static readonly TimeSpan s_maxTaskTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly List<Database> _idle = [];
    private readonly ClassicLru<string, SemaphoreSlim> _cores = new(capacity: 256);

    /// <summary>Opens a session that is not shared, with the limits of a job.</summary>
    public static DuckDbSession Open(BatchOptions options, TaskFolder folder, TimeProvider time, int threads = 1) => DuckDbSession.Open(
        new DuckDbSessionOptions
        {
            Threads = threads,
            MemoryLimitBytes = options.MemoryPerTask * threads,
            StatementTimeout = options.TaskTimeout,
            TempDirectory = folder.Path,
        },
        time);

    /// <summary>Runs a task with a session and an empty folder. The task confines the session before it runs a query.</summary>
    public async Task<T> RunAsync<T>(BatchPlan plan, JobRun run, Func<TaskInput, Task<T>> work, CancellationToken cancellationToken)
    {
        // Tasks over local files wait for nothing. More of them than cores would only open more databases and evict each other's caches.
        var isLocal = plan.Tables.Select(table => table.Files).Where(files => files.Count > 0).ToList() is [_, ..] tables
            && tables.TrueForAll(files => store.LocalPath(DatasetFolders.Container, files[0].Path) is not null);
        if (!isLocal) return await RunAsync(plan, run, work, s_maxTaskTime);
        var cores = _cores.GetOrAdd(run.Folder, _ => new SemaphoreSlim(Math.Max(2, Environment.ProcessorCount)));
        await cores.WaitAsync(cancellationToken);
        try
        {
            return await RunAsync(plan, run, work, TimeSpan.MaxValue);
        }
        finally
        {
            cores.Release();
        }
    }

    private async Task<T> RunAsync<T>(BatchPlan plan, JobRun run, Func<TaskInput, Task<T>> work, TimeSpan maxReusedTime)
    {
        var database = Take(run) ?? Open(plan, run);
        var (began, isReusable) = (Stopwatch.GetTimestamp(), false);
        try
        {
            using var folder = database.Folder.CreateChild();
            var result = await work(new TaskInput(database.Session, folder));
            isReusable = database.Session is { IsShared: true, BytesSpilled: 0 } && Stopwatch.GetElapsedTime(began) < maxReusedTime;
            return result;
        }
        finally
        {
            if (isReusable) Keep(database);
            else database.Dispose();
        }
    }

    /// <summary>Closes the idle databases of a job that has ended. On other instances they time out.</summary>
    public void Close(JobRun run)
    {
        while (Take(run) is { } database) database.Dispose();
    }

    private Database Open(BatchPlan plan, JobRun run)
    {
        var folder = TaskFolder.Create();
        DuckDbSession? session = null;
        try
        {
            session = Open(plan.Options, folder, time, plan.Threads);
            if (!plan.Graph.OfType<BlockStage>().Any() || plan.Tables.Sum(table => table.Files.Count) > MaxFiles)
                return new Database(run.Folder, session, folder);
            // With a local store, tasks read tables and the output of earlier stages in place.
            var files = plan.Tables.SelectMany(table => table.Files).Select(file => store.LocalPath(DatasetFolders.Container, file.Path));
            var work = Path.GetDirectoryName(store.LocalPath(JobFiles.Container, $"{run.Folder}plan.json"));
            session.Share([.. files.OfType<string>()], work is null ? [folder.Path] : [folder.Path, work]);
            return new Database(run.Folder, session, folder);
        }
        catch
        {
            session?.Dispose();
            folder.Dispose();
            throw;
        }
    }

    private Database? Take(JobRun run)
    {
        lock (_gate)
        {
            if (_idle.FindLast(idle => idle.Run == run.Folder) is not { } database) return null;
            _idle.Remove(database);
            database.Timeout?.Dispose();
            return database;
        }
    }

    private void Keep(Database database)
    {
        database.Session.EndTask();
        lock (_gate)
        {
            _idle.Add(database);
            database.Timeout = time.CreateTimer(_ => Expire(database), null, s_idleTimeout, Timeout.InfiniteTimeSpan);
        }
    }

    private void Expire(Database database)
    {
        lock (_gate)
        {
            if (!_idle.Remove(database)) return;
        }

        database.Dispose();
    }

    private sealed class Database(string run, DuckDbSession session, TaskFolder folder) : IDisposable
    {
        public string Run => run;

        public DuckDbSession Session => session;

        public TaskFolder Folder => folder;

        public ITimer? Timeout { get; set; }

        public void Dispose()
        {
            Timeout?.Dispose();
            session.Dispose();
            folder.Dispose();
        }
    }
}
