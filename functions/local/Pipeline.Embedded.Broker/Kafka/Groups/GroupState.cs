namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>Where a group is between two distributions of its partitions.</summary>
internal enum GroupState
{
    /// <summary>Its members have their partitions.</summary>
    Stable,

    /// <summary>Somebody has come or gone, and every member must join anew.</summary>
    PreparingRebalance,

    /// <summary>All have joined; the leader shares out the partitions.</summary>
    CompletingRebalance,
}
