using System.Globalization;
using DuckDB.NET.Data;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>
/// One in-memory DuckDB for one task. First the trusted set-up adds tables over the task's own files; then
/// <see cref="Confine"/> closes the session to everything else for good; then queries run. A session serves one call at
/// a time.
/// </summary>
/// <remarks>
/// Confinement has two fences. Queries are checked on the parser's own tree before they get here (<see cref="QueryPlanner"/>).
/// Should one slip through, the session itself reads no file but its own, loads no extension and changes no setting.
/// </remarks>
public sealed partial class DuckDbSession : IDisposable
{
    /// <inheritdoc cref="PlanWithoutStatistics" path="/summary"/>
    internal const string WithoutStatistics =
        "SET disabled_optimizers = 'statistics_propagation,compressed_materialization,row_group_pruner'";

    private static readonly string[] s_definitions = ["CREATE", "DROP", "ALTER"];

    private DuckDbSessionOptions _options;
    private readonly TimeProvider _time;
    private readonly List<string> _readable = [];
    private readonly List<(string Name, string Sql)> _queries = [];
    private StatementValues? _values;
    private int _catalogChanges;
    private bool _disposed;

    private DuckDbSession(DuckDbSessionOptions options, TimeProvider time)
    {
        _options = options with { MemoryLimitBytes = Math.Min(options.MemoryLimitBytes, InstanceMemory.Shared.MaxLease) };
        _time = time;
    }

    /// <summary>True once <see cref="Confine"/> was called.</summary>
    public bool IsConfined { get; private set; }

    /// <summary>The most bytes that a statement had moved to disk at once, since the session was confined.</summary>
    internal long BytesSpilled { get; private set; }

    /// <summary>Opens an empty session with a database of its own.</summary>
    /// <param name="options">The bounds; default those of <see cref="DuckDbSessionOptions"/>.</param>
    /// <param name="time">The clock for statement timeouts; default the system's.</param>
    public static DuckDbSession Open(DuckDbSessionOptions? options = null, TimeProvider? time = null)
    {
        var session = Rent(options, time);
        session.OpenDatabase();
        return session;
    }

    /// <summary>Adds a table over Parquet files, in the files' order. Columns have the order, names and types of the schema.</summary>
    /// <param name="schema">The table.</param>
    /// <param name="files">Its files; none makes an empty table.</param>
    public void AddTable(TableSchema schema, IReadOnlyList<ParquetFile> files) => AddView(schema.Name, () => TableSql(schema, files));

    /// <summary>Reads Parquet files into a table in memory, which replaces the one of that name. A confined session reads what lies in its folders.</summary>
    internal void LoadTable(TableSchema schema, IReadOnlyList<ParquetFile> files) => Replace("TABLE", schema.Name, () => TableSql(schema, files));

    /// <summary>Shows Parquet files as a table, in place of the one of that name. A confined session reads what lies in its folders.</summary>
    internal void ShowTable(TableSchema schema, IReadOnlyList<ParquetFile> files) => Replace("VIEW", schema.Name, () => TableSql(schema, files));

    /// <summary>Shows files of <see cref="WriteExactAsync"/> in the order of their tasks, in place of the view of that name.</summary>
    internal void ShowExact(string name, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> files) =>
        Replace("VIEW", name, () => ExactSql(columns, files, withOrder: true));

    private void Replace(string kind, string name, Func<string> sql)
    {
        Connect();
        var known = _readable.Count;
        try
        {
            Create(kind, name, sql());
        }
        finally
        {
            _readable.RemoveRange(known, _readable.Count - known);
        }
    }

    /// <summary>Adds files of <see cref="WriteExactAsync"/> under a name, without the rows that fail a condition, if given.</summary>
    internal void AddExact(
        string name, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> files, bool withOrder, string? condition) =>
        AddView(name, () => ExactSql(columns, files, withOrder, condition));

    /// <summary>Adds a view of a user's query. To define it binds it, so that waits until the session is confined.</summary>
    internal void AddQuery(string name, string sql) => _queries.Add((name, sql));

    /// <summary>Adds a table without rows, or replaces one.</summary>
    internal void AddEmptyTable(string name, IReadOnlyList<ColumnSchema> columns) => AddView(name, () => SqlText.EmptySelect(columns));

