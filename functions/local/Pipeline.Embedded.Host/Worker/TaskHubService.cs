using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;
using P = Microsoft.DurableTask.Protobuf;

namespace Pipeline.Embedded.Worker;

/// <summary>The official Durable service, by which the client in the worker reaches the task hub here.</summary>
/// <param name="client">The task hub's own client.</param>
internal sealed class TaskHubService(DurableTaskClient client) : P.TaskHubSidecarService.TaskHubSidecarServiceBase
{
    public override Task<Empty> Hello(Empty request, ServerCallContext context) => Task.FromResult(new Empty());

    public override async Task<P.CreateInstanceResponse> StartInstance(P.CreateInstanceRequest request, ServerCallContext context)
    {
        var options = new StartOrchestrationOptions(request.InstanceId, request.ScheduledStartTimestamp?.ToDateTimeOffset())
        {
            Tags = request.Tags,
            Version = request.Version is { Length: > 0 } version ? new TaskVersion(version) : null,
            DedupeStatuses = Forbidden(request.OrchestrationIdReusePolicy),
        };
        return new() { InstanceId = await client.ScheduleNewOrchestrationInstanceAsync(request.Name, Json(request.Input), options, context.CancellationToken) };
    }

    public override async Task<P.GetInstanceResponse> GetInstance(P.GetInstanceRequest request, ServerCallContext context) =>
        Found(await client.GetInstancesAsync(request.InstanceId, request.GetInputsAndOutputs, context.CancellationToken));

    public override async Task<P.GetInstanceResponse> WaitForInstanceStart(P.GetInstanceRequest request, ServerCallContext context) =>
        Found(await client.WaitForInstanceStartAsync(request.InstanceId, request.GetInputsAndOutputs, context.CancellationToken));

    public override async Task<P.GetInstanceResponse> WaitForInstanceCompletion(P.GetInstanceRequest request, ServerCallContext context) =>
        Found(await client.WaitForInstanceCompletionAsync(request.InstanceId, request.GetInputsAndOutputs, context.CancellationToken));

    public override async Task<P.QueryInstancesResponse> QueryInstances(P.QueryInstancesRequest request, ServerCallContext context)
    {
        var wanted = request.Query;
        var query = new OrchestrationQuery
        {
            CreatedFrom = wanted.CreatedTimeFrom?.ToDateTimeOffset(),
            CreatedTo = wanted.CreatedTimeTo?.ToDateTimeOffset(),
            Statuses = wanted.RuntimeStatus.Count == 0 ? null : [.. wanted.RuntimeStatus.Select(status => (OrchestrationRuntimeStatus)status)],
            InstanceIdPrefix = wanted.InstanceIdPrefix,
            FetchInputsAndOutputs = wanted.FetchInputsAndOutputs,
            ContinuationToken = wanted.ContinuationToken,
            PageSize = wanted.MaxInstanceCount > 0 ? wanted.MaxInstanceCount : OrchestrationQuery.DefaultPageSize,
        };
        var response = new P.QueryInstancesResponse();
        await foreach (var page in client.GetAllInstancesAsync(query).AsPages().WithCancellation(context.CancellationToken))
        {
            response.OrchestrationState.AddRange(page.Values.Select(State));
            response.ContinuationToken = page.ContinuationToken;
            break;
        }

        return response;
    }

    public override async Task<P.RaiseEventResponse> RaiseEvent(P.RaiseEventRequest request, ServerCallContext context)
    {
        await client.RaiseEventAsync(request.InstanceId, request.Name, Json(request.Input), context.CancellationToken);
        return new();
    }

    public override async Task<P.TerminateResponse> TerminateInstance(P.TerminateRequest request, ServerCallContext context)
    {
        await client.TerminateInstanceAsync(request.InstanceId, new TerminateInstanceOptions(Json(request.Output), request.Recursive), context.CancellationToken);
        return new();
    }

    public override async Task<P.SuspendResponse> SuspendInstance(P.SuspendRequest request, ServerCallContext context)
    {
        await client.SuspendInstanceAsync(request.InstanceId, request.Reason, context.CancellationToken);
        return new();
    }

    public override async Task<P.ResumeResponse> ResumeInstance(P.ResumeRequest request, ServerCallContext context)
    {
        await client.ResumeInstanceAsync(request.InstanceId, request.Reason, context.CancellationToken);
        return new();
    }

    public override async Task<P.RestartInstanceResponse> RestartInstance(P.RestartInstanceRequest request, ServerCallContext context) =>
        new() { InstanceId = await client.RestartAsync(request.InstanceId, request.RestartWithNewInstanceId, context.CancellationToken) };

    public override async Task<P.PurgeInstancesResponse> PurgeInstances(P.PurgeInstancesRequest request, ServerCallContext context)
    {
        var options = new PurgeInstanceOptions(request.Recursive);
        var filter = request.PurgeInstanceFilter;
        var result = filter is null
            ? await client.PurgeInstanceAsync(request.InstanceId, options, context.CancellationToken)
            : await client.PurgeAllInstancesAsync(
                new PurgeInstancesFilter(
                    filter.CreatedTimeFrom?.ToDateTimeOffset(),
                    filter.CreatedTimeTo?.ToDateTimeOffset(),
                    filter.RuntimeStatus.Count == 0 ? null : [.. filter.RuntimeStatus.Select(status => (OrchestrationRuntimeStatus)status)]),
                options,
                context.CancellationToken);
        return new() { DeletedInstanceCount = result.PurgedInstanceCount, IsComplete = result.IsComplete };
    }

    // The hub's client takes objects; JSON that is there already must come through as it is.
    private static JsonElement? Json(string? json) => json is null ? null : JsonSerializer.Deserialize<JsonElement>(json);

    // The protocol names the statuses in which an instance may be replaced, the client those in which it may not.
    private static IReadOnlyList<string>? Forbidden(P.OrchestrationIdReusePolicy? policy) => policy is null ? null :
    [
        .. new[] { OrchestrationRuntimeStatus.Completed, OrchestrationRuntimeStatus.Failed, OrchestrationRuntimeStatus.Terminated,
            OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running, OrchestrationRuntimeStatus.Suspended }
            .Where(status => !policy.ReplaceableStatus.Contains((P.OrchestrationStatus)status))
            .Select(status => status.ToString()),
    ];

    private static P.GetInstanceResponse Found(OrchestrationMetadata? found) =>
        found is null ? new() { Exists = false } : new() { Exists = true, OrchestrationState = State(found) };

    private static P.OrchestrationState State(OrchestrationMetadata found)
    {
        var state = new P.OrchestrationState
        {
            InstanceId = found.InstanceId,
            Name = found.Name,
            OrchestrationStatus = (P.OrchestrationStatus)found.RuntimeStatus,
            CreatedTimestamp = found.CreatedAt.ToTimestamp(),
            LastUpdatedTimestamp = found.LastUpdatedAt.ToTimestamp(),
            Input = found.SerializedInput,
            Output = found.SerializedOutput,
            CustomStatus = found.SerializedCustomStatus,
            FailureDetails = ProtocolFailures.Write(found.FailureDetails),
        };
        foreach (var (name, value) in found.Tags) state.Tags.Add(name, value);
        return state;
    }
}
