using Microsoft.Extensions.Configuration;

namespace Pipeline.Jobs;

/// <summary>The input of an activity that only some runners may execute: see <see cref="RunnerCalls"/>.</summary>
internal interface IPlacedTask
{
    /// <summary>The labels that a runner needs; null or empty for none.</summary>
    IReadOnlyList<string>? Requires { get; }

    /// <summary>A call that no runner has taken by this time returns null.</summary>
    DateTime? Deadline => null;
}

/// <summary>Knows the labels of the app's instances, and so where a job can run.</summary>
internal sealed class TaskPlacement(IConfiguration? configuration = null, IClusterDirectory? cluster = null)
{
    /// <summary>The setting with an instance's labels, separated by commas.</summary>
    public const string Setting = "PipelineLabels";

    public bool IsCluster => cluster is not null;

    public static IReadOnlyList<string> LabelsOf(IConfiguration? configuration) =>
        (configuration?[Setting] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>The label that one member alone has.</summary>
    public static string LabelOf(string member) => $"@{member}";

    public static bool Satisfies(IEnumerable<string>? labels, IEnumerable<string> required) =>
        !required.Except(labels ?? [], StringComparer.OrdinalIgnoreCase).Any();

    public static SpecField<IReadOnlyList<string>> Declare(SpecTable spec) =>
        spec.Texts("requires", $"Labels, such as gpu, of a pool of runners or in an instance's setting {Setting}.", maxCount: 20);

    public static IReadOnlyList<string> Read(SpecReader reader, SpecField<IReadOnlyList<string>> field)
    {
        var labels = reader.Read(field);
        foreach (var (index, _) in labels.Index().Where(label => label.Item is not { Length: > 0 and <= 63 } or ['@', ..]))
            reader.Fault(field.Name, index, "A label must have 1 to 63 characters, and cannot start with '@'.");
        return labels;
    }

    /// <summary>The members that are up, run tasks and have the labels; null if the app is no cluster.</summary>
    public async Task<IReadOnlyList<ClusterMember>?> FindMembersAsync(
        IReadOnlyList<string> required, CancellationToken cancellationToken) =>
        cluster is null ? null : [.. (await cluster.GetAsync(cancellationToken)).Members
            .Where(member => member is { Status: MemberStatus.Up, Slots: > 0 } && Satisfies(member.Labels, required))];

    /// <summary>Whether an instance of the app has all the labels.</summary>
    public async Task<bool> HasAsync(IReadOnlyList<string> required, CancellationToken ct) =>
        await FindMembersAsync(required, ct) is { } members ? members.Count > 0 : Satisfies(LabelsOf(configuration), required);

    /// <exception cref="SpecException">No instance has all the labels.</exception>
    public Task CheckAsync(IReadOnlyList<string> required, CancellationToken cancellationToken) =>
        CheckAsync(required, [], cancellationToken);

    /// <summary>The same, with an error that also lists the labels of some pools.</summary>
    public async Task CheckAsync(IReadOnlyList<string> required, IEnumerable<string> ofPools, CancellationToken ct)
    {
        if (required.Count == 0 || await HasAsync(required, ct))
            return;
        var own = await FindMembersAsync([], ct) is { } members ? members.SelectMany(one => one.Labels ?? []) : LabelsOf(configuration);
        var known = own.Concat(ofPools).Where(label => !label.StartsWith('@')).Distinct(StringComparer.OrdinalIgnoreCase)
            .Order(StringComparer.Ordinal).ToList();
        var existing = known.Count == 0 ? "" : $" These exist: {string.Join(", ", known)}. One pool or instance needs all of a job's.";
        throw new SpecException("/requires", $"{(cluster is null ? "This app lacks" : "No member that runs tasks has")} the labels "
            + $"{string.Join(", ", required)}.{existing} Add a pool of runners that has them with 'pipeline pools add', add them to the "
            + $"setting {Setting} where they apply, or remove 'requires'.");
    }
}
