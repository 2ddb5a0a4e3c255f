using System.Net;

namespace Pipeline.Client;

/// <summary>Repeats requests while the app is away for a moment: those that change nothing, and those that have not reached it.</summary>
/// <param name="time">Measures the pauses.</param>
internal sealed class Retries(TimeProvider? time = null) : DelegatingHandler
{
    private const int Most = 4;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        for (var (attempt, pause) = (1, FirstPause); ; attempt++, pause *= 2)
        {
            var wait = pause;
            try
            {
                var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                if (attempt == Most || !IsAway(response.StatusCode) || !MayRepeat(request))
                    return response;
                if (response.Headers.RetryAfter?.Delta is { } told)
                    wait = told < LongestPause ? told : LongestPause;
                response.Dispose();
            }
            catch (HttpRequestException e) when (attempt < Most && (MayRepeat(request) || (IsUnsent(e) && IsKept(request))))
            {
            }
            await Task.Delay(wait, time ?? TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsAway(HttpStatusCode status) =>
        status is HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    private static bool MayRepeat(HttpRequestMessage request) => request.Method == HttpMethod.Get || request.Method == HttpMethod.Head || (request.Method == HttpMethod.Put && IsKept(request));

    // A stream can be read only once.
    private static bool IsKept(HttpRequestMessage request) => request.Content is null or ReadOnlyMemoryContent;

    private static bool IsUnsent(HttpRequestException e) => e.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError;
}
