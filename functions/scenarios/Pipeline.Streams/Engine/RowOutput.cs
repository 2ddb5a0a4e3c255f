using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// The rows of a row-wise query that wait to be taken. Each batch's go straight from the events into a Parquet file, as they are given out: most
/// often one batch is taken at a time, and its file is the result.
/// </summary>
internal sealed class RowOutput : IRowTarget, IDisposable
{
    private readonly DuckDbSession _session;
    private readonly IReadOnlyList<ColumnSchema> _result;
    private readonly IReadOnlyList<ColumnSchema> _stored;
    private readonly string _folder;
    private readonly string _next;
    private readonly List<PreparedSql> _copies;
    private readonly List<string> _files = [];
    private long _rows;
    private int _number;

    /// <param name="session">Where the events are.</param>
    /// <param name="result">The columns of the rows.</param>
    /// <param name="queries">For each source, the query over its scan; none if the rows come from other statements.</param>
    /// <param name="folder">Where rows wait.</param>
    public RowOutput(DuckDbSession session, IReadOnlyList<ColumnSchema> result, IReadOnlyList<string> queries, string folder)
    {
        (_session, _result, _stored, _folder) = (session, result, ParquetCarrier.StoredColumns(result), folder);
        _next = Path.Combine(folder, "rows.parquet");
        _copies = [.. queries.Select(sql => session.PrepareResult(sql, result, _next))];
    }

    /// <inheritdoc/>
    public (long Place, long Rows) Mark => (_files.Count, _rows);

    /// <summary>Adds the rows of the events that a source's scan reads.</summary>
    public void Append(int source, CancellationToken cancellationToken) => Append(_copies[source], cancellationToken);

    /// <inheritdoc/>
    public void Append(string sql, CancellationToken cancellationToken)
    {
        using var copy = _session.PrepareResult(sql, _result, _next);
        Append(copy, cancellationToken);
    }

    /// <inheritdoc/>
    public void TakeBack((long Place, long Rows) mark)
    {
        var first = (int)mark.Place;
        foreach (var file in _files[first..]) PortableFile.Delete(file);
        _files.RemoveRange(first, _files.Count - first);
        _rows = mark.Rows;
    }

    /// <summary>Takes all rows into a file; gives how many, and no file if there are none.</summary>
    public async Task<long> TakeAsync(string path, CancellationToken cancellationToken)
    {
        var rows = _rows;
        if (_files is [var only])
        {
            PortableFile.Replace(only, path);
            _files.Clear();
        }
        else if (rows > 0)
        {
            await _session.WriteResultAsync($"SELECT * FROM {Read()}", _stored, path, "snappy", [], cancellationToken);
        }

        foreach (var file in _files)
        {
            PortableFile.Delete(file);
        }

        _files.Clear();
        _rows = 0;
        return rows;
    }

    public void Dispose() => _copies.ForEach(copy => copy.Dispose());

    private void Append(PreparedSql copy, CancellationToken cancellationToken)
    {
        var rows = copy.Run(cancellationToken);
        if (rows == 0)
        {
            return;
        }

        var file = Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"rows-{++_number}.parquet"));
        PortableFile.Replace(_next, file);
        _files.Add(file);
        _rows += rows;
    }

    private string Read() => $"read_parquet({SqlText.Files(_files)}, hive_partitioning = false)";
}
