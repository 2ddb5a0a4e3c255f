namespace Pipeline.Streams;

/// <summary>How windows lie in time.</summary>
public enum StreamWindowKind
{
    /// <summary>One after the other: <c>tumble(t, size)</c>.</summary>
    Tumbling,

    /// <summary>A window of a size begins at every step: <c>hop(t, slide, size)</c>.</summary>
    Hopping,

    /// <summary>Windows that start together, each longer than the one before: <c>cumulate(t, step, size)</c>.</summary>
    Cumulating,

    /// <summary>A window ends wherever the events of the last <c>size</c> change: <c>sliding(t, size)</c>.</summary>
    Sliding,

    /// <summary>A window a burst of events of one key: <c>session(t, gap)</c>.</summary>
    Session,

    /// <summary>One window without an end, which is given out again while it changes: totals over all events.</summary>
    Always,

    /// <summary>Tumbling, hopping and cumulating windows beside each other: <c>GROUPING SETS (tumble(t, size), tumble(t, size))</c>.</summary>
    Several,
}
