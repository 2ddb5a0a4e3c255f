using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Gateway;

/// <summary>A statement for the app, and the dialect that it is in.</summary>
internal sealed record AppSql(string Text, string Dialect)
{
    /// <summary>A statement that the endpoint has written itself.</summary>
    public static AppSql Generated(string text) => new(text, "duckdb");

    /// <summary>Whether it is a write whose result is the rows of its RETURNING, and not their number.</summary>
    public bool ReturnsRows { get; init; }

    /// <summary>Whether it is the endpoint's own housekeeping, which no transaction undoes.</summary>
    public bool IsOutsideTransaction { get; init; }

    /// <summary>Such a statement.</summary>
    public static AppSql Housekeeping(string text) => Generated(text) with { IsOutsideTransaction = true };
}

/// <summary>The app's query API, called with one client's key. Its errors become <see cref="PgException"/>.</summary>
internal sealed class QueryApi : IDisposable
{
    /// <summary>In place of <see cref="Transaction"/>: the app begins one if it stages the next statement.</summary>
    public const string NewTransaction = "new";

    private const string TransactionHeader = "Pipeline-Transaction";
    private const int MaxAttempts = 5;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);

    private readonly HttpClient _http;
    private readonly PipelineClient _client;
    private readonly SessionSettings _settings;
    private readonly string _sessionId = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private string _lastWrite = "";

    private QueryApi(Uri app, string key, SessionSettings settings)
    {
        _http = PipelineClient.CreateHttp(app, key);
        _client = new PipelineClient(_http);
        _settings = settings;
        Key = key;
    }

    public string Key { get; }

    /// <summary>Whether the session may own temporary tables. Until then, the app need not look for any.</summary>
    public bool HasTemporaryTables { get; set; }

    /// <summary>Whether statements between BEGIN and COMMIT are staged.</summary>
    public bool HasTransactions { get; private init; }

    /// <summary>The app's transaction, in which all statements run; null for none.</summary>
    public string? Transaction { get; set; }

    /// <summary>Whether the app has accepted the latest write as one that is staged.</summary>
    public bool WasStaged { get; private set; }

    /// <summary>The warnings of queries and jobs that the client has not been sent yet.</summary>
    public Queue<string> Warnings { get; } = [];

    /// <summary>Checks that a key may run queries.</summary>
    public static async Task<QueryApi> SignInAsync(GatewayOptions options, string key, SessionSettings settings, CancellationToken ct)
    {
        if (key.Length == 0 || key.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw new PgException(SqlState.InvalidPassword, "The password must be a key of the app: see 'pipeline users add'.");
        var api = new QueryApi(options.App, key, settings) { HasTransactions = options.HasTransactions };
        try
        {
            if (!api.HasTransactions) settings.RequireReadCommitted();
            await api.DescribeAsync(AppSql.Generated("SELECT 1"), ct);
            settings.User = await api.ReadUserAsync(ct);
            return api;
        }
        catch
        {
            api.Dispose();
            throw;
        }
    }

    public async Task<IReadOnlyList<CatalogTable>> ListTablesAsync(CancellationToken ct)
    {
        var query = new List<string>();
        if (HasTemporaryTables) query.Add($"session={_sessionId}");
        if (Transaction is not null) query.Add($"transaction={Transaction}");
        return await ReadAsync<List<CatalogTable>>(SendAsync($"api/catalog?{string.Join('&', query)}".TrimEnd('?'), null, ct), ct);
    }

    public async Task<IReadOnlyList<CatalogSchema>> ListSchemasAsync(CancellationToken ct)
    {
        var path = Transaction is null ? "api/catalog/schemas" : $"api/catalog/schemas?transaction={Transaction}";
        return await ReadAsync<List<CatalogSchema>>(SendAsync(path, null, ct), ct);
    }

    /// <summary>The privileges of the session's user, or of all.</summary>
    public async Task<IReadOnlyList<UserPrivileges>> ListPrivilegesAsync(bool ofAll, CancellationToken ct) =>
        await ReadAsync<List<UserPrivileges>>(SendAsync($"api/privileges?all={(ofAll ? 1 : 0)}", null, ct), ct);

    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(AppSql sql, CancellationToken ct) =>
        (await ReadAsync<JobResult>(SendAsync("api/query?describe=1", BodyOf(sql), ct), ct)).Columns;

    /// <summary>Completes the types of a statement's parameters.</summary>
    public async Task<IReadOnlyList<string>> InferAsync(AppSql sql, IReadOnlyList<string> known, CancellationToken ct)
    {
        var body = BodyOf(sql) with { ParameterTypes = known };
        return (await ReadAsync<JobResult>(SendAsync("api/query?describe=1", body, ct), ct)).ParameterTypes ?? known;
    }

    /// <summary>Runs a query, as a job if the app decides so, and returns its rows as an Arrow file.</summary>
    public async Task<Stream> QueryAsync(AppSql sql, CancellationToken ct)
    {
        var response = await SendAsync("api/query?format=arrow", BodyOf(sql), ct);
        if (response.Headers.TryGetValues(TransactionHeader, out var values)) Transaction = values.First();
        if (response.StatusCode == HttpStatusCode.Accepted)
        {
            var id = (await ReadAsync<JobAccepted>(Task.FromResult(response), ct)).Id;
            await CompleteAsync(id, ct);
            response = await SendAsync($"api/jobs/{Uri.EscapeDataString(id)}/result?format=arrow", null, ct);
        }

        return new SpooledResponse(response);
    }

    /// <summary>Runs a statement that changes data, and returns the numbers of its result by column.</summary>
    public async Task<IReadOnlyDictionary<string, long>> WriteAsync(AppSql sql, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await WriteOnceAsync(sql, ct);
            }
            catch (PgException e) when (e.State == SqlState.WriteConflict && attempt < MaxAttempts)
            {
                // It has changed nothing. PostgreSQL would have waited for the other writer, and then read its rows.
            }
        }
    }

    /// <summary>The rows that the latest write has returned, as an Arrow file.</summary>
    public async Task<Stream> ReadReturnedAsync(CancellationToken ct)
    {
        try
        {
            return new SpooledResponse(await SendAsync($"api/jobs/{Uri.EscapeDataString(_lastWrite)}/result?format=arrow", null, ct));
        }
        catch (Exception e) when (!WasStaged && e is PgException or OperationCanceledException)
        {
            throw new PgException(
                SqlState.CompletionUnknown, $"The statement has committed as job {_lastWrite}, but its rows cannot be read. {e.Message}");
        }
    }

    /// <summary>Runs COMMIT, ROLLBACK, SAVEPOINT or ROLLBACK TO. A client's cancel request does not interrupt it.</summary>
    public async Task ControlAsync(string transaction, string sql)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            await ReadAsync<JobResult>(SendAsync("api/query", new Body(sql) { Transaction = transaction }, timeout.Token), timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new PgException(SqlState.Unavailable, $"The app has not answered the {sql} in time.");
        }
    }

    public void Dispose() => _client.Dispose();

    private async Task<string> ReadUserAsync(CancellationToken ct) =>
        (await ReadAsync<JsonElement>(SendAsync("api/me", null, ct), ct)).GetProperty("currentUser").GetString()!;

    private Body BodyOf(AppSql sql) => new(sql.Text)
    {
        Dialect = sql.Dialect,
        TimeZone = sql.Dialect == "postgres" ? _settings.Style.Zone.Name : null,
        SearchPath = _settings.SearchPath,
        Database = _settings.Database,
        Session = HasTemporaryTables ? _sessionId : null,
        Transaction = sql.IsOutsideTransaction ? null : Transaction,
        Isolation = sql.IsOutsideTransaction || Transaction is null ? null : _settings.HigherIsolation,
    };

    private async Task<IReadOnlyDictionary<string, long>> WriteOnceAsync(AppSql sql, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        // Without the answer, the job could not be cancelled.
        using var timeout = new CancellationTokenSource(s_timeout);
        string? id = null;
        WasStaged = false;
        try
        {
            var response = await SendAsync("api/query", BodyOf(sql), timeout.Token);
            if (response.Headers.TryGetValues(TransactionHeader, out var values)) (Transaction, WasStaged) = (values.First(), true);
            id = (await ReadAsync<JobAccepted>(Task.FromResult(response), timeout.Token)).Id;
            await CompleteAsync(id, ct);
            _lastWrite = id;
            if (sql.ReturnsRows) return new Dictionary<string, long>();
            var result = await TryReadSummaryAsync(id) ?? throw (WasStaged
                ? new PgException(SqlState.Unavailable, $"The row count of job {id} cannot be read. Run the transaction again.")
                : new PgException(SqlState.CompletionUnknown,
                    $"The statement has committed as job {id}, but its row count cannot be read. Do not run it again."));
            return result.Columns.Zip(result.Rows.Take(1).SelectMany(row => row.EnumerateArray()))
                .Where(cell => cell.Second.ValueKind == JsonValueKind.Number && cell.Second.TryGetInt64(out _))
                .ToDictionary(cell => cell.First.Name, cell => cell.Second.GetInt64());
        }
        catch (Exception e)
            when (!WasStaged && e is OperationCanceledException or PgException { State: SqlState.Unavailable or SqlState.Canceled })
        {
            throw new PgException(SqlState.CompletionUnknown, $"{(e is PgException ? e.Message : "The statement was cancelled.")} "
                + $"It may have committed: check {(id is null ? "" : $"job {id} and ")}the table's history.");
        }
    }

    private async Task<JobResult?> TryReadSummaryAsync(string id)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var result = await GuardAsync(_client.GetResultAsync(id, cancellationToken: timeout.Token));
            return result.Rows.Count > 0 ? result : null;
        }
        catch (PgException)
        {
            return null;
        }
    }

    // A job that completes in spite of a cancellation counts as completed.
    private async Task CompleteAsync(string id, CancellationToken ct)
    {
        JobView job;
        try
        {
            job = await GuardAsync(_client.WaitAsync(id, cancellationToken: ct));
        }
        catch (OperationCanceledException)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(15));
            await _client.CancelJobAsync(id, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            job = await GuardAsync(_client.GetJobAsync(id, timeout.Token));
        }

        if (job.Error is { IsCancellation: false } error)
            throw new PgException(SqlState.Of(error), $"{error.Message} {error.Advice}".TrimEnd());
        if (job.Status != JobStatus.Completed) throw new PgException(SqlState.Canceled, $"Job {id} was cancelled.");
        foreach (var warning in job.Output?.Warnings ?? []) Warnings.Enqueue(warning);
    }

    private async Task<HttpResponseMessage> SendAsync(string path, Body? body, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path)
        {
            Content = body is null ? null : JsonContent.Create(body, options: StoredJson.Options),
        };
        // Without this header, the app audits the rows as a download.
        if (path.EndsWith("?format=arrow", StringComparison.Ordinal)) request.Headers.Accept.ParseAdd("application/vnd.apache.arrow.file");
        return await CheckAsync(await GuardAsync(_http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct)), ct);
    }

    private async Task<HttpResponseMessage> CheckAsync(HttpResponseMessage response, CancellationToken ct)
    {
        foreach (var warning in PipelineClient.WarningsOf(response)) Warnings.Enqueue(warning);
        if (response.IsSuccessStatusCode) return response;
        using (response) throw Translate((PipelineException)await PipelineFaults.Instance.ReadAsync(response, _client.Address, ct));
    }

    private async Task<T> ReadAsync<T>(Task<HttpResponseMessage> sending, CancellationToken ct)
    {
        using var response = await sending;
        return (await GuardAsync(response.Content.ReadFromJsonAsync<T>(ct)))!;
    }

    private async Task<T> GuardAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception e) when (e is PipelineException or HttpRequestException or IOException or JsonException)
        {
            throw Translate(e as PipelineException ?? (PipelineException)PipelineFaults.Instance.Unreachable(_client.Address, e));
        }
    }

    private static PgException Translate(PipelineException error)
    {
        var message = error.Problem?.Errors is { Count: > 1 } all ? string.Join(' ', all.Select(fault => fault.Detail)) : error.Message;
        return new PgException(SqlState.Of(error), message);
    }

    private sealed record Body(string Query)
    {
        public string? Dialect { get; init; }

        public string? TimeZone { get; init; }

        public IReadOnlyList<string>? ParameterTypes { get; init; }

        public IReadOnlyList<string>? SearchPath { get; init; }

        public string? Database { get; init; }

        public string? Session { get; init; }

        public string? Transaction { get; init; }

        public string? Isolation { get; init; }
    }
}
