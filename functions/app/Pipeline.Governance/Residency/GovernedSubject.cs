using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>What has a policy: a dataset, a model, a result, or what a job, a stream or a schedule keeps for itself.</summary>
/// <param name="Name">Container and name, such as <c>datasets/flights</c>. The policy lies there.</param>
/// <param name="Owner">Who keeps it aside, as <see cref="DataUse.By"/> says it: state, specs, plans, alerts and quarantine are made of what their
/// owner reads and writes, and of nothing else, so that they always follow the policies of that. Null for data in its own right.</param>
internal readonly record struct GovernedSubject(string Name, string? Owner)
{
    private const string Streams = "streams";

    /// <summary>Whether it is kept aside.</summary>
    public bool IsAside => Owner is not null;

    /// <summary>The job that keeps it aside; null where none does.</summary>
    public string? JobId => IsAside && Name.StartsWith($"{JobFiles.Container}/", StringComparison.Ordinal) ? Name[(JobFiles.Container.Length + 1)..] : null;

    /// <summary>Whether it is a job's own: its files, or its result.</summary>
    public bool IsOfJob => JobId is not null || Name.StartsWith($"{JobFiles.Results}/", StringComparison.Ordinal);

    /// <summary>All that an owner keeps aside.</summary>
    public static GovernedSubject OfOwner(string owner)
    {
        var space = owner.IndexOf(' ', StringComparison.Ordinal);
        return new($"{owner[..space]}s/{owner[(space + 1)..]}", owner);
    }

    /// <summary>Whose policy an object follows; null where it has no data that could have one.</summary>
    public static GovernedSubject? Of(string container, string path)
    {
        var slash = path.IndexOf('/', StringComparison.Ordinal);
        var first = slash > 0 ? path[..slash] : null;
        return container switch
        {
            DatasetFolders.Container or "models" or JobFiles.Results when first is not null => new($"{container}/{first}", null),
            JobFiles.Container when first is not null && path == JobOwnerFile.PathOf(first) => null,
            JobFiles.Container when first is not null && JobFiles.IsJob(first) && path != JobFiles.Cancelled(first) && path != JobFiles.LastRun(first) => new($"{container}/{first}", DataFlow.OfJob(first)),
            Streams or "stream-state" or "stream-alerts" or "stream-orders" when first is not null => new($"{Streams}/{first}", $"stream {first}"),
            "quarantine" when path.Split('/', 3) is [Streams, var stream, _] => new($"{Streams}/{stream}", $"stream {stream}"),
            "schedules" when first is null && Path.GetFileNameWithoutExtension(path) is var schedule => new($"{container}/{schedule}", $"schedule {schedule}"),
            _ => null,
        };
    }
}
