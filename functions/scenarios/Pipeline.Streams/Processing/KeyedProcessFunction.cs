namespace Pipeline.Streams;

/// <summary>
/// Processes the events of each key in the order of their event time, with state and timers. State, timers and output rows commit with the
/// stream's checkpoint. One instance serves all keys from several threads, and a call may be repeated after a crash, so keep everything
/// in <see cref="ProcessContext{TState, TRow}.State"/>.
/// </summary>
/// <typeparam name="TEvent">A record whose properties are columns of the query, in snake case.</typeparam>
/// <typeparam name="TState">What is kept of a key. It is stored as JSON, so a new property has its default in earlier states.</typeparam>
/// <typeparam name="TRow">A record whose properties become the columns of the output, in snake case.</typeparam>
public abstract class KeyedProcessFunction<TEvent, TState, TRow>
    where TState : class
{
    /// <summary>Takes the next event of a key.</summary>
    public abstract void OnEvent(TEvent value, ProcessContext<TState, TRow> context);

    /// <summary>Runs when the watermark has passed a timer of a key, after the key's events up to that time.</summary>
    public virtual void OnTimer(ProcessContext<TState, TRow> context)
    {
    }
}
