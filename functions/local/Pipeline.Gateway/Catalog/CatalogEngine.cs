using Pipeline.Sql;
using Pipeline.Sql.Postgres;

namespace Pipeline.Gateway;

/// <summary>Answers a session's catalog queries in a confined DuckDB. They have PostgreSQL's meaning on both ports.</summary>
internal sealed class CatalogEngine(QueryApi api, SessionSettings settings, NamedObjects<Portal> portals)
{
    private const long MemoryBytes = 256 << 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);
    private static readonly SemaphoreSlim s_slots = new(4);

    private readonly CatalogRows _rows = new(api, settings, portals);

    private delegate Task<T> Step<T>(DuckDbSession session, Translation query, CancellationToken ct);

    public void Invalidate() => _rows.Invalidate();

    public Task<string?> CurrentSchemaAsync(CancellationToken ct)
    {
        _rows.Expire();
        return _rows.CurrentSchemaAsync(ct);
    }

    public async Task<ResultRows> RunAsync(SqlTokenList sql, CancellationToken ct)
    {
        var query = new CatalogRewriter(sql, settings);
        var rows = await ResultRows.OpenAsync(await TranslateAsync(query.Sql, null, WriteArrowAsync, ct), ct);
        rows.Columns = [.. rows.Columns.Select(query.WithCatalogType)];
        return rows;
    }

    public async Task<IReadOnlyList<PgColumn>> DescribeAsync(SqlTokenList sql, CancellationToken ct)
    {
        var query = new CatalogRewriter(sql, settings);
        var columns = await TranslateAsync(query.Sql, null, (session, own, token) => session.DescribeAsync(own.Sql, token), ct);
        return [.. columns.Select(column => query.WithCatalogType(PgColumn.Of(column.Name, ArrowColumns.TypeOf(column.Type))))];
    }

    /// <summary>Completes the types of a query's parameters.</summary>
    public Task<IReadOnlyList<string>> InferAsync(SqlTokenList sql, IReadOnlyList<string> known, CancellationToken ct) =>
        TranslateAsync(new CatalogRewriter(sql, settings).Sql, known, (_, query, _) => Task.FromResult(query.ParameterTypes), ct);

    private async Task<T> TranslateAsync<T>(string sql, IReadOnlyList<string>? parameterTypes, Step<T> next, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await s_slots.WaitAsync(ct);
        try
        {
            using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = MemoryBytes });
            await DefineAsync(session, sql, ct);
            timeout.CancelAfter(s_timeout);
            var options = new TranslationOptions { TimeZone = settings.Style.Zone.Name, ParameterTypes = parameterTypes };
            var query = await new PostgresTranslator(new Definitions(session), options).TranslateAsync(WithoutSchemas(sql), timeout.Token);
            var tables = await QueryPlanner.TablesAsync(query.Sql, [], timeout.Token);
            if (tables.FirstOrDefault(name => !CatalogDefinitions.HasTable(name)) is { } other)
            {
                throw new PgException(SqlState.UnknownTable,
                    $"There is no catalog table \"{other}\". A query can read either catalog tables or datasets.");
            }

            return await next(session, query, timeout.Token);
        }
        catch (Exception e) when (e is ICodedError or InsufficientExecutionStackException)
        {
            // A position would be one in the translation.
            var reason = (e as SqlException)?.Reason ?? e.Message;
            throw new PgException(SqlState.OfCode(ErrorCodes.Of(e)), $"The catalog query failed: {reason}");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new PgException(SqlState.Canceled, $"The catalog query took more than {s_timeout.TotalSeconds} seconds.");
        }
        finally
        {
            s_slots.Release();
        }
    }

    private async Task DefineAsync(DuckDbSession session, string sql, CancellationToken ct)
    {
        _rows.Expire();
        foreach (var (name, definition) in CatalogDefinitions.NeededBy(sql))
        {
            session.Execute(definition);
            if (await _rows.ReadAsync(name, sql, ct) is { } rows) Fill(session, name, rows);
        }

        session.Confine();
    }

    // DuckDB has schemas of these names with its own catalog.
    private static string WithoutSchemas(string text)
    {
        var sql = SqlTokenList.Split(text)[0];
        for (var i = 0; i < sql.Count; i++)
        {
            if (sql[i + 1] != "." || sql.Name(i) is not ("pg_catalog" or "information_schema")) continue;
            if (!CatalogDefinitions.HasTable(sql.Name(i + 2)) && sql.Word(i - 1) is not ("FROM" or "JOIN") && sql.Name(i) == "pg_catalog")
                continue;
            var start = sql[i - 1] == "." && i > 1 ? i - 2 : i;
            sql.Remove(start, i + 2 - start);
        }

        return sql.ToString();
    }

    private static async Task<Stream> WriteArrowAsync(DuckDbSession session, Translation query, CancellationToken ct)
    {
        var columns = await session.DescribeAsync(query.Sql, ct);
        var path = Path.GetTempFileName();
        try
        {
            await session.WriteArrowAsync(query.Sql, columns, path, ct);
            return TemporaryFile.Open(path);
        }
        catch
        {
            PortableFile.Delete(path);
            throw;
        }
    }

    private static void Fill(DuckDbSession session, string table, IEnumerable<object?[]> rows)
    {
        using var appender = session.Connection.CreateAppender(table);
        foreach (var values in rows)
        {
            var row = appender.CreateRow();
            foreach (var value in values)
            {
                _ = value switch
                {
                    long number => row.AppendValue(number),
                    int number => row.AppendValue((long)number),
                    bool flag => row.AppendValue(flag),
                    string text => row.AppendValue(text),
                    _ => row.AppendNullValue(),
                };
            }

            row.EndRow();
        }
    }

    private sealed class Definitions(DuckDbSession session) : ISqlCatalog
    {
        public async Task<IReadOnlyList<ColumnSchema>?> ColumnsAsync(TableName table, CancellationToken ct) =>
            table.Parts is [var name] && CatalogDefinitions.HasTable(name) ? await session.DescribeAsync($"FROM {table.Sql}", ct) : null;

        public string? TypeOf(string expression)
        {
            try
            {
                return session.Read($"DESCRIBE SELECT {expression}", reader => reader.Read() ? reader.GetString(1) : null);
            }
            catch (Exception e) when (e is SqlException or SqlExecutionException)
            {
                return null;
            }
        }

        public string? Rename(string function) =>
            CatalogDefinitions.HasFunction(function) ? CatalogDefinitions.FunctionPrefix + function : null;
    }
}
