using DuckDB.NET.Data;

namespace Pipeline.Sql;

/// <summary>
/// The idle connections of a database for planning, each with its empty tables. To set one up costs more than to bind a small query. A
/// session gets one only if it asks for exactly the same tables, so it sees nothing of an earlier session.
/// </summary>
internal sealed class PlanningConnections : IDisposable
{
    private const int MaxIdle = 16;

    private readonly List<(List<(string Name, string Sql)> Views, DuckDBConnection Connection)> _idle = [];

    /// <summary>A connection with these temporary views and no others; null if there is none.</summary>
    public DuckDBConnection? Take(List<(string Name, string Sql)> views)
    {
        var index = _idle.FindLastIndex(idle => idle.Views.SequenceEqual(views));
        return index < 0 ? null : RemoveAt(index);
    }

    public void Return(List<(string Name, string Sql)> views, DuckDBConnection connection)
    {
        if (_idle.Count == MaxIdle) RemoveAt(0).Dispose();
        _idle.Add((views, connection));
    }

    public void Dispose()
    {
        while (_idle.Count > 0) RemoveAt(0).Dispose();
    }

    private DuckDBConnection RemoveAt(int index)
    {
        var connection = _idle[index].Connection;
        _idle.RemoveAt(index);
        return connection;
    }
}
