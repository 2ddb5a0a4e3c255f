using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Wire;

namespace Pipeline.Embedded.Volunteer;

/// <summary>The routes of <c>/api/grid</c> that a volunteer's client calls. A server that is away, one that refuses and one that answers
/// nonsense are told apart by the exception.</summary>
internal sealed class GridClient(HttpClient http, TimeProvider time) : IDisposable
{
    // A hostile server must not fill the memory with an answer.
    private const int MaxAnswerBytes = 8 << 20;

    // For an answer, and for each piece of a file: large ones may take as long as they come.
    private static readonly TimeSpan s_answerWithin = TimeSpan.FromSeconds(100);

    private volatile string? _token;

    public Uri Address => http.BaseAddress!;

    /// <summary>The size up to which the server takes a result in its report; 0 until it has specified one.</summary>
    public int MaxInlineResultBytes { get; private set; }

    /// <summary>A client without a token.</summary>
    public static GridClient Create(Uri url, TimeProvider time)
    {
        // It works for days, in which the server's address may change.
        var http = Client.AppHttp.Create(url, handler => handler.PooledConnectionLifetime = TimeSpan.FromMinutes(5));
        http.MaxResponseContentBufferSize = MaxAnswerBytes;
        return new GridClient(http, time);
    }

    /// <summary>Sends this token from now on.</summary>
    public void UseToken(string token) => _token = token;

    public Task<VolunteerAnswer> RegisterVolunteerAsync(VolunteerRequest request, CancellationToken cancellationToken) => PostAsync<VolunteerRequest, VolunteerAnswer>("api/grid/volunteers", request, cancellationToken);

    public Task RenameAsync(string volunteerToken, VolunteerRequest request, CancellationToken cancellationToken) => ExchangeAsync(
        HttpMethod.Put, "api/grid/volunteer", () => Json(request), (_, _, _) => Task.FromResult(true), cancellationToken,
        otherToken: volunteerToken);

    public Task<HostAnswer> RegisterHostAsync(HostRequest request, CancellationToken cancellationToken) => PostAsync<HostRequest, HostAnswer>("api/grid/hosts", request, cancellationToken);

    public Task PutHostAsync(HostRequest request, CancellationToken cancellationToken) => ExchangeAsync(HttpMethod.Put, "api/grid/host", () => Json(request), (_, _, _) => Task.FromResult(true), cancellationToken);

    public Task<ApplicationList> ApplicationsAsync(CancellationToken cancellationToken) => ExchangeAsync(HttpMethod.Get, "api/grid/applications", null, ReadAsync<ApplicationList>, cancellationToken);

    public async Task<WorkAnswer> WorkAsync(WorkRequest request, CancellationToken cancellationToken)
    {
        var response = await PostAsync<WorkRequest, WorkAnswer>("api/grid/work", request, cancellationToken);
        MaxInlineResultBytes = Math.Min(response.MaxInlineResultBytes, WireChecks.MaxInlineResultBytes);
        return response;
    }

    public Task<ReportAnswers> ReportAsync(ReportRequest request, CancellationToken cancellationToken) => PostAsync<ReportRequest, ReportAnswers>("api/grid/reports", request, cancellationToken);

