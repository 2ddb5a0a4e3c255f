using System.Collections.Concurrent;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Runs each activity as the owner of the job that it works for.</summary>
internal sealed class TaskUserMiddleware(IObjectStore store) : IFunctionsWorkerMiddleware
{
    /// <summary>Whether a function is an activity.</summary>
    public static bool Concerns(FunctionContext context) => context.FunctionDefinition.InputBindings.Values
        .Any(binding => string.Equals(binding.Type, "activityTrigger", StringComparison.OrdinalIgnoreCase));

    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        var owners = new ConcurrentDictionary<string, Identity>();
        using var access = AccessContext.Enter(FindOwnerAsync);
        await next(context);

        // An activity names its job only once it runs. A job's owner never changes, but is stored after its spec.
        async Task<Identity?> FindOwnerAsync(CancellationToken ct)
        {
            if (DataFlow.Current?.JobId is not { } jobId) return null;
            if (owners.TryGetValue(jobId, out var known)) return known;
            return await JobOwnerFile.FindAsync(store, jobId, ct) is { Owner: { } owner } ? owners[jobId] = owner : null;
        }
    }
}
