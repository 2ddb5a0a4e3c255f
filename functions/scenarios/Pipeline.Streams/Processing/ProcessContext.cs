namespace Pipeline.Streams;

/// <summary>The state, the timers and the output of the key that is being processed.</summary>
public sealed class ProcessContext<TState, TRow>
    where TState : class
{
    private readonly Action<TRow> _emit;

    internal ProcessContext(Action<TRow> emit) => _emit = emit;

    /// <summary>The key's state; null at first. A key without state and timers takes no memory.</summary>
    public TState? State { get; set; }

    /// <summary>The time of the event or the timer, in UTC.</summary>
    public DateTime Time { get; internal set; }

    internal SortedSet<DateTime> Timers { get; init; } = [];

    /// <summary>Adds a row to the output.</summary>
    public void Emit(TRow row) => _emit(row ?? throw new ArgumentNullException(nameof(row)));

    /// <summary>Sets a timer for a later event time. A key has at most one timer for each time.</summary>
    public void SetTimer(DateTime time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(time, Time);
        Timers.Add(DateTime.SpecifyKind(time, DateTimeKind.Utc));
    }

    /// <summary>Removes the timer for a time, if there is one.</summary>
    public void DeleteTimer(DateTime time) => Timers.Remove(time);
}
