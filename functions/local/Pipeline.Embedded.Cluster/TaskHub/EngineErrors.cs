using Azure;
using Azure.Identity;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>Reports the engine's storage failures like those of the object store, so that the API answers 503.</summary>
internal static class EngineErrors
{
    /// <exception cref="StorageException">The account is unreachable or denies access.</exception>
    public static async Task<T> TranslateAsync<T>(Task<T> call, CancellationToken cancellationToken)
    {
        await TranslateAsync((Task)call, cancellationToken);
        return await call;
    }

    /// <exception cref="StorageException">The account is unreachable or denies access.</exception>
    public static async Task TranslateAsync(Task call, CancellationToken cancellationToken)
    {
        try
        {
            await call.WaitAsync(cancellationToken);
        }
        catch (Exception e) when (Cause(e) is { } cause)
        {
            var reason = cause.Message.Split('\n')[0].TrimEnd('\r', '.', ' ');
            var advice = $"Check that the queues and tables of {ObjectStoreFactory.HostAccount} are reachable.";
            throw new StorageException($"The task hub is unavailable: {reason}. {advice}", e)
            {
                IsUnavailable = true,
                IsTransient = cause is RequestFailedException { Status: 0 or 408 or 429 or >= 500 },
            };
        }
    }

    private static Exception? Cause(Exception? exception) => exception switch
    {
        RequestFailedException or AuthenticationFailedException => exception,
        null or OperationCanceledException => null,
        _ => Cause(exception.InnerException),
    };
}
