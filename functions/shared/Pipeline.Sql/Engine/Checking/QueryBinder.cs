using System.Text.Json;
using System.Text.Json.Nodes;
using DuckDB.NET.Data;

namespace Pipeline.Sql;

/// <summary>Asks DuckDB what a query means: a confined session with the tables' schemas and no rows.</summary>
internal sealed class QueryBinder : IDisposable
{
    private const ulong DescribeLength = 9; // "DESCRIBE "

    /// <summary>A table must have one column: one that no query can name.</summary>
    private static readonly ColumnSchema NoColumn = new(SplitNames.None, "INTEGER");

    private readonly DuckDbSession _session = DuckDbSession.RentForPlanning();

    public QueryBinder(IReadOnlyList<TableSchema> tables)
    {
        Parser = new SqlParser(_session);
        foreach (var table in tables) AddTable(table.Name, table.Columns);
    }

    public SqlParser Parser { get; }

    /// <summary>Adds a table, or replaces it. It is a view, as in a task: a real table would have row ids too.</summary>
    public void AddTable(string name, IReadOnlyList<ColumnSchema> columns) =>
        _session.AddEmptyTable(name, columns.Count > 0 ? columns : [NoColumn]);

    /// <summary>The names and types of a user's query, or a fault with its place in the query and the nearest names.</summary>
    /// <exception cref="SqlException">The query does not bind.</exception>
    public async Task<IReadOnlyList<ColumnSchema>> BindAsync(string sql, CancellationToken cancellationToken)
    {
        try
        {
            return await DescribeAsync(text => _session.DescribeAsync(text, cancellationToken), sql);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException && e.InnerException is DuckDBException)
        {
            var error = DuckDbError.From((DuckDBException)e.InnerException!);
            var position = error.Position is { } offset && offset >= DescribeLength ? SqlPosition.FromByteOffset(sql, offset - DescribeLength) : null;
            throw new SqlException(SqlErrorKind.Binding, Explain(error) + QuoteHint(error, sql), position, e);
        }
        catch (Exception e) when (e is SqlMemoryException or SqlTimeoutException)
        {
            throw new SqlException(SqlErrorKind.TooLarge, "DuckDB needs too much memory or time to plan the query. "
                + "Check for constant expressions that are expensive to evaluate.", inner: e);
        }
    }

    /// <summary>The logical plan of a query, before it is optimised.</summary>
    /// <exception cref="SqlException">The query does not bind.</exception>
    public async Task<JsonObject> PlanAsync(string sql, CancellationToken cancellationToken)
    {
        await BindAsync(sql, cancellationToken);
        var statement = $"SELECT json_serialize_plan({SqlText.Literal(sql)}, optimize := false)";
        var json = await _session.RunAsync(statement, reader => reader.Read() ? reader.GetString(0) : "{}", cancellationToken);
        var plan = JsonNode.Parse(json, null, new JsonDocumentOptions { MaxDepth = 2 * SqlParser.MaxDepth })!.AsObject();
        return plan.Flag("error") ? throw new SqlException(SqlErrorKind.Binding, plan.Text("error_message")) : plan;
    }

