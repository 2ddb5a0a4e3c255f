using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>Lets a request through to its function if the caller has the role that the function asks for. What says nothing of roles
/// is refused.</summary>
internal sealed class AccessMiddleware(
    Callers callers, AccessSettings settings, IRequestAudit audit, ILogger<AccessMiddleware> logger, DiskReserve? reserve = null)
    : IFunctionsWorkerMiddleware
{
    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        var http = context.GetHttpContext() ?? throw new InvalidOperationException($"The request of {context.FunctionDefinition.Name} has no HTTP context, so its caller cannot be authenticated.");
        SecurityHeaders.Set(http.Response);
        var rule = AccessRule.Of(context.FunctionDefinition);
        if (rule.IsOpen)
        {
            await next(context);
            return;
        }
        if (rule.Role is not { } role)
        {
            await RefuseAsync(
                http, context, null, StatusCodes.Status403Forbidden,
                $"Function {context.FunctionDefinition.Name} does not declare a role. Add [RequiresRole(…)] or [OpenToAll] to its method.");
            return;
        }
        if (await TryFindAsync(http, role, rule) is not { } found)
            return;
        var caller = found.Caller;
        var denials = audit as IDenialAudit;
        if (caller is null)
        {
            if (denials is not null && found.Revoked is { } key && !await TryRecordAsync(http, () => denials.RecordRevokedAsync(key)))
                return;
            // The dashboard offers what this says.
            if (settings.EntraIsOn && role != Role.Volunteer)
                http.Response.Headers.WWWAuthenticate = "Bearer";
            await RefuseAsync(http, context, null, StatusCodes.Status401Unauthorized, $"Authentication required. {found.Why}");
        }
        else if (!caller.Has(role))
        {
            if (denials is not null
                && !await TryRecordAsync(http, () => denials.RecordDeniedAsync(caller, rule.Audit, AuditScope.RoleRule, http.Request)))
                return;
            await RefuseAsync(http, context, caller, StatusCodes.Status403Forbidden, $"This requires the role {role}; you have {caller.Role}. Ask the app's operator for a key or app role that grants it.");
        }
        else
        {
            caller.SetOn(http);
            if (HttpMethods.IsDelete(http.Request.Method) && caller.Has(Role.Operator))
                reserve?.MakeRoom();
            using var access = AccessContext.Current;
            var what = rule.DefersAudit && denials is not null ? null : rule.Audit;
            if (role == Role.Volunteer || rule.AnswersInOutage
                || await TryRecordAsync(http, () => audit.RecordAsync(caller, what, http.Request)))
                await next(context);
        }
    }

    private async Task<KeyFinding?> TryFindAsync(HttpContext http, Role role, AccessRule rule)
    {
        try
        {
            return await callers.FindAsync(http, role, rule.HostChecksKeys, rule.AnswersInOutage);
        }
        catch (StorageException e)
        {
            logger.LogWarning("Request rejected: could not authenticate the caller: {Reason}", e.Message);
            await Responses.WriteProblemAsync(http.Response, ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable, e.Message);
            return null;
        }
    }

    // What cannot be recorded is not done.
    private async Task<bool> TryRecordAsync(HttpContext http, Func<Task> record)
    {
        try
        {
            await record();
            return true;
        }
        catch (StorageException e)
        {
            logger.LogWarning("Request rejected: could not record it in the audit log: {Reason}", e.Message);
            await Responses.WriteProblemAsync(http.Response, ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable, e.Message);
            return false;
        }
    }

    private Task RefuseAsync(HttpContext http, FunctionContext context, Caller? caller, int status, string detail)
    {
        logger.LogWarning(
            "Access to {Function} denied for {Caller}: {Status}", context.FunctionDefinition.Name, caller?.Name ?? "anonymous", status);
        return Responses.WriteProblemAsync(http.Response, status == StatusCodes.Status401Unauthorized ? ProblemTypes.Unauthenticated : ProblemTypes.Forbidden, status, detail);
    }
}
