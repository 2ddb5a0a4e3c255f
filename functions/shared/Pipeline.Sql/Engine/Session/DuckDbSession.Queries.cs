using System.Data.Common;
using System.Globalization;
using DuckDB.NET.Data;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    /// <summary>For files that only this app reads, soon and once: version 2's encodings take half the time of the first one's, and less room.</summary>
    internal const string ShortLived = "PARQUET_VERSION v2, WRITE_BLOOM_FILTER false, COMPRESSION snappy";

    /// <summary>For many files of a few thousand rows.</summary>
    private const string SmallFiles = ShortLived + ", DICTIONARY_SIZE_LIMIT 1, USE_TMP_FILE false";

    // DuckDB buffers a whole row group, and sizes each column's dictionary by it: its 122,880 rows of 2,000 columns would take gigabytes.
    private const int DefaultRowGroupRows = 122_880;
    private const int MaxRowGroupCells = 16 << 20;
    private const int VectorRows = 2_048;

    private Task? _running;

    /// <summary>The names and types of a query's result, without running it.</summary>
    /// <exception cref="SqlException">The query does not bind.</exception>
    public Task<IReadOnlyList<ColumnSchema>> DescribeAsync(string sql, CancellationToken cancellationToken) =>
        RunAsync<IReadOnlyList<ColumnSchema>>($"DESCRIBE {sql}", reader =>
        {
            var columns = new List<ColumnSchema>();
            while (reader.Read())
            {
                columns.Add(new ColumnSchema(reader.GetString(0), reader.GetString(1)));
            }

            return columns;
        }, cancellationToken);

    /// <summary>The first rows of a query's result.</summary>
    /// <param name="sql">A query without a semicolon at its end.</param>
    /// <param name="columns">The result's columns, as <see cref="DescribeAsync"/> or the plan gives them.</param>
    /// <param name="top">How many rows at most.</param>
    /// <param name="cancellationToken">Interrupts the query.</param>
    public async Task<QueryRows> ReadRowsAsync(
        string sql, IReadOnlyList<ColumnSchema> columns, int top, CancellationToken cancellationToken)
    {
        // Names may repeat, so values travel as a JSON array and not as an object.
        var names = columns.Select((_, i) => $"c{i}").ToList();
        var statement = $"SELECT CAST(json_array({string.Join(", ", names)}) AS VARCHAR) FROM (\n{sql}\n) AS r({string.Join(", ", names)}) LIMIT {SqlText.Number(top + 1L)}";
        var rows = await SuperviseAsync(stop => Run(statement, () => ReadStrings(statement, stop), stop), cancellationToken);
        return new QueryRows(columns, [.. rows.Take(top).Select(JsonRows.QuoteNonFinite)], Truncated: rows.Count > top);
    }

    /// <summary>Runs a query into one Parquet file whose values a later session reads back exactly (see <see cref="ParquetCarrier"/>).</summary>
    /// <param name="sql">A query without a semicolon at its end.</param>
    /// <param name="columns">Its result's columns; their names are those in the file.</param>
    /// <param name="path">The file; replaced if it exists.</param>
    /// <param name="cancellationToken">Interrupts the query; the file is then incomplete.</param>
    /// <returns>The number of rows.</returns>
    public async Task<long> WriteExactAsync(string sql, IReadOnlyList<ColumnSchema> columns, string path, CancellationToken cancellationToken) =>
        (await CopyAsync(sql, columns, columns.Select(c => ParquetCarrier.Exact(c.Type)
            ?? throw new ArgumentException($"Column {c.Name} has type {c.Type}, which Parquet cannot store.", nameof(columns))), path,
            $"{ShortLived}, USE_TMP_FILE false", cancellationToken)).Sum(f => f.Rows);

    /// <summary>Runs a query into a temporary file of which others read a few row groups, of about <paramref name="groupRows"/>.</summary>
    internal Task WriteRunAsync(string sql, IReadOnlyList<ColumnSchema> stored, string path, long groupRows, CancellationToken ct) =>
        CopyAsync(sql, stored, stored.Select(c => c.Type), path, $"{ShortLived}, USE_TMP_FILE false", ct, groupRows);

    /// <summary>
    /// Runs a query into Parquet for people and other programs: types that Parquet lacks are written as the nearest one that loses
    /// nothing (HUGEINT as DECIMAL(38,0), ENUM and BIT as text, ...), names that repeat get a number.
    /// </summary>
    /// <param name="sql">A query without a semicolon at its end.</param>
    /// <param name="columns">Its result's columns.</param>
    /// <param name="path">The file, or the folder when there are <paramref name="partitionBy"/> columns.</param>
    /// <param name="compression"><c>zstd</c>, <c>snappy</c>, <c>gzip</c> or <c>uncompressed</c>.</param>
    /// <param name="partitionBy">Columns that become folders named <c>key=value</c>.</param>
    /// <param name="cancellationToken">Interrupts the query; what was written is then incomplete.</param>
    /// <returns>The number of rows.</returns>
    /// <exception cref="SqlExecutionException">The query fails, or the file system takes two values' folders for one.</exception>
    public async Task<long> WriteResultAsync(
        string sql, IReadOnlyList<ColumnSchema> columns, string path, string compression, IReadOnlyList<string> partitionBy,
        CancellationToken cancellationToken)
    {
        var stored = ParquetCarrier.StoredColumns(columns);
        var options = ParquetOptions(compression, favorsSpeed: false, partitionBy);
        var written = await CopyAsync(sql, stored, stored.Select(c => c.Type), path, options, cancellationToken);
        if (partitionBy.Count > 0) CheckFoldersAreDistinct(path, written);
        return written.Sum(file => file.Rows);
    }

    /// <summary>Runs a query into Parquet files with given columns.</summary>
    /// <param name="sql">A query without a semicolon at its end.</param>
    /// <param name="stored">The columns of the files: as many as the result has, in its order, to whose types its values are cast.</param>
    /// <param name="path">The file, or the folder when there are <paramref name="partitionBy"/> columns.</param>
    /// <param name="compression"><c>zstd</c>, <c>snappy</c>, <c>gzip</c> or <c>uncompressed</c>.</param>
    /// <param name="partitionBy">
    /// Columns that are left out of the files: each file has the rows of one value of them. The query may then run more than once.
    /// </param>
    /// <param name="cancellationToken">Interrupts the query; what was written is then incomplete.</param>
    /// <param name="favorsSpeed">Whether zstd uses its fastest level.</param>
    internal async Task<IReadOnlyList<WrittenFile>> WriteAsync(
        string sql, IReadOnlyList<ColumnSchema> stored, string path, string compression, IReadOnlyList<string> partitionBy,
        CancellationToken cancellationToken, bool favorsSpeed = false)
    {
        var rows = TypedSql(sql, stored, stored.Select(c => c.Type));
        if (partitionBy.Count == 0)
            return await CopyAsync(rows, stored.Count, path, ParquetOptions(compression, favorsSpeed, []), cancellationToken);
        var columns = partitionBy.Select(name => stored.First(column => SqlNames.Same(column.Name, name)));
        var keys = await PartitionKeys.ReadAsync(this, rows, columns, cancellationToken);
        var options = ParquetOptions(compression, favorsSpeed, [.. keys.Names]);
        return [.. (await CopyAsync(keys.Apply(rows), stored.Count, path, options, cancellationToken)).Select(keys.Resolve)];
    }

    private static void CheckFoldersAreDistinct(string folder, IReadOnlyList<WrittenFile> written)
    {
        var paths = written.Select(file => Path.GetFullPath(file.Path)).ToList();
        if (paths.GroupBy(path => path, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is not { } twins) return;
        var listed = Directory.EnumerateFiles(Path.GetFullPath(folder), "*", SearchOption.AllDirectories);
        if (!twins.Except(listed).Any()) return;
        var message = $"This file system takes {string.Join(" and ", twins)} for one file. "
            + "Partition by values that differ in more than case.";
        throw new SqlExecutionException(message, "Invalid Input", new IOException(message));
    }

    private static string ParquetOptions(string compression, bool favorsSpeed, IReadOnlyList<string> partitionBy)
    {
        if (compression is not ("zstd" or "snappy" or "gzip" or "uncompressed"))
        {
            throw new ArgumentException($"Unknown compression '{compression}': use zstd, snappy, gzip or uncompressed.", nameof(compression));
        }

        var options = $"COMPRESSION {compression}{(favorsSpeed && compression == "zstd" ? ", COMPRESSION_LEVEL 1" : "")}";
        return partitionBy.Count == 0 ? $"{options}, USE_TMP_FILE false"
            : $"{options}, PARTITION_BY ({string.Join(", ", partitionBy.Select(SqlText.Name))}), OVERWRITE_OR_IGNORE true";
    }

    /// <summary>
    /// Runs a query into one Parquet file, as <see cref="WriteResultAsync"/> does. The footer names the types that Parquet lacks.
    /// </summary>
    internal async Task<long> WriteTypedAsync(
        string sql, IReadOnlyList<ColumnSchema> columns, string path, CancellationToken ct, string encoding = "COMPRESSION zstd")
    {
        var stored = ParquetCarrier.StoredColumns(columns);
        var lacking = ParquetCarrier.WithStoredNames(columns).Except(stored).Select(c => (ParquetCarrier.TypeKey(c.Name), c.Type)).ToList();
        var options = $"{encoding}, USE_TMP_FILE false{(lacking.Count == 0 ? "" : $", KV_METADATA {SqlText.Struct(lacking)}")}";
        return (await CopyAsync(sql, stored, stored.Select(c => c.Type), path, options, ct)).Sum(file => file.Rows);
    }

    /// <summary>Plans <see cref="WriteExactAsync"/> once, for running it often over one file.</summary>
    internal PreparedSql PrepareExact(string sql, IReadOnlyList<ColumnSchema> columns, string path) =>
        Prepare(CopySql(TypedSql(sql, columns, columns.Select(c => ParquetCarrier.Exact(c.Type)!)), columns.Count, path, SmallFiles));

    /// <summary>Plans <see cref="WriteResultAsync"/> once, for running it often over one file.</summary>
    internal PreparedSql PrepareResult(string sql, IReadOnlyList<ColumnSchema> columns, string path)
    {
        var stored = ParquetCarrier.StoredColumns(columns);
        return Prepare(CopySql(TypedSql(sql, stored, stored.Select(c => c.Type)), stored.Count, path, SmallFiles));
    }

    private Task<IReadOnlyList<WrittenFile>> CopyAsync(
        string sql, IReadOnlyList<ColumnSchema> columns, IEnumerable<string> types, string path, string options,
        CancellationToken cancellationToken, long maxGroupRows = DefaultRowGroupRows) =>
        CopyAsync(TypedSql(sql, columns, types), columns.Count, path, options, cancellationToken, maxGroupRows);

    private async Task<IReadOnlyList<WrittenFile>> CopyAsync(
        string rows, int columnCount, string path, string options, CancellationToken cancellationToken,
        long maxGroupRows = DefaultRowGroupRows)
    {
        Connect();
        var staged = Stage(path);
        var statement = CopySql(rows, columnCount, staged ?? path, "RETURN_STATS, " + options, maxGroupRows);
        var written = await RunAsync(statement, reader =>
        {
            var files = new List<WrittenFile>();
            while (reader.Read())
            {
                files.Add(new WrittenFile(
                    reader.GetString(0), Convert.ToInt64(reader.GetValue(1), CultureInfo.InvariantCulture), reader.IsDBNull(5) ? [] : (Dictionary<string, string?>)reader.GetValue(5)));
            }

            return files;
        }, cancellationToken);
        if (staged is null) return written;
        _pooled!.Folder!.Publish(staged);
        return written.ConvertAll(file => file with { Path = Path.TrimEndingDirectorySeparator(path) + file.Path[staged.Length..] });
    }

    private static string TypedSql(string sql, IReadOnlyList<ColumnSchema> columns, IEnumerable<string> types)
    {
        var names = columns.Select((_, i) => $"c{i}").ToList();
        var select = columns.Zip(types, names).Select(x => $"CAST({x.Third} AS {x.Second}) AS {SqlText.Name(x.First.Name)}");
        return $"SELECT {string.Join(", ", select)} FROM (\n{sql}\n) AS r({string.Join(", ", names)})";
    }

    private static string CopySql(string rows, int columnCount, string path, string options, long maxGroupRows = DefaultRowGroupRows)
    {
        var groupRows = Math.Max(1, Math.Min(maxGroupRows, MaxRowGroupCells / Math.Max(1, columnCount)) / VectorRows) * VectorRows;
        if (groupRows < DefaultRowGroupRows) options += $", ROW_GROUP_SIZE {SqlText.Number(groupRows)}";
        return $"COPY ({rows}) TO {SqlText.Literal(Path.TrimEndingDirectorySeparator(path))} (FORMAT parquet, {options})";
    }

    /// <summary>Runs one statement on a pool thread; cancelling, and running out of time, interrupt DuckDB. A statement that does not hear
    /// it (DuckDB looks up between pieces of work, and a piece can take hours) is left behind, and the session with it.</summary>
    internal Task<T> RunAsync<T>(string sql, Func<DbDataReader, T> read, CancellationToken cancellationToken) =>
        SuperviseAsync(stop => Run(sql, read, stop), cancellationToken);

    private async Task<T> SuperviseAsync<T>(Func<CancellationToken, T> statement, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(WasLeftBehind, this);
        using var timeout = new CancellationTokenSource(_options.StatementTimeout ?? Timeout.InfiniteTimeSpan, _time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        TimeSpan? cpuAtStart = null;
        try
        {
            var token = stop.Token;
            var running = Task.Run(() =>
            {
                cpuAtStart = _options.CpuTime?.Invoke();
                return statement(token);
            }, CancellationToken.None);
            _running = running;
            return await EndAsync(running, _options.Patience, token);
        }
        catch (Exception e) when (stop.IsCancellationRequested && (e is DuckDBException or OperationCanceledException or TimeoutException))
        {
            _isReusable = false;
            cancellationToken.ThrowIfCancellationRequested();
            // It waited for a thread, or the whole process waited for the CPU.
            if (_options.CpuTime is { } cpu && (cpuAtStart is null || cpu() - cpuAtStart < _options.StatementTimeout / 4))
                throw new SqlBusyException(e);
            throw new SqlTimeoutException(_options.StatementTimeout ?? default);
        }
        catch (DuckDBException e)
        {
            throw Translate(e);
        }
    }

    /// <summary>True if a statement of this session did not end when it was told to, and has not ended since.</summary>
    internal bool WasLeftBehind => _running is { IsCompleted: false };

    // The statement's end, or, when it was told to stop and has not, the end of our patience.
    private static async Task<T> EndAsync<T>(Task<T> running, TimeSpan patience, CancellationToken stop)
    {
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (stop.UnsafeRegister(static source => ((TaskCompletionSource)source!).TrySetResult(), told))
        {
            await Task.WhenAny(running, told.Task);
        }

        return await running.WaitAsync(running.IsCompleted ? Timeout.InfiniteTimeSpan : patience, CancellationToken.None);
    }

    /// <summary>Runs a short statement of our own on this thread.</summary>
    internal T Read<T>(string sql, Func<DbDataReader, T> read)
    {
        try
        {
            return Run(sql, read, CancellationToken.None);
        }
        catch (DuckDBException e)
        {
            throw Translate(e);
        }
    }

    private T Run<T>(string sql, Func<DbDataReader, T> read, CancellationToken stop) => Run(sql, () =>
    {
        using var command = Connect().CreateCommand();
        command.CommandText = sql;
        command.UseStreamingMode = true;
        using var reader = command.ExecuteReader();
        return read(reader);
    }, stop);

    private T Run<T>(string sql, Func<T> execute, CancellationToken stop)
    {
        Guard(sql);
        NoteStatement(sql);
        var native = Connect().NativeConnection;
        using var ceiling = MemoryCeiling.Hold(_options.MemoryLimitBytes);

        // An interrupt that comes before the statement has begun is lost, so it is repeated until the statement ends.
        Timer? interrupts = null;
        using var registration = stop.Register(() => interrupts =
            new Timer(_ => NativeMethods.Startup.DuckDBInterrupt(native), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(20)));
        try
        {
            return execute();
        }
        finally
        {
            registration.Dispose();
            if (interrupts is not null)
            {
                using var ended = new ManualResetEvent(false);
                interrupts.Dispose(ended);
                ended.WaitOne();
            }

            if (IsConfined && _options.TempDirectory is not null)
            {
                BytesSpilled = Math.Max(BytesSpilled, SpillMeter.Read(native));
            }
        }
    }
}
