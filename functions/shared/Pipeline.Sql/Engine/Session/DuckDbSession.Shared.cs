namespace Pipeline.Sql;

// A session in a shared database is confined from the start. It has no guards, and no functions of the app or of Spark's dialect.
public sealed partial class DuckDbSession
{
    private SharedDatabase? _shared;
    private string _catalog = "";

    /// <summary>Whether a user's statement can run in a <see cref="SharedDatabase"/>.</summary>
    internal static bool CanShare(string sql) => !SizeGuards.Concern(sql) && !JsonGuards.Concern(sql) && FunctionsOf(sql) is [];

    /// <summary>Opens a session with an empty catalog in a shared database.</summary>
    internal static DuckDbSession Open(SharedDatabase shared)
    {
        var session = new DuckDbSession(shared.Options, TimeProvider.System)
        {
            _shared = shared,
            _catalog = shared.NextCatalog(),
            _database = shared.Database,
            _connection = shared.Database.Connection.Duplicate(),
            IsConfined = true,
        };
        try
        {
            session._connection.Open();
            session.Execute($"ATTACH ':memory:' AS {session._catalog}; USE {session._catalog}");
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    /// <summary>Adds a native function without arguments. It belongs to the database, so a shared one gets a unique name.</summary>
    /// <param name="name">Its name in this session.</param>
    /// <param name="isTable">Whether it is a table function.</param>
    /// <param name="register">Registers it under a given name.</param>
    internal void AddNativeFunction(string name, bool isTable, Action<string> register)
    {
        if (_shared is null)
        {
            register(name);
            NoteCatalogChange();
            return;
        }

        var unique = $"{_catalog}_{name}";
        _shared.Register(() => register(unique));
        Execute($"CREATE MACRO {name}() AS {(isTable ? "TABLE FROM " : "")}{unique}()");
    }

    private void LeaveShared()
    {
        try
        {
            Execute($"USE memory; DETACH DATABASE IF EXISTS {_catalog}");
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException or InvalidOperationException)
        {
            // The database has failed, and its catalogs go with it.
        }

        _connection!.Dispose();
    }
}
