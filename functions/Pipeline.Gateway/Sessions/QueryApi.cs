using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Pipeline.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Gateway;

/// <summary>The app's query API, called with one client's key. Its errors become <see cref="PgException"/>.</summary>
internal sealed class QueryApi : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);

    private readonly HttpClient _http;
    private readonly PipelineClient _client;

    private QueryApi(HttpClient http) => (_http, _client) = (http, new PipelineClient(http));

    /// <summary>The warnings of queries and jobs that the client has not been sent yet.</summary>
    public Queue<string> Warnings { get; } = [];

    /// <summary>Checks that a key may run queries.</summary>
    public static async Task<QueryApi> SignInAsync(Uri app, string key, CancellationToken ct)
    {
        if (key.Length == 0 || key.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw new PgException(SqlState.InvalidPassword, "The password must be a key of the app: see 'pipeline users add'.");
        var api = new QueryApi(PipelineClient.CreateHttp(app, key));
        try
        {
            await api.DescribeAsync("SELECT 1", ct);
            return api;
        }
        catch
        {
            api.Dispose();
            throw;
        }
    }

    public async Task<IReadOnlyList<CatalogTable>> ListTablesAsync(CancellationToken ct) =>
        await ReadAsync<List<CatalogTable>>(SendAsync("api/catalog", null, ct), ct);

    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(string sql, CancellationToken ct) =>
        (await ReadAsync<JobResult>(SendAsync("api/query?describe=1", sql, ct), ct)).Columns;

    /// <summary>Runs a query, as a job if the app decides so, and returns its rows as an Arrow file.</summary>
    public async Task<Stream> QueryAsync(string sql, CancellationToken ct)
    {
        var response = await SendAsync("api/query?format=arrow", sql, ct);
        if (response.StatusCode == HttpStatusCode.Accepted)
        {
            var id = (await ReadAsync<JobAccepted>(Task.FromResult(response), ct)).Id;
            await CompleteAsync(id, ct);
            response = await SendAsync($"api/jobs/{Uri.EscapeDataString(id)}/result?format=arrow", null, ct);
        }

        foreach (var warning in PipelineClient.WarningsOf(response)) Warnings.Enqueue(warning);
        return new SpooledResponse(response);
    }

    /// <summary>Runs a statement that changes data, and returns the numbers of its result by column.</summary>
    public async Task<IReadOnlyDictionary<string, long>> WriteAsync(string sql, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        // Without the answer, the job could not be cancelled.
        using var timeout = new CancellationTokenSource(s_timeout);
        string? id = null;
        try
        {
            id = (await ReadAsync<JobAccepted>(SendAsync("api/query", sql, timeout.Token), timeout.Token)).Id;
            await CompleteAsync(id, ct);
            using var resultTimeout = new CancellationTokenSource(s_timeout);
            var result = await GuardAsync(_client.GetResultAsync(id, cancellationToken: resultTimeout.Token));
            return result.Columns.Zip(result.Rows[0].EnumerateArray()).Where(cell => cell.Second.ValueKind == JsonValueKind.Number)
                .ToDictionary(cell => cell.First.Name, cell => cell.Second.GetInt64());
        }
        catch (Exception e) when (e is OperationCanceledException or PgException { State: SqlState.Unavailable or SqlState.Canceled })
        {
            throw new PgException(SqlState.CompletionUnknown, $"{(e is PgException ? e.Message : "The statement was cancelled.")} "
                + $"It may have committed: check {(id is null ? "" : $"job {id} and ")}the table's history.");
        }
    }

    public void Dispose() => _client.Dispose();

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

    private async Task<HttpResponseMessage> SendAsync(string path, string? sql, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(sql is null ? HttpMethod.Get : HttpMethod.Post, path)
        {
            Content = sql is null ? null : JsonContent.Create(new { query = sql }),
        };
        var response = await GuardAsync(_http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct));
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
}
