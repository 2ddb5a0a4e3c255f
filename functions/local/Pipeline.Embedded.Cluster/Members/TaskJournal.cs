using System.Collections.Concurrent;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>The tasks that this member runs, and those that it has finished but not yet reported.</summary>
internal sealed class TaskJournal(string member, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, MemberTask> _running = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<MemberTask> _finished = new();
    private TaskCompletionSource _nextFinish = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The running tasks, oldest first.</summary>
    public IReadOnlyList<MemberTask> Running => [.. _running.Values.OrderBy(task => task.StartedAt)];

    public bool IsIdle => _running.IsEmpty;

    /// <summary>Completes when the next task ends.</summary>
    public Task NextFinish => Volatile.Read(ref _nextFinish).Task;

    public void Start(string workItem, string? job, string activity, int number) =>
        _running[workItem] = new MemberTask(job, activity, number, member, MemberTaskStatus.Running, time.GetUtcNow());

    public void Finish(string workItem, MemberTaskStatus status)
    {
        if (_running.TryGetValue(workItem, out var task) && task.Job is not null)
            _finished.Enqueue(task with { Status = status, Milliseconds = (long)(time.GetUtcNow() - task.StartedAt).TotalMilliseconds });
        _running.TryRemove(workItem, out _);
        Interlocked.Exchange(ref _nextFinish, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>Removes and returns the finished tasks of jobs.</summary>
    public List<MemberTask> TakeFinished()
    {
        var tasks = new List<MemberTask>();
        while (_finished.TryDequeue(out var task))
            tasks.Add(task);
        return tasks;
    }
}
