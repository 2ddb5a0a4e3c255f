using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>
/// The lanes of an array job that were refused a slot. They share one timer. Each time, one lane asks again, or twice as many as the last
/// time if none of those was refused.
/// </summary>
internal sealed class WaitingLanes(TaskOrchestrationContext context)
{
    private readonly Queue<TaskCompletionSource> _lanes = [];
    private Action? _cancelTimer;
    private int _batch;
    private int _handOvers;

    /// <summary>Since when no lane is known to have got a slot; null if none was refused since.</summary>
    public DateTime? Since { get; private set; }

    public int Count => _lanes.Count;

    /// <summary>Completes when the lane should ask again.</summary>
    public Task WaitAsync()
    {
        var turn = new TaskCompletionSource();
        _lanes.Enqueue(turn);
        _batch = 1;
        Since ??= context.CurrentUtcDateTime;
        if (_cancelTimer is null)
            _ = TickAsync();
        return turn.Task;
    }

    /// <summary>A lane has had a slot, so the job goes to the back of the queue.</summary>
    public void NoteServed() => Since = null;

    /// <summary>A lane has ended, and leaves its slot to the next.</summary>
    public void HandOver()
    {
        // A lane continues on this stack, and may end at once. The outermost call does the work, so that the calls do not nest.
        if (++_handOvers > 1)
            return;
        for (; _handOvers > 0; _handOvers--)
        {
            if (_lanes.TryDequeue(out var lane))
                lane.SetResult();
        }
    }

    /// <summary>Cancels the timer when all lanes have ended.</summary>
    public void Close() => _cancelTimer?.Invoke();

    private async Task TickAsync()
    {
        using var timer = new CancellationTokenSource();
        _cancelTimer = timer.Cancel;
        try
        {
            while (_lanes.Count > 0)
            {
                await context.CreateTimer(SlotClaim.PauseAfter((context.CurrentUtcDateTime - Since) ?? TimeSpan.Zero), timer.Token);
                if (_batch > 1)
                    NoteServed();
                var released = Math.Min(_batch, _lanes.Count);
                _batch = 2 * released;
                for (var i = 0; i < released; i++)
                    HandOver();
            }
        }
        finally
        {
            _cancelTimer = null;
        }
    }
}
