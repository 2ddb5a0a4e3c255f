using Polly;
using Polly.Retry;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Repeats what a server that is away interrupts, with growing pauses.</summary>
/// <param name="settings">The client's settings.</param>
/// <param name="random">For jitter.</param>
/// <param name="away">Told of each failed attempt and the pause behind it; of null when the server is back.</param>
internal sealed class Retry(VolunteerSettings settings, Random random, Action<(ServerAwayException Fault, TimeSpan Pause)?> away)
{
    /// <inheritdoc cref="UntilAnsweredAsync{T}"/>
    public Task UntilDoneAsync(Func<CancellationToken, Task> attempt, CancellationToken cancellationToken) =>
        UntilAnsweredAsync(async token =>
        {
            await attempt(token);
            return true;
        }, cancellationToken);

    /// <summary>Does it until the server has answered.</summary>
    /// <exception cref="ServerRefusedException">That was its answer.</exception>
    public async Task<T> UntilAnsweredAsync<T>(Func<CancellationToken, Task<T>> attempt, CancellationToken cancellationToken)
    {
        var backoff = new Backoff(settings.LongestBackoff, random);
        var hasFailed = false;
        var retry = new RetryStrategyOptions
        {
            MaxRetryAttempts = int.MaxValue,
            ShouldHandle = new PredicateBuilder().Handle<ServerAwayException>(),
            DelayGenerator = failed => new(backoff.Next(((ServerAwayException)failed.Outcome.Exception!).RetryAfter)),
            OnRetry = failed =>
            {
                hasFailed = true;
                away(((ServerAwayException)failed.Outcome.Exception!, failed.RetryDelay));
                return default;
            },
        };
        var answer = await new ResiliencePipelineBuilder { TimeProvider = settings.Time }.AddRetry(retry).Build()
            .ExecuteAsync(token => new ValueTask<T>(attempt(token)), cancellationToken);
        if (hasFailed) away(null);
        return answer;
    }
}
