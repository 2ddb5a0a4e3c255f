using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// How a stream's plan and sinks let late events correct its result: in its state, where that still holds their windows, and otherwise by
/// a replay.
/// </summary>
internal static class LatePolicy
{
    // So the state is at most this many times that of the open windows, and one more.
    private const int MaxHeldWindows = 10;

    // A correction reads the others from the hub, so storing them all would only slow down a file that is out of order.
    private const int MaxLettersOfCorrection = 1_000;

    // The first events of a shorter window are still in the hub, and are quickly read again.
    private static readonly long s_longWindow = Micros.Of(TimeSpan.FromHours(1));

    /// <summary>
    /// How long the state holds a closed window, in microseconds. It follows the lateness that corrections have met, so a stream whose
    /// events are in order holds next to nothing.
    /// </summary>
    public static long HoldOf(ActiveStream stream)
    {
        if (stream.Query is not { IsTotal: false, HasHistory: false, Window: { } window } || !TakesCorrections(stream.Compiled)
            || !stream.Compiled.Sinks.All(sink => sink.Key is null || WindowRetractions.AreFor(sink, stream.Query)))
            return 0;
        var least = window.Kind == StreamWindowKind.Session ? window.Size : window.Size >= s_longWindow ? window.Size / MaxHeldWindows : 0;
        return Math.Clamp(2 * stream.Definition.Lateness, least, MaxHeldWindows * window.Size);
    }

    /// <summary>How many late events of a commit are stored as dead letters.</summary>
    public static int MaxLettersOf(CompiledStream stream) => FindObstacle(stream) is null ? MaxLettersOfCorrection : int.MaxValue;

    /// <summary>Why the stream never replays by itself; null if it may.</summary>
    public static CorrectionObstacle? FindObstacle(CompiledStream stream) => stream switch
    {
        { AppendOnlySinks.Count: > 0 } => CorrectionObstacle.SinkAppends,
        { Spec.State.WhenFull: not FullStatePolicy.Pause } => CorrectionObstacle.StateIsBounded,
        _ when MayLeaveStaleRows(stream) => CorrectionObstacle.SinkKeepsRows,
        _ => null,
    };

    /// <summary>Whether a late event may change results of any earlier time, so that a replay begins with the first event.</summary>
    public static bool ReplaysAll(CompiledStream stream) =>
        stream.Query is { HasHistory: true } or { Window.Kind: StreamWindowKind.Session } || stream.Spec.Deduplicate is not null;

    /// <summary>Whether a correction does not wait for FLUSH. Joins and OVER hold nothing, so each late event would replay them.</summary>
    public static bool CorrectsInBackground(CompiledStream stream) => !stream.Query.HasHistory && FindObstacle(stream) is null;

    private static bool TakesCorrections(CompiledStream stream) =>
        stream is { Spec: { Late.Corrects: true, State.WhenFull: FullStatePolicy.Pause }, AppendOnlySinks.Count: 0 };

    // A replay only upserts, so a row that a late event removes would stay.
    private static bool MayLeaveStaleRows(CompiledStream stream) => !stream.Query.IsTotal && !stream.Spec.Rules.KeepsStaleRows
        && stream.Sinks.Any(sink => sink.Key is { } key
            && (stream.Query is { Plan: ProcessPlan } or { Window.Kind: StreamWindowKind.Session }
                    or { HasWaitingRows: true, Sources.Count: > 1 }
                || stream.Query.Plan.Lineage.OriginOf(key).CountsRows));
}
