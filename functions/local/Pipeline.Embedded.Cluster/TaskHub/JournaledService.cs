using DurableTask.Core;
using DurableTask.Core.History;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// The engine's storage provider, with each activity in the journal from when its message is received until its result is sent.
/// </summary>
internal sealed class JournaledService(
    IOrchestrationService inner, TaskJournal journal, MemberSlots slots, DequeueCounts counts, TaskCrashes crashes, MemberSignals signals,
    ILogger logger) : IOrchestrationService
{
    private static readonly TimeSpan s_recordTimeout = TimeSpan.FromSeconds(2);

    public int TaskOrchestrationDispatcherCount => inner.TaskOrchestrationDispatcherCount;

    public int MaxConcurrentTaskOrchestrationWorkItems => inner.MaxConcurrentTaskOrchestrationWorkItems;

    public BehaviorOnContinueAsNew EventBehaviourForContinueAsNew => inner.EventBehaviourForContinueAsNew;

    public int TaskActivityDispatcherCount => inner.TaskActivityDispatcherCount;

    public int MaxConcurrentTaskActivityWorkItems => slots.MaxTasks;

    public async Task<TaskActivityWorkItem?> LockNextTaskActivityWorkItem(TimeSpan receiveTimeout, CancellationToken cancellationToken)
    {
        await slots.WaitAsync(cancellationToken);
        var item = await inner.LockNextTaskActivityWorkItem(receiveTimeout, cancellationToken);
        if (item?.TaskMessage is not { Event: TaskScheduledEvent task } message)
            return item;
        try
        {
            return await AdmitAsync(item, message, task, cancellationToken) ? item : null;
        }
        catch
        {
            // The dispatcher has not seen the work item, and the engine would keep it locked.
            await inner.AbandonTaskActivityWorkItemAsync(item);
            throw;
        }
    }

    public async Task CompleteTaskActivityWorkItemAsync(TaskActivityWorkItem workItem, TaskMessage responseMessage)
    {
        // If this fails, the dispatcher abandons the work item.
        await inner.CompleteTaskActivityWorkItemAsync(workItem, responseMessage);
        journal.Finish(workItem.Id, responseMessage.Event is TaskCompletedEvent ? MemberTaskStatus.Completed : MemberTaskStatus.Failed);
        await BestEffortAsync(crashes.CompleteAsync(workItem.Id));
    }

    public async Task AbandonTaskActivityWorkItemAsync(TaskActivityWorkItem workItem)
    {
        try
        {
            await BestEffortAsync(crashes.ReturnAsync(workItem.Id, CancellationToken.None));
            await inner.AbandonTaskActivityWorkItemAsync(workItem);
        }
        finally
        {
            journal.Finish(workItem.Id, MemberTaskStatus.Interrupted);
        }
    }

    public Task<TaskActivityWorkItem> RenewTaskActivityWorkItemLockAsync(TaskActivityWorkItem workItem) =>
        inner.RenewTaskActivityWorkItemLockAsync(workItem);

    public Task<TaskOrchestrationWorkItem> LockNextTaskOrchestrationWorkItemAsync(
        TimeSpan receiveTimeout, CancellationToken cancellationToken) =>
        inner.LockNextTaskOrchestrationWorkItemAsync(receiveTimeout, cancellationToken);

    public Task RenewTaskOrchestrationWorkItemLockAsync(TaskOrchestrationWorkItem workItem) =>
        inner.RenewTaskOrchestrationWorkItemLockAsync(workItem);

    public async Task CompleteTaskOrchestrationWorkItemAsync(
        TaskOrchestrationWorkItem workItem,
        OrchestrationRuntimeState newOrchestrationRuntimeState,
        IList<TaskMessage> outboundMessages,
        IList<TaskMessage> orchestratorMessages,
        IList<TaskMessage> timerMessages,
        TaskMessage continuedAsNewMessage,
        OrchestrationState orchestrationState)
    {
        await inner.CompleteTaskOrchestrationWorkItemAsync(
            workItem, newOrchestrationRuntimeState, outboundMessages, orchestratorMessages, timerMessages, continuedAsNewMessage,
            orchestrationState);
        if (newOrchestrationRuntimeState.ExecutionCompletedEvent is not null) signals.Publish(workItem.InstanceId);
    }

    public Task AbandonTaskOrchestrationWorkItemAsync(TaskOrchestrationWorkItem workItem) =>
        inner.AbandonTaskOrchestrationWorkItemAsync(workItem);

    public Task ReleaseTaskOrchestrationWorkItemAsync(TaskOrchestrationWorkItem workItem) =>
        inner.ReleaseTaskOrchestrationWorkItemAsync(workItem);

    public bool IsMaxMessageCountExceeded(int currentMessageCount, OrchestrationRuntimeState runtimeState) =>
        inner.IsMaxMessageCountExceeded(currentMessageCount, runtimeState);

    /// <remarks>
    /// The engine would wait 10 s between work items until five have succeeded. Messages then time out in memory and are received again,
    /// which makes more of them fail, so a member might never recover. The failed message is delayed anyway.
    /// </remarks>
    public int GetDelayInSecondsAfterOnProcessException(Exception exception)
    {
        logger.LogWarning("A work item failed, and will be delivered again: {Error}", exception.Message.Split('\n')[0]);
        return 0;
    }

    public int GetDelayInSecondsAfterOnFetchException(Exception exception) => 1;

    public Task StartAsync() => inner.StartAsync();

    public Task StopAsync() => inner.StopAsync();

    public Task StopAsync(bool isForced) => inner.StopAsync(isForced);

    public Task CreateAsync() => inner.CreateAsync();

    public Task CreateAsync(bool recreateInstanceStore) => inner.CreateAsync(recreateInstanceStore);

    public Task CreateIfNotExistsAsync() => inner.CreateIfNotExistsAsync();

    public Task DeleteAsync() => inner.DeleteAsync();

    public Task DeleteAsync(bool deleteInstanceStore) => inner.DeleteAsync(deleteInstanceStore);

    private async Task<bool> AdmitAsync(
        TaskActivityWorkItem item, TaskMessage message, TaskScheduledEvent task, CancellationToken cancellationToken)
    {
        var verdict = await crashes.AdmitAsync(item.Id, counts.Take(item.Id), CancellationToken.None);
        if (verdict.Error is { } error)
        {
            logger.LogError(
                "Activity '{Name}' of '{Id}' is not run again. {Error}", task.Name, message.OrchestrationInstance.InstanceId, error);
            var failure = new FailureDetails(JobOrchestration.CrashError, error, null, null, isNonRetriable: true);
            await CompleteTaskActivityWorkItemAsync(item, new TaskMessage
            {
                Event = new TaskFailedEvent(-1, task.EventId, error, null, failure),
                OrchestrationInstance = message.OrchestrationInstance,
            });
            return false;
        }

        if (!verdict.MayRun || cancellationToken.IsCancellationRequested)
        {
            // The dispatcher would drop it, and it would stay hidden until its visibility timeout.
            await (verdict.MayRun ? AbandonTaskActivityWorkItemAsync(item) : inner.AbandonTaskActivityWorkItemAsync(item));
            return false;
        }

        string? job = null;
        message.OrchestrationExecutionContext?.OrchestrationTags?.TryGetValue(ClusterClient.JobTag, out job);
        journal.Start(item.Id, job, task.Name ?? "", task.EventId);
        logger.LogTrace(
            "Activity '{Name}' of '{Id}' started (task {TaskId}).", task.Name, message.OrchestrationInstance.InstanceId, task.EventId);
        return true;
    }

    private static async Task BestEffortAsync(Task record) =>
        await record.WaitAsync(s_recordTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
