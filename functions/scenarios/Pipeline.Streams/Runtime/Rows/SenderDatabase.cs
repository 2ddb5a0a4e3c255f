using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The database that all streams' <see cref="SenderTasks"/> share for small batches. It closes with its last engine.</summary>
internal sealed class SenderDatabase(MemoryBudget memory)
{
    // DuckDB cannot drop the native functions of an engine that has ended.
    private const int MaxSessions = 500;

    private readonly Lock _gate = new();
    private Generation? _current;

    public static bool CanRun(StreamQuery query) => query.Plan is StatePlan plan and not JoinedWindowPlan
        && plan.Partials.All(DuckDbSession.CanShare) && query.Sources.All(source => source.AllColumns.All(one => one.JsonType is null));

    /// <summary>Opens an engine, whose disposal also leaves the database.</summary>
    public SenderTask Open(StreamQuery query, StreamTaskOptions options)
    {
        var generation = Join();
        TaskFolder? folder = null;
        try
        {
            folder = generation.Folder.CreateChild();
            var task = StreamTask.Open(query, options with { Folder = folder.Path }, generation.Database);
            return new SenderTask(task, folder) { LeaveShared = () => Leave(generation, hasFailed: false) };
        }
        catch
        {
            folder?.Dispose();
            Leave(generation, hasFailed: true);
            throw;
        }
    }

    private Generation Join()
    {
        lock (_gate)
        {
            if (_current is not { Database.Sessions: < MaxSessions }) _current = Generation.Open(memory.Limit());
            _current.Engines++;
            return _current;
        }
    }

    // After an internal error, DuckDB refuses all further statements.
    private void Leave(Generation generation, bool hasFailed)
    {
        lock (_gate)
        {
            var isLast = --generation.Engines == 0;
            if (_current == generation && (isLast || hasFailed)) _current = null;
            if (!isLast) return;
        }

        generation.Database.Dispose();
        generation.Folder.Dispose();
    }

    private sealed class Generation(SharedDatabase database, TaskFolder folder)
    {
        public SharedDatabase Database => database;

        public TaskFolder Folder => folder;

        public int Engines { get; set; }

        public static Generation Open(long memoryBytes)
        {
            var folder = TaskFolder.Create();
            try
            {
                var options = new DuckDbSessionOptions { MemoryLimitBytes = memoryBytes, TempDirectory = folder.Path };
                return new Generation(new SharedDatabase(options), folder);
            }
            catch
            {
                folder.Dispose();
                throw;
            }
        }
    }
}
