using System.Diagnostics;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Empties a table that is filled again and again. DuckDB keeps truncated rows in memory for a long time.</summary>
internal sealed class ScratchTable(DuckDbSession session, string name) : IDisposable
{
    // Beyond 2,048 rows, each column takes a block of 256 KB.
    private const long MaxDeletedRows = 1_000;

    // After a new table, the session plans its statements again.
    private static readonly TimeSpan s_minLifetime = TimeSpan.FromSeconds(1);

    private readonly PreparedSql _truncate = session.Prepare($"TRUNCATE {name}");
    private long _createdAt = Stopwatch.GetTimestamp();
    private long _deletedRows;

    public void Clear()
    {
        _deletedRows += _truncate.Run(CancellationToken.None);
        if (_deletedRows <= MaxDeletedRows || Stopwatch.GetElapsedTime(_createdAt) < s_minLifetime) return;
        session.Execute($"CREATE OR REPLACE TABLE {name} AS FROM {name} LIMIT 0");
        (_deletedRows, _createdAt) = (0, Stopwatch.GetTimestamp());
    }

    public void Dispose() => _truncate.Dispose();
}
