using System.Globalization;

namespace Pipeline.Streams;

/// <summary>What a stream's result lacks of the events that it has read.</summary>
/// <param name="Alarms">One for each kind of event that needs an operator, with the command that repairs it.</param>
/// <param name="Correcting">How many late events the stream is about to correct by itself.</param>
internal sealed record Shortfall(IReadOnlyList<StreamAlarm> Alarms, long Correcting);

/// <summary>Finds the events that a stream's result lacks: the unreadable, the late and the lost.</summary>
internal sealed class MissingEvents(LateCorrections corrections, Quarantine quarantine)
{
    /// <param name="stream">The stream.</param>
    /// <param name="active">The same as it runs; null if it cannot.</param>
    /// <param name="states">The last commits of its partitions.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async Task<Shortfall> FindAsync(
        StreamDefinition stream, ActiveStream? active, Dictionary<StreamPlace, PartitionState> states, CancellationToken ct)
    {
        var alarms = new List<StreamAlarm>();
        var mayHaveLetters = stream.Generation > 1 || states.Values.Any(state => state.Counters.DeadLettered > 0);
        var plan = active?.Definition.Generation == stream.Generation ? await corrections.PlanAsync(active, states, ct) : null;
        if (plan?.Obstacle is not null) alarms.Add(OfLate(active!, plan.Late, plan.Obstacle));
        if (mayHaveLetters && (await quarantine.FilesAsync(stream.Name, ct)).FindAll(file => file.Unreadable > 0) is [_, ..] files)
            alarms.Add(OfUnreadable(stream, files, alsoLacksLateEvents: alarms.Count > 0));
        return new Shortfall(alarms, plan is { Obstacle: null } ? plan.Late.Count : 0);
    }

    private static StreamAlarm OfUnreadable(StreamDefinition stream, List<DeadLetterFile> files, bool alsoLacksLateEvents)
    {
        var (count, first) = (files.Sum(file => file.Unreadable), files.MinBy(file => file.Info.LastModified)!);
        var letters = $"pipeline stream dead-letters {stream.Name}";
        var again = Quarantine.CanResendTo(stream.Hubs) ? $"{letters} --resend" : $"pipeline stream rewind {stream.Name} --to earliest";
        var where = first.Partition is not { } partition || stream.Hubs.Any(ViewHub.Is) ? ""
            : $", from event {first.FirstSequence} of partition {partition} on";
        return new StreamAlarm(StreamAlarm.DeadLetters,
            $"{Counted(count, "event")} could not be read{where}: '{letters}' shows why. "
            + $"Correct the stream, and run '{again}'; or accept the loss with '{letters} --discard'"
            + $"{(alsoLacksLateEvents ? ", which also gives up the late events unless you repair those first" : "")}.",
            first.Info.LastModified);
    }

    private static StreamAlarm OfLate(ActiveStream stream, LateEvents late, CorrectionObstacle obstacle)
    {
        // The delay may have been raised since inherited events came.
        var (own, lateness) = (stream.Spec.Watermark.Delay, TimeSpan.FromSeconds(Math.Ceiling(late.MaxLateness / 1e6)));
        var delay = late.AreInherited && own >= lateness ? own : own + lateness;
        var recreate = stream.Compiled.View is { } view ? $"Run DROP MATERIALIZED VIEW {view}, and create it again"
            : "Apply its spec under another name, with a new table,";
        var repair = string.Format(CultureInfo.InvariantCulture, obstacle.Repair, stream.Name, recreate);
        return new StreamAlarm(StreamAlarm.LateEvents, string.Create(CultureInfo.InvariantCulture,
            $"The result lacks {Counted(late.Count, "late event")}, of {Micros.ToTime(late.Earliest):u} or later, "
            + $"because {obstacle.Reason}. "
            + $"{(delay > TimeSpan.Zero ? $"A watermark.delay of {Duration.Format(delay)} waits for such events. " : "")}{repair}"),
            late.FirstAt);
    }

    private static string Counted(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
