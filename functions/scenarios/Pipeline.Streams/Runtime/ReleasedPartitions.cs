using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// A checkpoint does not record how its states were partitioned, and an earlier version's choice is derived from the query. Where that
/// goes wrong, a delete would reach another partition than the one with its row, so such a partition must not continue.
/// </summary>
internal static class ReleasedPartitions
{
    public const string Mismatch = "An earlier version partitioned its state in another way. Rewind the stream to 'earliest'.";

    /// <summary>Whether a restored partition holds states that its plan assigns to another one.</summary>
    public static bool HasMisplacedStates(PartitionSession session)
    {
        var stream = session.Stream;
        if (stream.Definition.StateLayout >= StateLayout.Release16 || stream.Query.Plan is not MaintainedPlan plan
            || session.Place.Stage != StreamStage.Shuffle || stream.Compiled.GathersEvents)
            return false;
        var target = ShuffleHash.Of(plan.State, stream.Query.Shuffle(stream.Spec.PartitionKey), stream.Definition.ShufflePartitions) ?? "0";
        return session.Task.HasStates($"{target} <> {SqlText.Number(session.Place.Partition)}");
    }
}
