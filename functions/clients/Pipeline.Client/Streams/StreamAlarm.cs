namespace Pipeline.Streams;

/// <summary>A problem with a stream that needs attention.</summary>
/// <param name="Kind">A machine-readable identifier of the kind of alarm.</param>
/// <param name="Message">What happened and what to do.</param>
/// <param name="Since">When the alarm was first raised.</param>
public sealed record StreamAlarm(string Kind, string Message, DateTimeOffset Since)
{
    /// <summary>A partition has exceeded its key limit.</summary>
    public const string StateFull = "state-full";

    /// <summary>A sink is not accepting output, which remains pending.</summary>
    public const string SinkFailing = "sink-failing";

    /// <summary>A partition cannot make progress for another reason.</summary>
    public const string Failing = "failing";

    /// <summary>A partition has run out of memory.</summary>
    public const string OutOfMemory = "out-of-memory";

    /// <summary>The hub deleted events before they were read.</summary>
    public const string EventsLost = "events-lost";

    /// <summary>The hub is not the one that was read before.</summary>
    public const string OtherHub = "other-hub";

    /// <summary>A reference table cannot be refreshed.</summary>
    public const string ReferenceStale = "reference-stale";

    /// <summary>Events are late because other events have timestamps in the future.</summary>
    public const string TimeAhead = "time-ahead";

    /// <summary>Events with the same partition key have arrived in different partitions, so their results are split.</summary>
    public const string KeySplit = "key-split";

    /// <summary>Several rows of the result have the same key in a sink, which holds only one of them.</summary>
    public const string DuplicateKey = "duplicate-key";

    /// <summary>A sink has rejected rows that it can never take, and they are dead letters.</summary>
    public const string RowsRejected = "rows-rejected";

    /// <summary>The stream has a plan of an earlier version that can give wrong results.</summary>
    public const string OutdatedPlan = "outdated-plan";

    /// <summary>The stream's inputs are at different positions of their sources, because a view is paused, failing or behind.</summary>
    public const string WaitingForView = "waiting-for-view";

    /// <summary>Updates have left out large values of rows that were not stored, so these values are null.</summary>
    public const string ValuesMissing = "values-missing";

    /// <summary>The stream cannot be started.</summary>
    public const string CannotRun = "cannot-run";

    /// <summary>The result lacks events that could not be read.</summary>
    internal const string DeadLetters = "dead-letters";

    /// <summary>The result lacks late events, and the stream does not correct it by itself.</summary>
    internal const string LateEvents = "late-events";

    /// <summary>The scored rows differ from the model's training rows.</summary>
    internal const string Drift = "drift";
}
