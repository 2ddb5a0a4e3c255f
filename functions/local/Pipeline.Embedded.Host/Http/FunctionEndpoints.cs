using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.Storage;

namespace Pipeline.Embedded.Http;

/// <summary>Serves the HTTP functions: route, key, call, and the result by ASP.NET Core's own executors.</summary>
/// <param name="invoker">Calls them.</param>
/// <param name="keys">The host's own keys.</param>
/// <param name="known">The keys that the app knows: those of its settings and of its users; null where it has no roles.</param>
/// <param name="asksApp">Whether the app alone finds out who calls its functions.</param>
/// <param name="loggers">Where faults go.</param>
internal sealed class FunctionEndpoints(FunctionInvoker invoker, HostKeys keys, KnownKeys? known, bool asksApp, ILoggerFactory loggers)
{
    // Where the worker's GetHttpContext looks.
    private const string HttpContextKey = "HttpRequestContext";

    private static readonly ActionDescriptor s_action = new();

    private readonly ILogger _logger = loggers.CreateLogger("Pipeline.Embedded.Http");

    /// <summary>Maps every HTTP function, to be tried in the official host's order.</summary>
    /// <exception cref="EmbeddedHostException">A route has a constraint that does not exist.</exception>
    public void Map(IEndpointRouteBuilder routes, IEnumerable<HostedFunction> functions)
    {
        var policies = routes.ServiceProvider.GetRequiredService<ParameterPolicyFactory>();
        foreach (var (index, function) in RouteOrder.Sort(functions).Index())
        {
            var binding = (HttpTriggerBinding)function.Trigger;
            CheckConstraints(function, binding, policies);
            RequestDelegate handler = http => HandleAsync(http, function, binding);
            var endpoint = binding.Methods.IsEmpty
                ? routes.Map(binding.Pattern, handler)
                : routes.MapMethods("/" + binding.Template, binding.Methods, handler);
            // What the host itself serves has order 0 and goes first.
            endpoint.WithDisplayName(function.Name).WithOrder(index + 1);
        }
    }

    /// <summary>Warns of HTTP functions that get no request because of others.</summary>
    public void WarnOfHidden(IEnumerable<HostedFunction> functions, ParameterPolicyFactory policies)
    {
        foreach (var hidden in new RouteOrder(policies).Hidden(RouteOrder.Sort(functions))) _logger.LogWarning("{Fault}", hidden);
    }

    // On Azure, a key is made with the platform's tools and then listed; here, it is enough to list it, or to add a user.
    private async ValueTask<bool> OpensAsync(AuthorizationLevel level, HttpContext http)
    {
        var key = HostKeys.Of(http.Request);
        if (keys.Opens(level, key))
            return true;
        if (known is null || level is not (AuthorizationLevel.Function or AuthorizationLevel.User))
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return false;
        }
        if (asksApp)
            return true;
        try
        {
            var found = await known.FindAsync(key, hostHasChecked: false, http.RequestAborted);
            if (found.Caller is not null)
                return true;
            if (found.Revoked is { } revoked && http.RequestServices.GetService<IRequestAudit>() is IDenialAudit audit)
                await audit.RecordRevokedAsync(revoked);
            await Responses.WriteProblemAsync(http.Response, ProblemTypes.Unauthenticated, StatusCodes.Status401Unauthorized, $"Authentication required. {found.Why ?? Callers.Advice(key)}");
        }
        catch (StorageException e)
        {
            await Responses.WriteProblemAsync(http.Response, ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable, e.Message);
        }
        return false;
    }

    private static void CheckConstraints(HostedFunction function, HttpTriggerBinding binding, ParameterPolicyFactory policies)
    {
        foreach (var parameter in binding.Pattern.Parameters)
        {
            foreach (var policy in parameter.ParameterPolicies)
            {
                try
                {
                    policies.Create(parameter, policy);
                }
                catch (Exception e) when (e is InvalidOperationException or RouteCreationException or ArgumentException)
                {
                    throw FunctionCatalog.Fault(
                        function.EntryPoint, $"its route '{binding.Template}' has the invalid constraint '{policy.Content}': {e.Message}");
                }
            }
        }
    }

    private async Task HandleAsync(HttpContext http, HostedFunction function, HttpTriggerBinding binding)
    {
        try
        {
            if (!await OpensAsync(binding.Level, http)) return;
            var context = await invoker.InvokeAsync(
                function,
                http,
                http.RequestAborted,
                http.RequestServices,
                prepared => prepared.Items[HttpContextKey] = http);
            if (context.HasRun && function.Method.ResultType is not null) await WriteAsync(http, context.Result);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            _logger.LogDebug("{Function}: the client disconnected", function.Name);
        }
        catch (BadHttpRequestException e)
        {
            // What the server itself refuses, such as a body over its limit, keeps its own status.
            _logger.LogWarning(
                "{Function}: {Method} {Path} was rejected: {Fault}", function.Name, http.Request.Method, http.Request.Path, e.Message);
            Fail(http, e.StatusCode);
        }
        catch (Exception e)
        {
            _logger.LogError(e, "{Function} failed: {Method} {Path}", function.Name, http.Request.Method, http.Request.Path);
            Fail(http, StatusCodes.Status500InternalServerError);
        }
    }

    private static void Fail(HttpContext http, int status)
    {
        if (http.Response.HasStarted)
        {
            // The status is out; only a connection that breaks off can tell that the rest is missing.
            http.Abort();
            return;
        }

        http.Response.Clear();
        SecurityHeaders.Set(http.Response);
        http.Response.StatusCode = status;
    }

    private static Task WriteAsync(HttpContext http, object? result)
    {
        result = HttpResult.Of(result);
        if (result is IResult minimal) return minimal.ExecuteAsync(http);
        if (result is null && http.Response.HasStarted) return Task.CompletedTask;
        var action = result as IActionResult ?? new ObjectResult(result);
        return action.ExecuteResultAsync(new ActionContext(http, http.GetRouteData(), s_action));
    }
}
