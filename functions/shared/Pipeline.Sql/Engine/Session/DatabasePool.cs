using System.Diagnostics;

namespace Pipeline.Sql;

/// <summary>A database that serves one session after another. It can reach no file outside its private folder.</summary>
internal sealed class PooledDatabase : IDisposable
{
    // Only these can be set afterwards, for a connection's SpillMeter.
    private const string Settings =
        "SET GLOBAL parquet_metadata_cache = true; SET allowed_configs = ['enable_profiling', 'custom_profiling_settings'];";

    public PooledDatabase(DuckDbSessionOptions options)
    {
        Limits = DatabaseLimits.Of(options);
        Folder = options.IsForPlanning ? null : new PrivateFolder();
        Database = new DuckDbDatabase(
            options with { TempDirectory = options.TempDirectory is null ? null : Folder?.SpillPath },
            Settings + DuckDbDatabase.Confinement([], Folder is null ? [] : [Folder.Root + Path.DirectorySeparatorChar]));
    }

    public DatabaseLimits Limits { get; }

    /// <summary>Null for one that is used for planning.</summary>
    public PrivateFolder? Folder { get; }

    public DuckDbDatabase Database { get; }

    public PlanningConnections Connections { get; } = new();

    public long OpenedAt { get; } = Stopwatch.GetTimestamp();

    /// <summary>When it was last taken or returned.</summary>
    public long UsedAt { get; set; }

    public void Dispose()
    {
        Connections.Dispose();
        Database.Dispose();
        Folder?.Dispose();
    }
}

/// <summary>What cannot be changed once a database is confined.</summary>
internal sealed record DatabaseLimits(int Threads, long MemoryBytes, long? SpillBytes, bool IsForPlanning)
{
    public static DatabaseLimits Of(DuckDbSessionOptions options) =>
        new(options.Threads, options.MemoryLimitBytes, options.TempDirectory is null ? 0 : options.SpillLimitBytes, options.IsForPlanning);
}

/// <summary>The idle databases of this process.</summary>
internal static class DatabasePool
{
    private const int MaxIdle = 24;

    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromMinutes(1);

    // This bounds the cache of footers, and how long it has those of deleted files.
    private static readonly TimeSpan s_maxAge = TimeSpan.FromMinutes(5);

    // After a long use, a database may hold on to more memory than a small instance can spare, and a new one costs little beside that.
    private static readonly TimeSpan s_maxUse = TimeSpan.FromSeconds(1);

    private static readonly Lock s_gate = new();
    private static readonly List<PooledDatabase> s_idle = [];
    private static readonly Timer s_expiry = CreateTimer();

    /// <summary>The idle database with these limits that was used last, or a new one.</summary>
    /// <exception cref="IOException">Its folder cannot be created.</exception>
    public static PooledDatabase Take(DuckDbSessionOptions options)
    {
        var database = TakeIdle(DatabaseLimits.Of(options));
        // Some systems tidy up their temporary folder by themselves.
        if (database?.Folder is { } folder && !Directory.Exists(folder.Root))
        {
            database.Dispose();
            database = null;
        }

        database ??= new PooledDatabase(options);
        database.UsedAt = Stopwatch.GetTimestamp();
        return database;
    }

    /// <summary>Takes back a database whose session has left nothing in its catalog.</summary>
    public static void Return(PooledDatabase database)
    {
        var isWorn = Stopwatch.GetElapsedTime(database.OpenedAt) > s_maxAge
            || (database.Folder is not null && Stopwatch.GetElapsedTime(database.UsedAt) > s_maxUse);
        if (isWorn || database.Folder?.TryClear() == false)
        {
            database.Dispose();
            return;
        }

        lock (s_gate)
        {
            database.UsedAt = Stopwatch.GetTimestamp();
            s_idle.Add(database);
            if (s_idle.Count is 1 or > MaxIdle) Evict();
        }
    }

    private static PooledDatabase? TakeIdle(DatabaseLimits limits)
    {
        lock (s_gate)
        {
            var found = s_idle.FindLast(idle => idle.Limits == limits);
            if (found is not null) s_idle.Remove(found);
            return found;
        }
    }

    private static void Evict()
    {
        lock (s_gate)
        {
            while (s_idle is [var oldest, ..] && (s_idle.Count > MaxIdle || Stopwatch.GetElapsedTime(oldest.UsedAt) >= s_idleTimeout))
            {
                s_idle.RemoveAt(0);
                oldest.Dispose();
            }

            if (s_idle.Count > 0) s_expiry.Change(s_idleTimeout, Timeout.InfiniteTimeSpan);
        }
    }

    // It must not keep the context of the first request alive.
    private static Timer CreateTimer()
    {
        using (ExecutionContext.SuppressFlow()) return new Timer(_ => Evict());
    }
}
