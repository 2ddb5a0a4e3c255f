using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// The <see cref="InputFile.IsImplicit"/> files that a task has read or changed, by their access times. A folder gains outputs and logs
/// with every run, so a task that depended on all of it could never be reused.
/// </summary>
/// <param name="Paths">The files; null for all.</param>
/// <param name="Key">A hash of their contents.</param>
internal sealed record ReadSet(IReadOnlyList<string>? Paths, string Key)
{
    private const int MaxPaths = 500;

    private static readonly DateTime s_longAgo = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly Lazy<bool> s_hasAccessTimes = new(ProbeAccessTimes, LazyThreadSafetyMode.PublicationOnly);

    /// <summary>Whether the file system of working folders records reads. Windows and macOS may do so late, or not for all.</summary>
    public static bool IsTracked => OperatingSystem.IsLinux() && s_hasAccessTimes.Value;

    /// <summary>Sets an access time that the next read updates, also under <c>relatime</c>.</summary>
    public static void MarkUnread(string file) => File.SetLastAccessTimeUtc(file, s_longAgo);

    /// <summary>What a task has used; null if the job has no such files.</summary>
    public static ReadSet? Record(CommandPlan plan, WorkingFolder folder)
    {
        if (plan.Implicit.Count == 0)
            return null;
        var used = plan.Implicit.Values.Where(file => file.Link is not null || folder.WasAccessed(file.Path) || folder.IsChanged(file.Path))
            .Select(file => file.Path).ToList();
        var paths = IsTracked && used.Count <= MaxPaths ? used : null;
        return new ReadSet(paths, KeyOf(plan, paths));
    }

    /// <summary>Whether another plan has the same files.</summary>
    public bool IsCurrent(CommandPlan plan) => Key == KeyOf(plan, Paths);

    private static string KeyOf(CommandPlan plan, IEnumerable<string>? paths) => CommandPlan.Hash(
        (paths ?? plan.Implicit.Keys).Order(StringComparer.Ordinal).Select(path => plan.Implicit.GetValueOrDefault(path)?.Identity));

    private static bool ProbeAccessTimes()
    {
        using var folder = TaskFolder.Create();
        var file = folder.File("probe");
        File.WriteAllText(file, "probe");
        MarkUnread(file);
        _ = PortableFile.ReadAllText(file);
        return File.GetLastAccessTimeUtc(file) != s_longAgo;
    }
}