    /// <summary>
    /// Closes the session: from here on it reads only the files added so far, writes only to <paramref name="writable"/>, and its
    /// settings are locked.
    /// </summary>
    /// <param name="writable">Paths of files, and of folders ending in a slash, that statements of this app may write to.</param>
    public void Confine(params IReadOnlyList<string> writable)
    {
        if (IsConfined)
        {
            throw new InvalidOperationException("The session is already confined.");
        }

        _writable = writable;
        if (_connection is not null && _pooled is null) Restrict();
        IsConfined = true;
        if (_connection is not null) CreateQueryViews();
    }

    private static bool IsFolder(string path) => Path.EndsInDirectorySeparator(path);

    private void Restrict()
    {
        // DuckDB lets in what lies in an allowed folder, but not the folder itself.
        var paths = _readable.Union(_writable.Select(path => Path.TrimEndingDirectorySeparator(path)), StringComparer.Ordinal);
        if (_options.HasAdjustableMemory) Execute("SET allowed_configs = ['memory_limit']");
        Execute((_options.TempDirectory is null ? "" : SpillMeter.TurnOn) + DuckDbDatabase.Confinement(paths, _writable.Where(IsFolder)));
    }

    private void CreateQueryViews()
    {
        if (!IsConfined) return;
        foreach (var (name, sql) in _queries) CreateView(name, sql);
    }

    private void CreateView(string name, string sql) => Create("VIEW", name, sql);

