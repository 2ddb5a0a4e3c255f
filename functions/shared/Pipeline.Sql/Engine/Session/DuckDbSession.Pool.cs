using DuckDB.NET.Data;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

// A rented session has a connection of its own to a pooled database. Its views are temporary, so they end with that connection, and its
// files are in the database's private folder. A session that may have left anything else behind closes the database.
public sealed partial class DuckDbSession
{
    private static readonly string[] s_queries = ["SELECT ", "FROM ", "WITH ", "DESCRIBE ", "COPY ("];

    // DuckDB computes some constants while it binds (a quantile's fraction, say), and a query may make those as large as it likes.
    private static readonly DuckDbSessionOptions s_forPlanning = new()
    {
        MemoryLimitBytes = 256 << 20,
        StatementTimeout = TimeSpan.FromSeconds(20),
        CpuTime = () => Environment.CpuUsage.TotalTime,
        IsForPlanning = true,
    };

    private readonly OrderedDictionary<string, Func<string>> _pendingViews = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(string Name, string Sql)> _created = [];
    private PooledDatabase? _pooled;
    private DuckDbDatabase? _database;
    private DuckDBConnection? _connection;
    private IReadOnlyList<string> _writable = [];
    private bool _isReusable = true;

    /// <summary>The connection, for appending rows.</summary>
    internal DuckDBConnection Connection
    {
        get
        {
            _isReusable = false;
            return Connect();
        }
    }

    /// <summary>The pooled database that it uses; null before its first statement, and if it has its own.</summary>
    internal PooledDatabase? Pooled => _pooled;

    private DuckDbDatabase Database => _database!;

    /// <summary>
    /// A session for queries that name files only through its tables and its methods that write. It takes a pooled database at its first
    /// statement, or opens one if its files are on another file system.
    /// </summary>
    internal static DuckDbSession Rent(DuckDbSessionOptions? options = null, TimeProvider? time = null) =>
        new(options ?? new DuckDbSessionOptions(), time ?? TimeProvider.System);

    /// <summary>A rented session that can read no file at all.</summary>
    internal static DuckDbSession RentForPlanning() => Rent(s_forPlanning);

    /// <summary>A query with the tables of a rented session as its CTEs, which saves binding them as views. It must come first.</summary>
    internal string WithTables(string sql)
    {
        var tables = Start().ConvertAll(view => $"{SqlText.Name(view.Name)} AS NOT MATERIALIZED ({view.Sql})");
        return tables.Count == 0 ? sql : $"WITH {string.Join(", ", tables)} FROM (\n{sql}\n)";
    }

    /// <summary>The table function that reads a Parquet file as it is, for a query of our own.</summary>
    internal string Scan(string path)
    {
        Connect();
        return ReadParquet([path]);
    }

    /// <summary>The path of a file of any format as SQL, for a query of our own. On another file system, the file is copied.</summary>
    internal string PathOf(string file)
    {
        Connect();
        return Locate(file);
    }

    private DuckDBConnection Connect()
    {
        if (_connection is not null) return _connection;
        foreach (var (name, sql) in Start()) CreateView(name, sql);
        CreateQueryViews();
        return _connection!;
    }

    // Returns the views that are to be created.
    private List<(string Name, string Sql)> Start()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (TryTakeFromPool() is not { } views)
        {
            OpenDatabase();
            views = PendingViews();
            if (IsConfined) Restrict();
            return views;
        }

        _database = _pooled!.Database;
        _connection = _pooled.Connections.Take(views);
        if (_connection is not null)
        {
            _created.AddRange(views);
            return [];
        }

        _connection = _database.Connection.Duplicate();
        _connection.Open();
        // The optimizer takes longer than the little that planning runs.
        if (_options.IsForPlanning) ExecuteLocal("PRAGMA disable_optimizer");
        if (_options.MeasuresSpill) ExecuteLocal(SpillMeter.TurnOn);
        return views;
    }

    private List<(string Name, string Sql)>? TryTakeFromPool()
    {
        try
        {
            _pooled = DatabasePool.Take(_options);
            return PendingViews();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (_pooled is not null) DatabasePool.Return(_pooled);
            _pooled = null;
            _readable.Clear();
            return null;
        }
    }

    private List<(string Name, string Sql)> PendingViews() => [.. _pendingViews.Select(view => (view.Key, view.Value()))];

    private void OpenDatabase()
    {
        _database = new DuckDbDatabase(_options);
        _connection = _database.Connection;
    }

    // The path under which the database can read a file, as SQL.
    private string Locate(string path, bool withPartitions = false)
    {
        _readable.Add(path);
        return SqlText.File(_pooled?.Folder?.Add(path, withPartitions, limitsCopies: _connection is null) ?? path);
    }

    // Any other path stays as it is, for DuckDB to deny.
    private string? Stage(string path) =>
        !IsConfined || _writable.Any(own => own == path || (IsFolder(own) && $"{path}{own[^1]}".StartsWith(own, StringComparison.Ordinal)))
            ? _pooled?.Folder?.Stage(path) : null;

    // Whatever has slipped through the checks, one query changes no catalog.
    private void NoteStatement(string sql)
    {
        if (_pooled is null) return;
        _isReusable &= Array.Exists(s_queries, start => sql.StartsWith(start, StringComparison.Ordinal)) && IsOneStatement(sql);
    }

    private bool IsOneStatement(string sql)
    {
        if (!sql.Contains(';', StringComparison.Ordinal)) return true;
        var count = NativeMethods.ExtractStatements.DuckDBExtractStatements(Connect().NativeConnection, sql, out var statements);
        statements.Dispose();
        return count <= 1;
    }

    private void Release()
    {
        if (_shared is not null)
        {
            LeaveShared();
            return;
        }

        if (_pooled is null)
        {
            _database?.Dispose();
            return;
        }

        if (_options.IsForPlanning && _isReusable && _connection is not null) _pooled.Connections.Return(_created, _connection);
        else _connection?.Dispose();

        if (!_isReusable) _pooled.Dispose();
        else if (_pooled.Folder is { HasPartitions: true }) ThreadPool.UnsafeQueueUserWorkItem(DatabasePool.Return, _pooled, false);
        else DatabasePool.Return(_pooled);
    }
}
