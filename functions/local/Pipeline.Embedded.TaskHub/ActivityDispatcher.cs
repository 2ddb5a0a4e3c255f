using Microsoft.DurableTask;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.Durable;

/// <summary>Runs activities, in the order that a <see cref="FairQueue{T}"/> decides.</summary>
internal sealed class ActivityDispatcher(TaskHubServices hub) : IDisposable
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private readonly FairQueue<Work> queue = new(hub.Options.MaxConcurrentActivities, Resources.OfMachine, hub.Options.StartsPrograms);
    private readonly CancellationTokenSource cancellation = new();
    private readonly TaskCompletionSource idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool stopping;

    /// <summary>How many are running, or about to.</summary>
    public int Running
    {
        get
        {
            lock (gate)
                return queue.Running;
        }
    }

    public void Enqueue(OrchestrationInstance instance, ActivityScheduled activity)
    {
        var (taskClass, needs) = hub.Options.Classifier?.Classify(activity.Name, activity.Input) ?? default;
        var work = new Work(instance, activity, ShareOf(instance), taskClass, needs);
        lock (gate)
        {
            queue.Add(work);
            Dispatch();
        }
    }

    /// <inheritdoc cref="FairQueue{T}.DropPrograms"/>
    public void DropPrograms(string job)
    {
        lock (gate)
        {
            queue.DropPrograms(job);
            Dispatch();
        }
    }

    /// <inheritdoc cref="FairQueue{T}.WaitOf"/>
    public string? WaitOf(string job)
    {
        lock (gate)
            return queue.WaitOf(job);
    }

    /// <summary>Begins no more activities, and waits for those that run.</summary>
    /// <param name="cancellationToken">
    /// Then they are cancelled, and will run again after the next start; those that do not heed it for five seconds are left behind.
    /// </param>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        stopping = true;
        if (Running == 0)
            return;
        try
        {
            await idle.Task.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            await cancellation.CancelAsync();
            await idle.Task.WaitAsync(Grace, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Cancels what runs; its outcome is of no interest any more.</summary>
    public void Abandon()
    {
        stopping = true;
        cancellation.Cancel();
    }

    public void Dispose()
    {
        // Only when nobody can look at the token any more.
        if (Running == 0)
            cancellation.Dispose();
    }

    private JobShare ShareOf(OrchestrationInstance instance)
    {
        // A parent's id may have been taken by another instance since.
        while (instance is { Share: null, Info.Parent: { } link } && hub.Instances.Find(link.InstanceId) is { } parent
            && parent.Info.Key == link.Key)
            instance = parent;
        return instance.Share ?? JobShare.None;
    }

    // Under the lock.
    private void Dispatch()
    {
        while (!stopping && queue.TryStart(out var work))
            ThreadPool.UnsafeQueueUserWorkItem(new Worker(this, work), preferLocal: false);
        if (stopping && queue.Running == 0)
            idle.TrySetResult();
    }

    private async Task WorkAsync(Work work)
    {
        try
        {
            // While nothing can be written, nothing is begun whose outcome would be lost with the process.
            await hub.Writer.Writable;
            if (!stopping && work.Instance.WantsActivities)
                await RunAsync(work.Instance, work.Activity);
        }
        finally
        {
            lock (gate)
            {
                queue.Finish(work);
                Dispatch();
            }
        }
    }

    private async Task RunAsync(OrchestrationInstance instance, ActivityScheduled activity)
    {
        if (hub.Logger.IsEnabled(LogLevel.Trace))
            hub.Logger.LogTrace("Activity '{Name}' of '{Id}' started (task {TaskId}).", activity.Name, instance.Info.Id, activity.TaskId);
        HistoryEvent outcome;
        try
        {
            if (!hub.Functions.HasActivity(activity.Name))
                outcome = new TaskFailed(hub.Now, activity.TaskId, Unknown(activity.Name));
            else
            {
                var result = await hub.Functions.RunActivityAsync(activity.Name, instance.Info.Id, activity.Input, cancellation.Token);
                outcome = new TaskCompleted(
                    hub.Now, activity.TaskId, hub.Payloads.Checked(result, $"output of activity '{activity.Name}'"));
            }
        }
        catch (Exception e) when (cancellation.IsCancellationRequested)
        {
            // Whatever it makes of being cut short is no outcome: it runs again after the next start.
            hub.Logger.LogDebug(e, "Activity '{Name}' of '{Id}' was interrupted.", activity.Name, instance.Info.Id);
            return;
        }
        catch (Exception e)
        {
            hub.Logger.LogDebug(e, "Activity '{Name}' of '{Id}' failed.", activity.Name, instance.Info.Id);
            outcome = new TaskFailed(hub.Now, activity.TaskId, (e as RemoteTaskException)?.Details ?? TaskFailureDetails.FromException(e));
        }

        hub.Writer.Enqueue(new Arrival(hub, instance.Info, outcome));
    }

    private static TaskFailureDetails Unknown(string name) => new(
        "ActivityTaskNotFound", $"The function '{name}' doesn't exist, is disabled, or is not an activity function.", null, null, null);

    private sealed record Work(OrchestrationInstance Instance, ActivityScheduled Activity, JobShare Share, TaskClass Class, Resources Needs)
        : QueuedTask(Share, Class, Needs);

    private sealed class Worker(ActivityDispatcher dispatcher, Work work) : IThreadPoolWorkItem
    {
        public void Execute() => _ = dispatcher.WorkAsync(work);
    }
}
