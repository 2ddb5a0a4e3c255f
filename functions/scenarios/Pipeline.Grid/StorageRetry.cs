using Pipeline.Storage;

namespace Pipeline.Grid;

/// <summary>Retries a request: among a task's hundreds, one may well fail, and the task has only a few attempts.</summary>
internal static class StorageRetry
{
    public static async Task<T> OnceAsync<T>(Func<Task<T>> request)
    {
        try
        {
            return await request();
        }
        catch (StorageException e) when (e.IsTransient)
        {
            return await request();
        }
    }
}
