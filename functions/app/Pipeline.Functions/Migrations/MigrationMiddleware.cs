using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>Holds each function until the store has the current format.</summary>
internal sealed partial class MigrationMiddleware(StoreMigrator migrator, ILogger<MigrationMiddleware> logger) : IFunctionsWorkerMiddleware
{
    /// <summary>Whether a function may use the store. An orchestrator does not, and must await only its context.</summary>
    public static bool Concerns(FunctionContext context) => !context.FunctionDefinition.InputBindings.Values
        .Any(binding => string.Equals(binding.Type, "orchestrationTrigger", StringComparison.OrdinalIgnoreCase));

    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        try
        {
            await migrator.EnsureCurrentAsync().WaitAsync(context.CancellationToken);
        }
        catch (StorageException e) when (context.GetHttpContext() is { } http)
        {
            // The caller is not known yet, and an error of the store may name its address.
            LogFailed(e.Message);
            SecurityHeaders.Set(http.Response);
            await Responses.WriteProblemAsync(http.Response, ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable,
                e is NewerStoreException ? e.Message : "The store is unavailable. See the app's log.");
            return;
        }

        await next(context);
    }

    [LoggerMessage(1, LogLevel.Error, "Cannot open the store: {Reason}")]
    private partial void LogFailed(string reason);
}
