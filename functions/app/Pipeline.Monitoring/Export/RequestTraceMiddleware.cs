using System.Diagnostics;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;

namespace Pipeline.Monitoring;

/// <summary>Makes an HTTP request's span the parent of what its function starts.</summary>
/// <remarks>The official worker gets a request from its web server but the invocation by gRPC, so the span does not flow into the
/// function by itself.</remarks>
internal sealed class RequestTraceMiddleware : IFunctionsWorkerMiddleware
{
    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        // An activity without a source is the worker's placeholder, which is never exported.
        if (Activity.Current is null or { Source.Name: "" }
            && context.GetHttpContext()?.Features.Get<IHttpActivityFeature>()?.Activity is { IsStopped: false } request)
        {
            Activity.Current = request;
        }
        await next(context);
    }
}
