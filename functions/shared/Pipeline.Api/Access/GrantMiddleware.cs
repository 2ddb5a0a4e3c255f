using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>Checks the caller's privilege on the dataset, model, stream or job in a route, so that no new route can omit that.</summary>
internal sealed class GrantMiddleware(IServiceProvider services) : IFunctionsWorkerMiddleware
{
    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        if (AccessRule.Of(context.FunctionDefinition).Target is { } target && AccessContext.Current is { IsOperator: false }
            && services.GetService<IObjectStore>() is { } store)
        {
            // The function's parameter is bound from the same value.
            var subject = $"{target.Collection}/{context.BindingContext.BindingData[target.Parameter]}";
            await DataAccess.Of(store).EnsureAsync(subject, target.Privilege, context.CancellationToken);
        }

        await next(context);
    }
}

/// <summary>The object that a route names, and the privilege that it needs.</summary>
internal sealed partial record RouteTarget(string Collection, string Parameter, Privilege Privilege)
{
    /// <summary>That of a function; null if its route names none.</summary>
    public static RouteTarget? Of(HttpTriggerAttribute? trigger, Role? role)
    {
        if (trigger?.Route is not { } route || Template().Match(route) is not { Success: true } match) return null;
        // A restore is judged by the version that it restores.
        if (route == "api/datasets/{name}/restore") return null;
        // A restart reads the spec, and is admitted as a new job of the caller.
        var onlyReads = role == Role.Reader || trigger.Methods?.All(HttpMethods.IsGet) == true || route == "api/jobs/{id}/restart";
        return new RouteTarget(match.Groups[1].Value, match.Groups[2].Value, onlyReads ? Privilege.Select : Privilege.Modify);
    }

    [GeneratedRegex(@"\Aapi/(datasets|models|streams|jobs)/\{(\w+)\}")]
    private static partial Regex Template();
}
