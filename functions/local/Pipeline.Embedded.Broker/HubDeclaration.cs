using System.Text.RegularExpressions;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs;

/// <summary>An event hub that the endpoint serves.</summary>
/// <param name="Name">Its name: up to 50 letters, digits, '.', '-' and '_'. Without regard to case.</param>
/// <param name="PartitionCount">Its partitions, 1 to 256. Keys are spread over them, so it stays what it was at the first start.</param>
internal sealed partial record HubDeclaration(string Name, int PartitionCount = 4)
{
    /// <summary>The consumer group that every hub has.</summary>
    public const string DefaultConsumerGroup = "$Default";

    /// <summary>Whether a hub that is there already keeps its number of partitions, whatever it is. Default false: it must be the declared one.</summary>
    public bool KeepsPartitions { get; init; }

    /// <summary>The consumer groups besides <see cref="DefaultConsumerGroup"/>.</summary>
    public IReadOnlyList<string> ConsumerGroups { get; init; } = [];

    /// <summary>How long and how much each partition keeps.</summary>
    public LogOptions Log { get; init; } = new();

    /// <summary>Refuses what cannot be served.</summary>
    /// <exception cref="BrokerException">A name or a number is out of bounds.</exception>
    public void Validate()
    {
        if (!ValidName().IsMatch(Name))
            throw new BrokerException($"'{Name}' is not a valid event hub name: use up to 50 letters, digits, '.', '-' and '_', starting and ending with a letter or digit.");
        if (PartitionCount is < 1 or > 256)
            throw new BrokerException($"The event hub '{Name}' cannot have {PartitionCount} partitions: use between 1 and 256.");
        if (ConsumerGroups.FirstOrDefault(group => !ValidName().IsMatch(group)) is { } wrong)
            throw new BrokerException($"'{wrong}' is not a valid consumer group name for event hub '{Name}': use up to 50 letters, digits, '.', '-' and '_'.");
        if (Log.RetentionTime <= TimeSpan.Zero || Log.RetentionBytes <= 0 || Log.SegmentBytes <= 0 || Log.CommitBytes <= 0 || Log.ReadBytes < GroupHeader.Size)
            throw new BrokerException(
                $"The event hub '{Name}' would store nothing: retention, segment, commit and read sizes must be positive.");
    }

    [GeneratedRegex("^[A-Za-z0-9]([A-Za-z0-9._-]{0,48}[A-Za-z0-9])?\\z")]
    private static partial Regex ValidName();
}
