using System.Text.Json.Nodes;
using DurableTask.AzureStorage;
using DurableTask.Core;
using DurableTask.Core.History;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;
using static Pipeline.Embedded.Cluster.EngineErrors;
using EngineEvent = DurableTask.Core.History.HistoryEvent;
using EngineInstance = DurableTask.Core.OrchestrationInstance;
using EngineQuery = DurableTask.Core.Query.OrchestrationQuery;
using PurgeResult = Microsoft.DurableTask.Client.PurgeResult;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// The client of the task hub on Azure Storage. Like the Functions host, it checks an instance's status before it queues a message, and
/// does not terminate or purge sub-orchestrations.
/// </summary>
internal sealed class ClusterClient(AzureStorageOrchestrationService service, TaskHubOptions hub, ClusterDirectory directory)
    : DurableTaskClient(hub.Name)
{
    /// <summary>The tag with a job's id. The engine passes tags on to sub-orchestrations and activities.</summary>
    public const string JobTag = "pipeline.job";

    private const int MaxPageSize = 1000;

    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(1);

    private static readonly OrchestrationRuntimeStatus[] s_live = [Pending, Running, Suspended];

    public override Task<string> ScheduleNewOrchestrationInstanceAsync(
        TaskName orchestratorName, object? input = null, StartOrchestrationOptions? options = null,
        CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(orchestratorName.Name, nameof(orchestratorName));
        var tags = options?.Tags.ToDictionary() ?? [];
        if (input is JobInput job)
            tags[JobTag] = job.Id;
        var start = new ExecutionStartedEvent(-1, PayloadCodec.Converter.Serialize(input))
        {
            Name = orchestratorName.Name,
            Version = options?.Version?.Version ?? hub.DefaultVersion,
            ScheduledStartTime = options?.StartAt?.UtcDateTime,
            Tags = tags,
        };
        var dedupe = options?.DedupeStatuses?.Select(status => Enum.Parse<OrchestrationRuntimeStatus>(status, ignoreCase: true)) ?? [];
        return StartAsync(options?.InstanceId, start, [.. dedupe], cancellation);
    }

    public override async Task<string> RestartAsync(
        string instanceId, bool restartWithNewInstanceId = false, CancellationToken cancellation = default)
    {
        var state = await RequireAsync(instanceId, "restart", status => restartWithNewInstanceId || !status.IsLive(), cancellation);
        var input = state.Input;
        if (state.Tags?.ContainsKey(JobTag) == true && JsonNode.Parse(input) is JsonObject job && job.Remove(nameof(JobInput.RunSeed)))
        {
            // With its seed, the job would resume its earlier run instead of starting a new one.
            input = job.ToJsonString();
        }

        var start = new ExecutionStartedEvent(-1, input) { Name = state.Name, Version = state.Version, Tags = state.Tags };
        return await StartAsync(restartWithNewInstanceId ? null : instanceId, start, [], cancellation);
    }

    public override Task RaiseEventAsync(
        string instanceId, string eventName, object? eventPayload = null, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(eventName);
        var raised = new EventRaisedEvent(-1, PayloadCodec.Converter.Serialize(eventPayload)) { Name = eventName };
        return SendAsync(instanceId, raised, "raise an event for", status => status.IsLive(), cancellation);
    }

    public override Task TerminateInstanceAsync(
        string instanceId, TerminateInstanceOptions? options = null, CancellationToken cancellation = default) =>
        TerminateAsync(instanceId, PayloadCodec.Converter.Serialize(options?.Output), cancellation);

    /// <summary>Terminates with a raw output, which need not be JSON.</summary>
    public Task TerminateAsync(string instanceId, string? output, CancellationToken cancellation) =>
        SendAsync(instanceId, new ExecutionTerminatedEvent(-1, output), "terminate", status => status.IsLive(), cancellation);

    public override Task SuspendInstanceAsync(string instanceId, string? reason = null, CancellationToken cancellation = default) =>
        SendAsync(instanceId, new ExecutionSuspendedEvent(-1, reason), "suspend", status => status is Running or Pending, cancellation);

    public override Task ResumeInstanceAsync(string instanceId, string? reason = null, CancellationToken cancellation = default) =>
        SendAsync(instanceId, new ExecutionResumedEvent(-1, reason), "resume", status => status is Suspended, cancellation);

    public override async Task RewindInstanceAsync(string instanceId, string reason, CancellationToken cancellation = default)
    {
        await RequireAsync(instanceId, "rewind", status => status is Failed, cancellation);
        await TranslateAsync(service.RewindTaskOrchestrationAsync(instanceId, reason), cancellation);
    }

    public override Task<OrchestrationMetadata> WaitForInstanceStartAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        WaitAsync(instanceId, status => status != Pending, getInputsAndOutputs, cancellation);

    public override Task<OrchestrationMetadata> WaitForInstanceCompletionAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        WaitAsync(instanceId, status => !status.IsLive(), getInputsAndOutputs, cancellation);

    public override async Task<OrchestrationMetadata?> GetInstancesAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        await FindAsync(instanceId, cancellation) is { } state ? EngineModels.Metadata(state, getInputsAndOutputs) : null;

    public override AsyncPageable<OrchestrationMetadata> GetAllInstancesAsync(OrchestrationQuery? filter = null)
    {
        filter ??= new OrchestrationQuery();
        return Pageable.Create<OrchestrationMetadata>(async (token, sizeHint, cancellation) =>
        {
            var query = new EngineQuery
            {
                CreatedTimeFrom = filter.CreatedFrom?.UtcDateTime,
                CreatedTimeTo = filter.CreatedTo?.UtcDateTime,
                RuntimeStatus = filter.Statuses is { } statuses ? EngineModels.Statuses(statuses) : null,
                InstanceIdPrefix = filter.InstanceIdPrefix,
                PageSize = Math.Min(sizeHint ?? filter.PageSize, MaxPageSize),
                ContinuationToken = token ?? filter.ContinuationToken,
                FetchInputsAndOutputs = filter.FetchInputsAndOutputs,
            };
            var page = await TranslateAsync(service.GetOrchestrationWithQueryAsync(query, cancellation), cancellation);
            return new Page<OrchestrationMetadata>(
                [.. page.OrchestrationState.Select(state => EngineModels.Metadata(state, filter.FetchInputsAndOutputs))],
                page.ContinuationToken);
        });
    }

    public override async Task<PurgeResult> PurgeInstanceAsync(
        string instanceId, PurgeInstanceOptions? options = null, CancellationToken cancellation = default)
    {
        if (await FindAsync(instanceId, cancellation) is not { } state)
            return new PurgeResult(0);
        Ensure(state, "purge", status => !status.IsLive());
        if (JobId.Fault(instanceId) is null)
            await directory.RemoveTasksAsync(instanceId, cancellation);
        return new PurgeResult((await TranslateAsync(service.PurgeInstanceHistoryAsync(instanceId), cancellation)).InstancesDeleted);
    }

    /// <remarks>Only instances that have ended are purged, whatever the filter says.</remarks>
    public override async Task<PurgeResult> PurgeAllInstancesAsync(
        PurgeInstancesFilter filter, PurgeInstanceOptions? options = null, CancellationToken cancellation = default)
    {
        var purged = 0;
        var query = new OrchestrationQuery(filter.CreatedFrom, filter.CreatedTo, filter.Statuses, PageSize: MaxPageSize);
        await foreach (var instance in GetAllInstancesAsync(query).WithCancellation(cancellation))
        {
            if (instance.IsCompleted)
                purged += (await PurgeInstanceAsync(instance.InstanceId, options, cancellation)).PurgedInstanceCount;
        }

        return new PurgeResult(purged);
    }

    /// <summary>The history of an instance's newest execution; null if there is no such instance.</summary>
    public async Task<IReadOnlyList<HistoryEntry>?> GetHistoryAsync(string instanceId, CancellationToken cancellation) =>
        await FindAsync(instanceId, cancellation) is { OrchestrationInstance.ExecutionId: var execution }
            ? EngineModels.History(await TranslateAsync(service.GetOrchestrationHistoryAsync(instanceId, execution), cancellation))
            : null;

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static void Ensure(OrchestrationState state, string verb, Func<OrchestrationRuntimeStatus, bool> isAllowed)
    {
        if (EngineModels.Status(state.OrchestrationStatus) is var status && !isAllowed(status))
        {
            throw new InstanceStateException(
                $"Cannot {verb} the orchestration instance '{state.OrchestrationInstance.InstanceId}' because it is {status}.", status);
        }
    }

    private async Task<string> StartAsync(
        string? instanceId, ExecutionStartedEvent start, OrchestrationRuntimeStatus[] dedupe, CancellationToken cancellation)
    {
        var id = instanceId is { Length: > 0 } ? InstanceId.ValidForStart(instanceId) : Guid.NewGuid().ToString("N");
        start.OrchestrationInstance = new EngineInstance { InstanceId = id, ExecutionId = Guid.NewGuid().ToString("N") };
        var message = new TaskMessage { Event = start, OrchestrationInstance = start.OrchestrationInstance };
        await TranslateAsync(service.CreateTaskOrchestrationAsync(message, EngineModels.Statuses([.. s_live, .. dedupe])), cancellation);
        return id;
    }

    private async Task SendAsync(
        string instanceId, EngineEvent @event, string verb, Func<OrchestrationRuntimeStatus, bool> isAllowed,
        CancellationToken cancellation)
    {
        await RequireAsync(instanceId, verb, isAllowed, cancellation);
        var message = new TaskMessage { Event = @event, OrchestrationInstance = new EngineInstance { InstanceId = instanceId } };
        await TranslateAsync(service.SendTaskOrchestrationMessageAsync(message), cancellation);
    }

    private async Task<OrchestrationState> RequireAsync(
        string instanceId, string verb, Func<OrchestrationRuntimeStatus, bool> isAllowed, CancellationToken cancellation)
    {
        var state = await FindAsync(instanceId, cancellation) ?? throw new InstanceNotFoundException(instanceId);
        Ensure(state, verb, isAllowed);
        return state;
    }

    private Task<OrchestrationState?> FindAsync(string instanceId, CancellationToken cancellation) =>
        TranslateAsync<OrchestrationState?>(
            service.GetOrchestrationStateAsync(InstanceId.Valid(instanceId), executionId: null), cancellation);

    private async Task<OrchestrationMetadata> WaitAsync(
        string instanceId, Func<OrchestrationRuntimeStatus, bool> isReached, bool payloads, CancellationToken cancellation)
    {
        for (var pause = s_firstPause; ; pause = pause * 1.5 < s_maxPause ? pause * 1.5 : s_maxPause)
        {
            if (await GetInstancesAsync(instanceId, payloads, cancellation) is { } instance && isReached(instance.RuntimeStatus))
                return instance;
            await Task.Delay(pause, cancellation);
        }
    }
}
