using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Pipeline.Client;

namespace Pipeline.Jobs;

/// <summary>The app has rejected a runner's request, and would reject it again.</summary>
internal sealed class RunnerRejectedException(HttpStatusCode status, string message, string? code = null) : Exception(message)
{
    public HttpStatusCode Status => status;

    /// <summary>One of <see cref="ErrorCodes"/>; null for none.</summary>
    public string? Code => code;
}

/// <summary>Sends the requests of a runner. Each is one attempt with a time limit.</summary>
internal sealed class RunnerClient(Uri url, TimeProvider time, DelegatingHandler? handler = null) : IDisposable
{
    private static readonly TimeSpan s_doorbellTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = AppHttp.Create(url, inner => inner.PooledConnectionLifetime = TimeSpan.FromMinutes(15), handler);

    public static byte[] Format<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Responses.Json);

    /// <exception cref="HttpRequestException">The response is not the app's.</exception>
    public static T Parse<T>(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Responses.Json) ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            throw new HttpRequestException("The response is not that of a Pipeline app.", e);
        }
    }

    /// <returns>The body of the response.</returns>
    /// <exception cref="HttpRequestException">The request may succeed later.</exception>
    /// <exception cref="RunnerRejectedException">It will not.</exception>
    public async Task<byte[]> SendAsync(
        HttpMethod method, string route, string token, ReadOnlyMemory<byte>? body, TimeSpan timeout, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(method, $"api/runner/{route}");
        request.Content = body is { } bytes ? new ReadOnlyMemoryContent(bytes) : null;
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        var (status, content) = await SendAsync(request, timeout, ct);
        if ((int)status is >= 200 and < 300)
            return content;
        // A proxy or a restarting host may respond with anything, but only the app with a problem document.
        var problem = TryParseProblem(content);
        var isTransient = (int)status is 429 or (>= 500 and not 507);
        if (problem is null || isTransient)
            throw new HttpRequestException(problem?.Detail ?? $"The response has the status {(int)status}.", null, status);
        throw new RunnerRejectedException(status, problem.Detail, problem.Code);
    }

    /// <summary>Whether a doorbell has changed; null if it cannot be read.</summary>
    public async Task<bool?> HasRungAsync(Doorbell doorbell, CancellationToken ct)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, doorbell.Url);
            return await SendAsync(request, s_doorbellTimeout, ct) switch
            {
                (HttpStatusCode.OK, var content) => Convert.ToBase64String(content) != doorbell.Content,
                (HttpStatusCode.NotFound, _) when doorbell.Content.Length == 0 => false,
                _ => null,
            };
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();

    private static AppProblem? TryParseProblem(byte[] content)
    {
        try
        {
            var problem = JsonSerializer.Deserialize<AppProblem>(content, Responses.Json);
            return problem?.Type?.StartsWith(ProblemTypes.Place, StringComparison.Ordinal) == true ? problem : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<(HttpStatusCode, byte[])> SendAsync(HttpRequestMessage request, TimeSpan timeout, CancellationToken ct)
    {
        using var limit = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
        try
        {
            using var response = await _http.SendAsync(request, either.Token);
            return (response.StatusCode, await response.Content.ReadAsByteArrayAsync(either.Token));
        }
        catch (Exception e) when (e is OperationCanceledException or IOException && !ct.IsCancellationRequested)
        {
            throw new HttpRequestException(e is IOException ? e.Message : "The request has timed out.", e);
        }
    }

    private sealed record AppProblem(string? Type, string Detail, string? Code);
}
