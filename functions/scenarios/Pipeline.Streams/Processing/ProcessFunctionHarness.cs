namespace Pipeline.Streams;

/// <summary>Drives a process function for one key in a unit test. Between calls, its state is stored and restored as in a stream.</summary>
public sealed class ProcessFunctionHarness<TEvent, TState, TRow>
    where TState : class
{
    private readonly KeyedProcessFunction<TEvent, TState, TRow> _function;
    private readonly List<TRow> _rows = [];
    private KeyRun<TEvent, TState, TRow> _run;
    private DateTime _watermark;

    /// <summary>Begins without state.</summary>
    public ProcessFunctionHarness(KeyedProcessFunction<TEvent, TState, TRow> function)
    {
        StateTypes.EnsureRestorable(typeof(TState));
        (_function, _run) = (function, new(function, null, _rows.Add));
    }

    /// <summary>All rows that were emitted.</summary>
    public IReadOnlyList<TRow> Rows => _rows;

    /// <summary>The key's state.</summary>
    public TState? State => _run.Context.State;

    /// <summary>Fires the timers before an event's time, and then processes the event.</summary>
    public void Process(TEvent value, DateTime time)
    {
        AdvanceTo(time);
        _run.Process(value, time);
        Checkpoint();
    }

    /// <summary>Moves the watermark forward, and fires the timers that it passes.</summary>
    public void AdvanceTo(DateTime watermark)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(watermark, _watermark);
        _run.FireTimersBefore(_watermark = watermark);
        Checkpoint();
    }

    private void Checkpoint() => _run = new(_function, _run.Save(), _rows.Add);
}
