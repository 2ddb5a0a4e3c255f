using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>Records the requests that have passed <see cref="AccessMiddleware"/>, but that their function may still deny.</summary>
internal sealed class AuditMiddleware(IRequestAudit audit) : IFunctionsWorkerMiddleware
{
    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        var request = context.GetHttpContext()!.Request;
        if (audit is not IDenialAudit denials || Caller.Of(request) is not { Role: not Role.Volunteer } caller)
        {
            await next(context);
            return;
        }

        var rule = AccessRule.Of(context.FunctionDefinition);
        try
        {
            await (rule.DefersAudit ? RunInScopeAsync(context, next, request, RecordAsync) : next(context));
        }
        catch (Exception e) when (AuditScope.RuleOf(e) is { } deniedBy && !AuditScope.IsRecorded(e))
        {
            await RecordAsync(deniedBy);
            throw;
        }

        async Task RecordAsync(string? deniedBy)
        {
            try
            {
                // A page that polls for something missing must not fill the log.
                await (deniedBy is null || (deniedBy == AuditScope.Rejected && rule.Audit is null or AuditedAttribute.Read)
                    ? audit.RecordAsync(caller, rule.Audit, request)
                    : denials.RecordDeniedAsync(caller, rule.Audit, deniedBy, request));
            }
            catch (StorageException e)
            {
                // As an outage, so that the function does not take it for an error in its input.
                throw new StorageException(e.Message, e) { IsUnavailable = true, IsTransient = true };
            }
        }
    }

    private static async Task RunInScopeAsync(
        FunctionContext context, FunctionExecutionDelegate next, HttpRequest request, Func<string?, Task> record)
    {
        var hasResult = false;
        // For a function that writes its response itself.
        request.HttpContext.Response.OnStarting(AuditScope.FlushAsync);
        try
        {
            await AuditScope.RunAsync(async () =>
            {
                await AuditScope.RecordAsync(record);
                await next(context);
                hasResult = true;
            });
        }
        catch (Exception e) when (hasResult)
        {
            // What cannot be recorded is not sent.
            var problem = Responses.ProblemOf(e);
            if (ReplaceResult(context, problem) is FileStreamResult file)
                await file.FileStream.DisposeAsync();
            if (problem is null)
                throw;
        }
    }

    private static object? ReplaceResult(FunctionContext context, object? replacement)
    {
        if (context is IReplaceableResult local)
            return local.ReplaceResult(replacement);
        var result = context.GetInvocationResult();
        var replaced = result.Value;
        result.Value = replacement;
        return replaced;
    }
}

/// <summary>A function context outside the official worker, where <c>GetInvocationResult</c> does not work.</summary>
internal interface IReplaceableResult
{
    /// <summary>Sets the function's result, and returns the previous one.</summary>
    object? ReplaceResult(object? replacement);
}
