namespace Pipeline.Sql;

/// <summary>
/// A database that several sessions use at once, each on its own connection and with its own catalog. They share its memory limit and its
/// folder. A database of their own would cost each of them some 3 MB.
/// </summary>
internal sealed class SharedDatabase : IDisposable
{
    private readonly DuckDbDatabase _database;
    private int _sessions;
    private int _functions;

    /// <summary>Opens one that can reach no file outside the options' temporary folder.</summary>
    public SharedDatabase(DuckDbSessionOptions options)
    {
        Options = options;
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.TempDirectory!));
        _database = new DuckDbDatabase(
            options, DuckDbSession.WithoutStatistics + ';' + DuckDbDatabase.Confinement([folder], [folder + Path.DirectorySeparatorChar]));
    }

    public DuckDbSessionOptions Options { get; }

    public DuckDbDatabase Database => _database;

    /// <summary>How many sessions it has had. Their native functions stay until it is closed.</summary>
    public int Sessions => Volatile.Read(ref _sessions);

    /// <summary>How many native functions were added. Each makes DuckDB plan the statements of all sessions again.</summary>
    public int Functions => Volatile.Read(ref _functions);

    /// <summary>The name of a new session's catalog.</summary>
    public string NextCatalog() => $"{SplitNames.Prefix}session{SqlText.Number(Interlocked.Increment(ref _sessions))}";

    /// <summary>Adds a native function, one at a time.</summary>
    public void Register(Action register)
    {
        lock (_database)
        {
            register();
            Interlocked.Increment(ref _functions);
        }
    }

    public void Dispose() => _database.Dispose();
}