    public Task<HeartbeatAnswer> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellationToken) => PostAsync<HeartbeatRequest, HeartbeatAnswer>("api/grid/heartbeat", request, cancellationToken);

    /// <summary>How far an upload is.</summary>
    public Task<UploadState> UploadStateAsync(string resultId, string sha256, CancellationToken cancellationToken) =>
        ExchangeAsync(HttpMethod.Head, UploadPath(resultId, sha256), null, (response, _, _) => Task.FromResult(new UploadState(
            resultId,
            Header(response, "Upload-Offset") is { } offset ? offset : throw new ServerAwayException("The response has no Upload-Offset header."),
            response.Headers.TryGetValues("Upload-Complete", out var complete) && complete.Contains("?1"))), cancellationToken);

    /// <summary>Sends a part of a result's file.</summary>
    public Task<UploadState> UploadAsync(string resultId, string sha256, long offset, long total, ReadOnlyMemory<byte> part, CancellationToken cancellationToken) =>
        ExchangeAsync(HttpMethod.Put, UploadPath(resultId, sha256), () => new ReadOnlyMemoryContent(part)
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream"), ContentRange = new ContentRangeHeaderValue(offset, offset + part.Length - 1, total) },
        }, ReadAsync<UploadState>, cancellationToken);

    /// <summary>Adds to a file what it lacks of an object, from its end on.</summary>
    /// <param name="path">The object's path, which was checked.</param>
    /// <param name="file">What is here already; the rest is written behind it.</param>
    /// <param name="limit">Bytes that the whole may have.</param>
    /// <param name="cancellationToken">Stops; what has come is kept.</param>
    /// <exception cref="UntrustedWorkException">The object is longer.</exception>
    public Task DownloadAsync(string path, FileStream file, long limit, CancellationToken cancellationToken) =>
        ExchangeAsync(HttpMethod.Get, $"api/grid/files/{path}", null, async (response, patience, token) =>
        {
            if (response.StatusCode != HttpStatusCode.PartialContent || response.Content.Headers.ContentRange?.From != file.Length)
                file.SetLength(0);
            file.Position = file.Length;
            await using var body = await response.Content.ReadAsStreamAsync(token);
            var buffer = new byte[64 * 1024];
            int read;
            while ((read = await body.ReadAsync(buffer, token)) > 0)
            {
                patience.CancelAfter(s_answerWithin);
                if (file.Length + read > limit)
                    throw new UntrustedWorkException($"'{path}' exceeds its size limit of {ByteSize.Format(limit)}.");
                await file.WriteAsync(buffer.AsMemory(0, read), token);
            }
            return true;
        }, cancellationToken, from: file.Length > 0 ? file.Length : null);

    public void Dispose() => http.Dispose();

    private static string UploadPath(string resultId, string sha256) => $"api/grid/results/{resultId}?sha256={sha256}";

    private static JsonContent Json<T>(T document) => JsonContent.Create(document, options: GridJson.Options);

    private Task<TAnswer> PostAsync<TRequest, TAnswer>(string path, TRequest request, CancellationToken cancellationToken) where TAnswer : class =>
        ExchangeAsync(HttpMethod.Post, path, () => Json(request), ReadAsync<TAnswer>, cancellationToken);

    private async Task<T> ExchangeAsync<T>(
        HttpMethod method, string path, Func<HttpContent>? body,
        Func<HttpResponseMessage, CancellationTokenSource, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken, long? from = null, string? otherToken = null)
    {
        using var limit = new CancellationTokenSource(s_answerWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            using var response = await SendAsync(method, path, body, from, otherToken ?? _token, either.Token);
            // There is nothing behind the end of what is here: it is all here.
            if (response.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable && from is not null)
                return default!;
            if (!response.IsSuccessStatusCode)
                throw await FailureAsync(response, either.Token);
            return await read(response, limit, either.Token);
        }
        catch (Exception e) when (e is HttpRequestException or HttpIOException || (e is IOException && e is not FileNotFoundException && e.InnerException is System.Net.Sockets.SocketException))
        {
            throw new ServerAwayException(ConnectionErrors.Describe(Address, e), inner: e);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ServerAwayException($"The app at {Address} did not respond within {s_answerWithin.TotalSeconds} seconds.", inner: e);
        }
    }

    // App Service authentication may reject a bearer token before the app sees it, so the token has a header of its own.
    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, Func<HttpContent>? body, long? from, string? token, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body?.Invoke() };
        if (from is { } first)
            request.Headers.Range = new RangeHeaderValue(first, null);
        if (token is not null)
            request.Headers.Add(VolunteerToken.Header, token);
        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
    }

    private static async Task<T> ReadAsync<T>(HttpResponseMessage response, CancellationTokenSource limit, CancellationToken cancellationToken) where T : class
    {
        await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken);
        try
        {
            return GridJson.Read<T>(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        }
        catch (SpecException e)
        {
            throw new ServerAwayException($"The response is not from Pipeline: {e.Message}", inner: e);
        }
    }

    private async Task<Exception> FailureAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var status = (int)response.StatusCode;
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status408RequestTimeout or >= 500 or (>= 300 and < 400))
        {
            var after = response.Headers.RetryAfter is { } wish ? wish.Delta ?? (wish.Date - time.GetUtcNow()) : null;
            return new ServerAwayException($"The app at {Address} returned {status}{(status < 400 ? " (a redirect)" : "")}.", after);
        }
        var detail = $"{status} {response.ReasonPhrase}";
        if (response.Content.Headers.ContentType?.MediaType == "application/problem+json")
        {
            await response.Content.LoadIntoBufferAsync(64 * 1024, cancellationToken);
            try
            {
                detail = (await response.Content.ReadFromJsonAsync<Problem>(Responses.Json, cancellationToken))?.Detail ?? detail;
            }
            catch (JsonException)
            {
                // The status alone says enough.
            }
        }
        return new ServerRefusedException(response.StatusCode, Shown(detail)) { UploadOffset = Header(response, "Upload-Offset") };
    }

    /// <summary>A server's text for a terminal, without its control characters.</summary>
    internal static string Shown(string text) => new([.. text.Take(500).Select(c => char.IsControl(c) ? ' ' : c)]);

    private static long? Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) && long.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : null;
}
