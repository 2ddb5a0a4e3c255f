using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Embedded.Cluster;

/// <summary>The settings below <c>Pipeline:Cluster</c>. They replace host.json's intervals, which suit Azure.</summary>
/// <param name="PollingInterval">The longest pause between two polls of an empty queue.</param>
/// <param name="FailoverTimeout">How long a silent member keeps its messages and leases.</param>
/// <param name="Partitions">The number of control queues, from host.json; all members must agree on it.</param>
internal sealed record ClusterSettings(TimeSpan PollingInterval, TimeSpan FailoverTimeout, int Partitions)
{
    /// <summary>How many members may die while they run a task before it fails.</summary>
    public int MaxTaskCrashes { get; init; }

    /// <summary>Whether members exchange <see cref="MemberSignals"/>.</summary>
    public bool Signals { get; init; }

    /// <summary>How often leases are renewed, and free ones acquired. The engine renews messages at this fixed interval.</summary>
    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(5);

    private const string Section = "Pipeline:Cluster";
    private const string PartitionsKey = "AzureFunctionsJobHost:extensions:durableTask:storageProvider:partitionCount";

    /// <exception cref="ClusterException">A setting is unknown or out of range.</exception>
    public static ClusterSettings Read(IConfiguration configuration)
    {
        string[] known = [nameof(PollingInterval), nameof(FailoverTimeout), nameof(MaxTaskCrashes), nameof(Signals)];
        var section = configuration.GetSection(Section);
        if (section.GetChildren().FirstOrDefault(child => !known.Contains(child.Key, StringComparer.OrdinalIgnoreCase)) is { } unknown)
            throw new ClusterException($"There is no setting {unknown.Path}.{NearestName.Hint(unknown.Key, known)}");

        var partitions = configuration[PartitionsKey] ?? "4";
        if (!int.TryParse(partitions, NumberStyles.None, CultureInfo.InvariantCulture, out var count) || count is < 1 or > 16)
            throw new ClusterException($"host.json: partitionCount is '{partitions}'; it must be an integer between 1 and 16.");

        var crashes = section.GetSection(nameof(MaxTaskCrashes));
        if (!int.TryParse(crashes.Value ?? "2", NumberStyles.None, CultureInfo.InvariantCulture, out var maxCrashes) || maxCrashes < 2)
            throw new ClusterException($"The setting {crashes.Path} is '{crashes.Value}'; it must be an integer of at least 2.");

        var signals = section.GetSection(nameof(Signals));
        if (!bool.TryParse(signals.Value ?? "true", out var sendsSignals))
            throw new ClusterException($"The setting {signals.Path} is '{signals.Value}'; it must be true or false.");

        // A blob lease lasts 15 to 60 seconds.
        return new ClusterSettings(
            ReadDuration(section.GetSection(nameof(PollingInterval)), "400ms", TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(30)),
            ReadDuration(section.GetSection(nameof(FailoverTimeout)), "30s", TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(60)),
            count)
        {
            MaxTaskCrashes = maxCrashes,
            Signals = sendsSignals,
        };
    }

    private static TimeSpan ReadDuration(IConfigurationSection setting, string defaultValue, TimeSpan min, TimeSpan max) =>
        Duration.TryParse(setting.Value ?? defaultValue, out var duration) && duration >= min && duration <= max
            ? duration
            : throw new ClusterException(
                $"The setting {setting.Path} is '{setting.Value}'; it must be a duration between {Duration.Format(min)} and "
                + $"{Duration.Format(max)}, such as {defaultValue}.");
}
