using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Gateway;

/// <summary>Answers a session's catalog queries in a confined DuckDB, from the app's list of tables.</summary>
internal sealed partial class CatalogEngine(QueryApi api, SessionSettings settings)
{
    private const long FirstUserOid = 16_384;
    private const long MemoryBytes = 256 << 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    // A client that draws its tree of tables sends dozens of queries at once.
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(2);

    private static readonly SemaphoreSlim s_slots = new(4);

    private List<(long Oid, CatalogTable Table)>? _tables;
    private long _listedAt;

    public void Invalidate() => _tables = null;

    public Task<string?> CurrentSchemaAsync(CancellationToken ct) => Task.FromResult(settings.SearchPath.FirstOrDefault());

    public async Task<ResultRows> RunAsync(SqlTokenList query, CancellationToken ct) =>
        await ResultRows.OpenAsync(await WriteArrowAsync(Dialect.WithPostgresLiterals(query.Compact()), ct), ct);

    public async Task<IReadOnlyList<PgColumn>> DescribeAsync(SqlTokenList query, CancellationToken ct)
    {
        using var rows = await RunAsync(query, ct);
        return rows.Columns;
    }

    private async Task<Stream> WriteArrowAsync(SqlTokenList query, CancellationToken ct)
    {
        var sql = CatalogRewriter.Rewrite(query, settings);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await s_slots.WaitAsync(ct);
        try
        {
            if ((await QueryPlanner.TablesAsync(sql, [], ct)).FirstOrDefault(name => !CatalogDefinitions.HasTable(name)) is { } other)
            {
                throw new PgException(SqlState.UnknownTable,
                    $"There is no catalog table \"{other}\". A query can read either catalog tables or datasets.");
            }

            var definitions = CatalogDefinitions.NeededBy(sql);
            if (definitions.Exists(definition => definition.Name is "_relations" or "_columns")) await ListTablesAsync(ct);
            timeout.CancelAfter(s_timeout);
            return await RunAsync(sql, definitions, timeout.Token);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException or SqlMemoryException)
        {
            throw new PgException(SqlState.OfCode(ErrorCodes.Of(e)), $"The catalog query failed: {e.Message}");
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

    private async Task<Stream> RunAsync(string sql, List<(string Name, string Sql)> definitions, CancellationToken ct)
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = MemoryBytes });
        foreach (var (name, definition) in definitions)
        {
            session.Execute(definition);
            if (name[0] == '_') Fill(session, name);
        }

        session.Confine();
        var columns = await session.DescribeAsync(sql, ct);
        var path = Path.GetTempFileName();
        try
        {
            // As in PostgreSQL, a call names its column after the function.
            var named = columns.Select(c => Call().Match(c.Name) is { Success: true } call ? c with { Name = call.Groups[1].Value } : c);
            await session.WriteArrowAsync(sql, [.. named], path, ct);
            return TemporaryFile.Open(path);
        }
        catch
        {
            File.Delete(path);
            throw;
        }
    }

    private async Task ListTablesAsync(CancellationToken ct)
    {
        if (_tables is not null && Stopwatch.GetElapsedTime(_listedAt) < s_maxAge) return;
        var taken = new HashSet<long>();
        _tables = [.. (await api.ListTablesAsync(ct)).Select(table => (OidOf(table.Name), table))];
        _listedAt = Stopwatch.GetTimestamp();

        // Clients keep OIDs between queries and connections, so they follow from the names.
        long OidOf(string name)
        {
            var oid = FirstUserOid + (BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(name))) >> 2);
            while (!taken.Add(oid)) oid++;
            return oid;
        }
    }

    private void Fill(DuckDbSession session, string table)
    {
        using var appender = session.Connection.CreateAppender(table);
        foreach (var values in RowsOf(table))
        {
            var row = appender.CreateRow();
            foreach (var value in values) _ = value is long number ? row.AppendValue(number) : row.AppendValue((string?)value);
            row.EndRow();
        }
    }

    private IEnumerable<object?[]> RowsOf(string table) => table switch
    {
        "_session" => [[settings.User, settings.Database]],
        "_settings" => settings.Values.Select(setting => new object[] { setting.Key, setting.Value }),
        "_types" => PgType.All.Values.Select(type => new object[]
        {
            (long)type.Oid, type.Name, type.SqlName, (long)type.Length, $"{type.Category}", (long)type.ArrayOid, type.Element?.Oid ?? 0L,
        }),
        "_relations" => _tables!.Select(t => new object?[] { t.Oid, t.Table.Name, t.Table.Kind, t.Table.Bytes, t.Table.Query }),
        _ => _tables!.SelectMany(t => t.Table.Columns.Select(c => PgColumn.Of(c.Name, ArrowColumns.TypeOf(c.Type)))
            .Select((column, i) => new object[] { t.Oid, i + 1L, column.Name, (long)column.Type.Oid, (long)column.Modifier })),
    };

    [GeneratedRegex(@"^(?:pgf_)?([a-z_]+?)(?:_star)?\(.*\)$", RegexOptions.Singleline)]
    private static partial Regex Call();
}
