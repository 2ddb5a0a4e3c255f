namespace Pipeline.Streams;

/// <summary>Why a stream does not correct its result by itself, and what its operator can do.</summary>
/// <param name="Reason">The reason, as a clause.</param>
/// <param name="Repair">A sentence, in which {0} is the stream, and {1} says how to create it again.</param>
internal sealed record CorrectionObstacle(string Reason, string Repair)
{
    private const string Rewind = "'pipeline stream rewind {0} --to earliest'";
    private const string Discard = "'pipeline stream dead-letters {0} --discard'";

    public static CorrectionObstacle SinkAppends { get; } =
        new("a sink cannot take rows back", $"Run {Rewind}, which sends all results again; or accept the loss with {Discard}.");

    public static CorrectionObstacle SinkKeepsRows { get; } = new("a sink with a key would keep the rows that they remove",
        $"{{1}} with that delay; or accept the loss with {Discard}.");

    public static CorrectionObstacle StateIsBounded { get; } = new("the state may not hold all that a correction needs",
        $"Raise state.maxKeys, and run {Rewind}; or accept the loss with {Discard}.");

    public static CorrectionObstacle EventsExpired { get; } =
        new("the hub no longer has the other events of those results", $"Accept the loss with {Discard}.");

    public static CorrectionObstacle QueryChanged { get; } =
        new("those results are from before its last change or rewind", $"Run {Rewind}; or accept the loss with {Discard}.");

    public static CorrectionObstacle ReferenceChanged { get; } = new("a sink with a key has rows from an earlier version of a table",
        $"{{1}} with that delay; or accept the loss with {Discard}.");

    public static CorrectionObstacle SubjectErased { get; } = new("a correction would read events from before an erasure",
        $"Run {Rewind}, and erase again; or accept the loss with {Discard}.");

    /// <summary>Nothing but its cost.</summary>
    public static CorrectionObstacle WaitsForFlush { get; } =
        new("a correction reads many events again", $"Run FLUSH, or {Rewind}.");
}
