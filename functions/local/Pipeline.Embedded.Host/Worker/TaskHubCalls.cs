using DurableTask.Core.Exceptions;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Http;

namespace Pipeline.Embedded.Worker;

/// <summary>Lets only this host's worker call the task hub, and gives each refusal the status by which the official client knows it.</summary>
/// <param name="access">What the worker was told to show.</param>
internal sealed class TaskHubCalls(TaskHubAccess access) : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        if (!HostKeys.Equal(context.RequestHeaders.GetValue("Durable-ConnectionName"), access.Connection))
            throw new RpcException(new Status(StatusCode.PermissionDenied, "The task hub only accepts calls from the worker that this host started."));
        try
        {
            return await continuation(request, context);
        }
        catch (Exception e) when (StatusOf(e) is { } status)
        {
            throw new RpcException(new Status(status, e.Message));
        }
    }

    private static StatusCode? StatusOf(Exception e) => e switch
    {
        OrchestrationAlreadyExistsException => StatusCode.AlreadyExists,
        InstanceNotFoundException => StatusCode.NotFound,
        InstanceStateException => StatusCode.FailedPrecondition,
        ArgumentException or PayloadTooLargeException => StatusCode.InvalidArgument,
        OperationCanceledException => StatusCode.Cancelled,
        _ => null,
    };
}
