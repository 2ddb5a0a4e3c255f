using System.Net;
using Polly;
using Polly.Retry;

namespace Pipeline.Client;

/// <summary>Repeats requests while the app is away for a moment: those that change nothing, and those that have not reached it.</summary>
internal sealed class Retries : DelegatingHandler
{
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(30);

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var retry = new RetryStrategyOptions<HttpResponseMessage>
        {
            MaxRetryAttempts = 3,
            BackoffType = DelayBackoffType.Exponential,
            Delay = TimeSpan.FromMilliseconds(250),
            DelayGenerator = attempt =>
                new(attempt.Outcome.Result?.Headers.RetryAfter?.Delta is var delay && delay > s_maxDelay ? s_maxDelay : delay),
            ShouldHandle = new PredicateBuilder<HttpResponseMessage>()
                .HandleResult(response => IsAway(response.StatusCode) && MayRepeat(request))
                .Handle<HttpRequestException>(e => MayRepeat(request) || (IsUnsent(e) && IsKept(request))),
        };
        return new ResiliencePipelineBuilder<HttpResponseMessage>().AddRetry(retry).Build()
            .ExecuteAsync(token => new ValueTask<HttpResponseMessage>(base.SendAsync(request, token)), cancellationToken).AsTask();
    }

    private static bool IsAway(HttpStatusCode status) =>
        status is HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    private static bool MayRepeat(HttpRequestMessage request) =>
        request.Method == HttpMethod.Get || request.Method == HttpMethod.Head || (request.Method == HttpMethod.Put && IsKept(request));

    // A stream can be read only once.
    private static bool IsKept(HttpRequestMessage request) => request.Content is null or ReadOnlyMemoryContent;

    private static bool IsUnsent(HttpRequestException e) => e.HttpRequestError
        is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError;
}
