using Microsoft.DurableTask;

namespace Pipeline.Batch;

/// <summary>
/// Starts tasks of a stage a second time that take far longer than their peers, as one on a slow or lost machine does. The first attempt to finish
/// counts; the other sees its output, and ends.
/// </summary>
/// <remarks>
/// Tasks may wait long until there is a machine for them. So what counts is not how long a task takes, but how long none has ended while few are left.
/// </remarks>
/// <param name="context">The orchestration's.</param>
/// <param name="tasks">How many tasks the stage has.</param>
/// <param name="overtaken">Takes the attempts that others were faster than. They may write as long as they run.</param>
internal sealed class PeerProgress(TaskOrchestrationContext context, int tasks, List<Task> overtaken) : IDisposable
{
    // Of fewer, none can be told to be slow.
    private const int FewestTasks = 4;

    // As many have ended by then of each four.
    private const int MostOfFour = 3;

    private const int TimesTheUsual = 3;

    /// <summary>The shortest time after which a task is started a second time.</summary>
    public static readonly TimeSpan Shortest = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _isSlow = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly List<long> _times = [];
    private int _started;
    private DateTime _lastEnd;
    private Task? _watch;

    /// <summary>Runs a task, twice if need be.</summary>
    /// <param name="start">Starts an attempt; its report holds the error, if there is one.</param>
    public async Task<TaskReport> RunAsync(Func<Task<TaskReport>> start)
    {
        var first = start();
        _started++;
        Begin();
        await Task.WhenAny(first, _isSlow.Task);
        var report = first.IsCompleted ? await first : await RaceAsync(first, start());
        _times.Add(report.Milliseconds);
        _lastEnd = context.CurrentUtcDateTime;
        Begin();
        return report;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_watch is { IsCompleted: false })
            _ended.Cancel();
        _ended.Dispose();
    }

    private void Begin()
    {
        if (tasks >= FewestTasks && _started == tasks && _times.Count >= tasks * MostOfFour / 4)
            _watch ??= WatchAsync();
    }

    private async Task<TaskReport> RaceAsync(Task<TaskReport> first, Task<TaskReport> second)
    {
        var winner = await Task.WhenAny(first, second);
        var other = winner == first ? second : first;
        // The other attempt may still succeed.
        if ((await winner).Error is not null)
            return await other;
        overtaken.Add(other);
        return await winner;
    }

    private async Task WatchAsync()
    {
        for (var due = _lastEnd + Patience(); due > context.CurrentUtcDateTime; due = _lastEnd + Patience())
        {
            var timer = context.CreateTimer(due, _ended.Token);
            await Task.WhenAny(timer);
            if (timer.IsCanceled)
                return;
        }

        _isSlow.SetResult();
    }

    private TimeSpan Patience()
    {
        var usual = TimeSpan.FromMilliseconds(_times.Order().ElementAt(_times.Count / 2));
        return usual * TimesTheUsual > Shortest ? usual * TimesTheUsual : Shortest;
    }
}
