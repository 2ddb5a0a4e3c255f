using Pipeline.Storage;
using Polly;

namespace Pipeline.Grid;

/// <summary>Retries a request: among a task's hundreds, one may well fail, and the task has only a few attempts.</summary>
internal static class StorageRetry
{
    private static readonly ResiliencePipeline s_once = new ResiliencePipelineBuilder().AddRetry(new()
    {
        MaxRetryAttempts = 1,
        Delay = TimeSpan.Zero,
        ShouldHandle = new PredicateBuilder().Handle<StorageException>(e => e.IsTransient),
    }).Build();

    public static Task<T> OnceAsync<T>(Func<Task<T>> request) => s_once.ExecuteAsync(_ => new ValueTask<T>(request())).AsTask();
}