    private void Create(string kind, string name, string query)
    {
        var sql = $"CREATE OR REPLACE {(_pooled is null ? "" : "TEMP ")}{kind} {SqlText.Name(name)} AS {query}";
        _isReusable &= IsOneStatement(sql);
        ExecuteLocal(sql);
        if (!_options.IsForPlanning) return;
        _created.RemoveAll(view => view.Name == name);
        _created.Add((name, query));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_disposed)
        {
            _disposed = true;
            if (WasLeftBehind)
            {
                _isReusable = false;
                _ = _running!.ContinueWith(_ => Release(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
            }
            else
            {
                Release();
            }
        }
    }

    /// <summary>
    /// Sets <see cref="SizeGuards"/>, <see cref="JsonGuards"/> and added functions up before the first statement that needs them.
    /// </summary>
    internal void Guard(string sql)
    {
        Connect();
        if (_shared is not null) return;
        // What these define is the same for every session.
        var isReusable = _isReusable;
        GuardJson(sql);
        DefineFunctions(sql);
        GuardSizes(sql);
        _isReusable = isReusable;
    }

    private void GuardSizes(string sql)
    {
        if (Database.HasSizeGuards || !SizeGuards.Concern(sql)) return;
        Database.HasSizeGuards = true;
        try
        {
            Execute(SizeGuards.Statements);
        }
        catch
        {
            Database.HasSizeGuards = false;
            throw;
        }
    }

    /// <summary>Runs a statement of our own, as part of the set-up.</summary>
    internal void Execute(string sql)
    {
        _isReusable = false;
        ExecuteLocal(sql);
    }

    // For a statement whose effect ends with the connection.
    private void ExecuteLocal(string sql)
    {
        Guard(sql);
        using var command = Connect().CreateCommand();
        command.CommandText = sql;
        try
        {
            command.ExecuteNonQuery();
            if (s_definitions.Any(word => sql.StartsWith(word, StringComparison.Ordinal))) _catalogChanges++;
        }
        catch (DuckDBException e)
        {
            throw Translate(e);
        }
    }

    /// <summary>
    /// Keeps plans from relying on what tables held when they were made: a prepared statement's plan would be wrong once its tables hold
    /// other values (a group that the statistics ruled out, say).
    /// </summary>
    internal void PlanWithoutStatistics() => Execute(WithoutStatistics);

    /// <summary>Plans a statement of our own that will run often, with <see cref="StatementValues"/>; if it reads tables, after <see cref="PlanWithoutStatistics"/>.</summary>
    internal PreparedSql Prepare(string sql)
    {
        _values ??= new StatementValues(this);
        return new(this, sql, _values);
    }

    /// <summary>How often tables, views or functions were made, changed or dropped.</summary>
    internal int CatalogChanges => _catalogChanges + (_shared?.Functions ?? 0);

    /// <summary>Records that a prepared statement has made or dropped a table.</summary>
    internal void NoteCatalogChange() => _catalogChanges++;

    /// <summary>The memory that a statement may use, in bytes.</summary>
    internal long MemoryLimit => _options.MemoryLimitBytes;

    /// <summary>Changes that limit; see <see cref="DuckDbSessionOptions.HasAdjustableMemory"/>.</summary>
    internal void LimitMemory(long bytes)
    {
        _options = _options with { MemoryLimitBytes = bytes };
        Execute($"SET memory_limit = '{SqlText.Number(bytes)}B'");
    }

    /// <summary>Adds a function of a text, which several threads call at a time. A null stays null.</summary>
    internal void AddFunction(string name, Func<string, string> function) =>
        Connection.RegisterScalarFunction<string, string>(name, (columns, result, rows) =>
    {
        for (var row = 0UL; row < rows; row++)
        {
            if (columns[0].IsValid(row)) result.WriteValue(function(columns[0].GetValue<string>(row)), row);
            else result.WriteNull(row);
        }
    }, new ScalarFunctionOptions { HandlesNulls = true }, false);

    /// <summary>DuckDB's own handle, for what its .NET library does not offer.</summary>
    internal DuckDBNativeConnection Native => Connection.NativeConnection;

    private string TableSql(TableSchema schema, IReadOnlyList<ParquetFile> files)
    {
        var partitions = schema.PartitionColumns.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var selects = ParquetScan.Of(schema, files).SelectMany(scan =>
        {
            var (file, columns) = (scan.Files[0], string.Join(", ", schema.Columns.Select(c => Typed(Value(scan, c), c))));
            return file switch
            {
                { Rows: { } rows } => rows.Select(range => $"SELECT {columns} FROM {ReadRows(file, range)}"),
                { Deleted: not null } => [$"SELECT {columns} FROM {ReadRows(file, null)}"],
                _ => [$"SELECT {columns} FROM {ReadParquet(scan.Files.Select(f => f.Path), scan.ReadsFolders, scan.UnionByName)}"],
            };
        }).ToList();
        return selects.Count == 0 ? SqlText.EmptySelect(schema.Columns) : string.Join(" UNION ALL ", selects);

        string Value(ParquetScan scan, ColumnSchema column) =>
            partitions.Contains(column.Name) ? scan.PartitionValue(column.Name) : scan.StoredValue(column);
    }

    private string ExactSql(IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> files, bool withOrder, string? condition = null)
    {
        var order = withOrder ? $", {SplitNames.Order}" : "";
        if (files.Count == 0)
        {
            var schema = withOrder ? columns.Append(new ColumnSchema(SplitNames.Order, "UBIGINT")) : columns;
            return SqlText.EmptySelect(schema);
        }

        var decoded = columns.Select(c => Typed(SqlText.Name(c.Name), c));
        var source = withOrder ? $"(SELECT *, file_index AS {SplitNames.Order} FROM {ReadParquet(files)})" : ReadParquet(files);
        var rows = $"SELECT {string.Join(", ", decoded)}{order} FROM {source}";
        return condition is null ? rows : $"SELECT * FROM ({rows}) WHERE {condition}";
    }

    // DuckDB looks up a BLOB in the Bloom filters of Parquet files by its text, and so misses it (https://github.com/duckdb/duckdb/issues/24994). An
    // expression in place of the column keeps conditions out of there.
    private static string Typed(string value, ColumnSchema column) =>
        $"CAST({(column.Type == "BLOB" ? $"{value} || ''::BLOB" : value)} AS {column.Type}) AS {SqlText.Name(column.Name)}";

    private string ReadParquet(IEnumerable<string> paths, bool withFolders = false, bool unionByName = false)
    {
        var list = paths.Select(path => Locate(path, withFolders));
        return $"read_parquet([{string.Join(", ", list)}], {(unionByName ? "union_by_name = true, " : "")}"
            + $"hive_partitioning = {(withFolders ? "true, hive_types_autocast = false" : "false")})";
    }

    // A SELECT for each range: DuckDB skips row groups by this condition, but not where conditions are joined by OR.
    private string ReadRows(ParquetFile file, (long First, long Last)? range)
    {
        var conditions = new List<string>();
        if (range is var (first, last)) conditions.Add($"file_row_number BETWEEN {SqlText.Number(first)} AND {SqlText.Number(last)}");
        if (file.Deleted is { } deleted) conditions.Add($"file_row_number NOT IN (SELECT unnest([{string.Join(',', deleted.Select(SqlText.Number))}]::BIGINT[]))");

        // DuckDB estimates by the whole file, and would build a join's hash table from the wrong side. It also expects a
        // scan with any filter to keep a fifth of its rows, even if that filter is only the range.
        var scale = file.IsUnfiltered ? 5 : 1;
        var estimate = range is var (from, to) ? $", explicit_cardinality = {SqlText.Number(scale * (to - from + 1))}" : "";
        return $"read_parquet({Locate(file.Path)}, hive_partitioning = false, file_row_number = true{estimate}) "
            + $"WHERE {string.Join(" AND ", conditions)}";
    }

    private void AddView(string name, Func<string> sql)
    {
        if (IsConfined)
        {
            throw new InvalidOperationException("Cannot add a table after the session is confined.");
        }

        if (_connection is null) _pendingViews[name] = sql;
        else CreateView(name, sql());
    }

    internal Exception Translate(string message) => Translate(DuckDbError.From(message, ""), new InvalidOperationException(message));

    private Exception Translate(DuckDBException exception) => Translate(DuckDbError.From(exception), exception);

    internal Exception Translate(DuckDbError error, Exception exception)
    {
        if (_pooled?.Folder is { } folder) error = error with { Message = folder.WithOriginalPaths(error.Message) };
        // After others, such as an internal error, DuckDB may refuse all further statements.
        _isReusable &= error.Type is "Parser" or "Binder" or "Catalog" or "Conversion" or "Out of Range" or "Invalid Input";
        if (SqlFunctions.IsConfidential() && UserFunction.WithoutValues(error.Message) is { } redacted)
            return new SqlExecutionException(redacted, error.Type, new InvalidOperationException(redacted));
        return error.Type switch
        {
            "Out of Memory" when error.IsRefusalOfTheSystem => new SqlMemoryException(
                _options.MemoryLimitBytes, isTransient: true,
                "The process ran out of memory during the query: either the query creates very large values, or other work used the memory. "
                + $"Retry when the load is lower, add memory to the machine, or filter earlier. DuckDB error: {FirstLine(error.Message)}",
                exception),
            "Out of Memory" => new SqlMemoryException(
                _options.MemoryLimitBytes, isTransient: false,
                string.Create(CultureInfo.InvariantCulture, $"The query exceeded the task memory limit of {_options.MemoryLimitBytes / 1048576.0:0.#} MiB")
                + (_options.TempDirectory is null ? "" : " and could not spill enough to disk")
                + $". Raise the limit, make tasks smaller, or filter earlier. DuckDB error: {FirstLine(error.Message)}",
                exception),
            "Parser" or "Binder" or "Catalog" =>
                new SqlException(SqlErrorKind.Binding, error.UserMessage, inner: exception) { Code = error.Code },
            // A file that is allowed, but gone, is taken for a pattern, which is not.
            "Permission" when _readable.Find(p => error.Message.Contains(p, StringComparison.Ordinal)) is { } gone => new SqlExecutionException($"The file {gone} can no longer be read.", "IO", exception),
            _ => new SqlExecutionException(error.UserMessage + WhileReading(error), error.Type, exception) { Code = error.Code },
        };
    }

    // What follows is advice about settings that are not the user's to make.
    private static string FirstLine(string message) => message.Split('\n')[0];

    /// <summary>A corrupt file does not always get named, and it may be what is wrong unless a value is.</summary>
    private string WhileReading(DuckDbError error) =>
        _readable.Count == 0 || error.Type is "Conversion" or "Out of Range" or "Mismatch Type" or "Divide by Zero" or "Invalid Input" || _readable.Exists(p => error.Message.Contains(p, StringComparison.Ordinal))
            ? ""
            : $" (while reading {string.Join(", ", _readable.Take(3))}{(_readable.Count > 3 ? $" and {_readable.Count - 3} more files" : "")})";
}
