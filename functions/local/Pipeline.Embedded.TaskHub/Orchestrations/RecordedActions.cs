using DurableTask.Core.Exceptions;

namespace Pipeline.Embedded.Durable;

/// <summary>
/// Expects what was recorded, as the official engine does: the same kinds of steps, of the same names, under the same numbers, and none
/// later than before. A step behind all that was recorded is simply new.
/// </summary>
/// <param name="recorded">What was recorded, in the order of history.</param>
/// <param name="isExact">Whether also the steps' inputs must be the same, and no step may be new.</param>
internal sealed class RecordedActions(IReadOnlyCollection<ScheduledAction> recorded, bool isExact = false) : IActionLog
{
    private readonly Dictionary<int, ScheduledAction> left = recorded.ToDictionary(action => action.TaskId);
    private readonly Queue<ScheduledAction> order = new(recorded);

    public bool Claim(ScheduledAction action, bool isReplaying)
    {
        if (!left.Remove(action.TaskId, out var earlier))
        {
            return !isReplaying || !isExact ? false : throw Mismatch(
                $"The current orchestration replay scheduled {Numbered(action)}, but no previous execution of this orchestration "
                + "scheduled anything with this sequence number.");
        }

        if (!earlier.Matches(action))
        {
            throw Mismatch(
                $"A previous execution of this orchestration scheduled {Numbered(earlier)}, but the current orchestration replay instead "
                + $"scheduled {action.Describe()} with this sequence number.");
        }

        if (isExact && HistoryCodec.Encode(earlier) != HistoryCodec.Encode(action))
        {
            throw Mismatch(
                $"A previous execution of this orchestration scheduled {Numbered(earlier)} with '{HistoryCodec.Encode(earlier).Data}', "
                + $"but the current orchestration replay passes '{HistoryCodec.Encode(action).Data}'.");
        }

        return true;
    }

    public void Expect(long sequence)
    {
        // What is not written yet has no place in history; it is the last.
        while (order.TryPeek(out var next) && (next.Sequence == 0 ? long.MaxValue : next.Sequence) <= sequence)
        {
            order.Dequeue();
            if (!left.ContainsKey(next.TaskId))
                continue;
            left.Clear();
            order.Clear();
            throw Mismatch(
                $"A previous execution of this orchestration scheduled {Numbered(next)}, but the current orchestration replay did not "
                + "schedule it, or not yet at this point.");
        }
    }

    private static NonDeterministicOrchestrationException Mismatch(string what) => EngineFailures.NonDeterministic(
        $"Non-Deterministic workflow detected: {what} Either the orchestrator was changed while this instance was running, or it "
        + "depends on something that differs between replays (the clock, a random number, an environment variable, I/O).");

    private static string Numbered(ScheduledAction action) =>
        $"{action.Kind} with sequence number {action.TaskId}" + (action.Target is null ? string.Empty : $" named '{action.Target}'");
}