    /// <summary>Describes a query. If the system refuses memory, that counts against the query only if it happens twice, while a trivial
    /// query succeeds after each attempt.</summary>
    /// <exception cref="SqlBusyException">Other work has taken the memory.</exception>
    internal static async Task<T> DescribeAsync<T>(Func<string, Task<T>> describe, string sql)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await describe(sql);
            }
            catch (SqlMemoryException e) when (e.IsTransient)
            {
                try
                {
                    await describe("SELECT 1");
                }
                catch (Exception trivial) when (trivial is SqlMemoryException or SqlTimeoutException)
                {
                    throw new SqlBusyException(trivial);
                }

                if (attempt == 2) throw;
            }
        }
    }

    // In MySQL and Spark, state = "CA" compares with a string.
    private static string QuoteHint(DuckDbError error, string sql) =>
        error.Message.Split('"') is ["Referenced column ", var name, ..]
        && (sql.Contains($"= \"{name}\"", StringComparison.Ordinal) || sql.Contains($"=\"{name}\"", StringComparison.Ordinal))
            ? $". If you meant a string, use single quotes: '{name}'."
            : "";

    /// <summary>DuckDB lists what would have fitted, up to every overload of an operator: the first few will do.</summary>
    private static string Explain(DuckDbError error)
    {
        var lines = error.Message.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return string.Join(' ', lines.Take(4)) + (lines.Length > 4 ? " …" : "") + SparkDialect.FunctionHint(error.Message);
    }

    /// <summary>The result's names and types, or null if the query does not bind.</summary>
    public async Task<IReadOnlyList<ColumnSchema>?> TryDescribeAsync(string sql, CancellationToken cancellationToken)
    {
        try
        {
            return await _session.DescribeAsync(sql, cancellationToken);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            return null;
        }
    }

    /// <summary>
    /// The same for a part of a query that has bound, with stubs for its tables; on this thread, as there are many of them.
    /// </summary>
    public IReadOnlyList<ColumnSchema>? TryDescribeConstant(string sql)
    {
        try
        {
            var statement = $"DESCRIBE {sql}";
            var texts = SqlParser.Known(statement) ?? SqlParser.Remember(statement, _session.Read(statement, reader =>
            {
                var all = new List<string>();
                while (reader.Read()) all.AddRange(reader.GetString(0), reader.GetString(1));
                return all;
            }));
            return [.. texts.Chunk(2).Select(column => new ColumnSchema(column[0], column[1]))];
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException or SqlMemoryException)
        {
            return null;
        }
    }

    /// <summary>What <paramref name="sql"/> gives when a table has other columns; null if it does not bind then.</summary>
    public async Task<IReadOnlyList<ColumnSchema>?> DescribeWithAsync(
        string sql, TableSchema table, IReadOnlyList<ColumnSchema> columns, CancellationToken cancellationToken)
    {
        AddTable(table.Name, columns);
        try
        {
            return await TryDescribeAsync(sql, cancellationToken);
        }
        finally
        {
            AddTable(table.Name, table.Columns);
        }
    }

    /// <summary>The value of a constant expression; null if it is not an integer.</summary>
    public async Task<long?> NumberAsync(string expression, CancellationToken cancellationToken)
    {
        try
        {
            return await _session.RunAsync($"SELECT CAST({expression} AS BIGINT)",
                reader => reader.Read() && !reader.IsDBNull(0) ? (long?)reader.GetInt64(0) : null, cancellationToken);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException or SqlMemoryException or SqlTimeoutException)
        {
            return null;
        }
    }

    /// <summary>The microseconds and the months of a constant expression; nulls if it is not an interval.</summary>
    public async Task<(long? Microseconds, long Months)> IntervalAsync(string expression, CancellationToken cancellationToken)
    {
        try
        {
            return await _session.RunAsync(
                $"SELECT epoch_us(i), extract(year FROM i) * 12 + extract(month FROM i) FROM (SELECT CAST({expression} AS INTERVAL) AS i)",
                reader => reader.Read() && !reader.IsDBNull(0) ? ((long?)reader.GetInt64(0), reader.GetInt64(1)) : (null, 0L),
                cancellationToken);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException or SqlMemoryException or SqlTimeoutException)
        {
            return (null, 0);
        }
    }

    /// <summary>By how many microseconds at least and at most an expression over a time <c>t</c> is later than it; null if it is no such time.</summary>
    public async Task<(long Least, long Most)?> ShiftAsync(string expression, CancellationToken cancellationToken)
    {
        try
        {
            // Months differ in length.
            return await _session.RunAsync<(long, long)?>(
                $"SELECT min(epoch_us(x - t)), max(epoch_us(x - t)) FROM (SELECT t, {expression} AS x FROM generate_series(TIMESTAMP '2000-01-01', TIMESTAMP '2004-01-01', INTERVAL 1 DAY) s(t))",
                reader => reader.Read() && !reader.IsDBNull(0) ? (reader.GetInt64(0), reader.GetInt64(1)) : null,
                cancellationToken);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException or SqlMemoryException or SqlTimeoutException)
        {
            return null;
        }
    }

    /// <summary>When windows of a length start in a time zone, from 1970 to 2100, in microseconds since 1970-01-01 UTC; null if it is no time zone.</summary>
    /// <param name="step">The length, as an expression.</param>
    /// <param name="zone">The name of the time zone, as an expression.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public async Task<long[]?> WindowStartsAsync(string step, string zone, CancellationToken cancellationToken)
    {
        try
        {
            return await _session.RunAsync(
                $"SELECT epoch_us(timezone({zone}, start)) FROM (SELECT unnest(generate_series(time_bucket(i, TIMESTAMP '1970-01-01'), TIMESTAMP '2100-01-01', i)) AS start FROM (SELECT CAST({step} AS INTERVAL) AS i))",
                reader =>
                {
                    var starts = new List<long>();
                    while (reader.Read()) starts.Add(reader.GetInt64(0));
                    return starts.ToArray();
                },
                cancellationToken);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            return null;
        }
    }

    public void Dispose() => _session.Dispose();
}
