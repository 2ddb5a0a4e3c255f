using System.Diagnostics;
using Pipeline.Embedded.Durable;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Decides when a member takes another task. While long tasks hold all its slots it takes one more, so that short ones still run. A member
/// with one slot never does.
/// </summary>
internal sealed class MemberSlots(TaskHubOptions options, TaskJournal journal, TimeSpan pollingInterval)
{
    private long _refusedAt;

    /// <summary>The slots for programs and again for peers, with a spare one for a job's first program and one for short tasks.</summary>
    public int MaxTasks => Slots == 1 ? 1 : (2 * Slots) + 2;

    private int Slots => options.MaxConcurrentActivities;

    /// <summary>Notes that this member has left a task to the others.</summary>
    public void NoteRefusal() => Volatile.Write(ref _refusedAt, Stopwatch.GetTimestamp());

    /// <summary>Waits until the member may take a task, or is stopping.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        await WaitForRoomAsync(cancellationToken);
        // The member that runs the orchestration polls as soon as it has queued a refused task again, and would receive it every time.
        if (Volatile.Read(ref _refusedAt) is not 0 and var at
            && (3 * pollingInterval) - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } rest)
            await Task.Delay(rest, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WaitForRoomAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var finished = journal.NextFinish;
            if (HasRoom())
                return;
            await finished.WaitAsync(pollingInterval, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Members that have a free slot poll first: the next task may be a peer of the last one.
    private bool HasRoom()
    {
        var running = journal.Running;
        var settled = TimeProvider.System.GetUtcNow() - (3 * pollingInterval);
        return running.Count < Slots || (Slots > 1 && running.All(task => task.StartedAt < settled && IsLong(task.Activity)));
    }

    private bool IsLong(string activity) => options.Classifier?.Classify(activity, null).Class is TaskClass.Peer or TaskClass.Program;
}
