using Pipeline.Commands;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Chooses what is sent of a local folder.</summary>
internal sealed class FileSelection(string root)
{
    /// <summary>The limits of what travels without being named.</summary>
    public const long MaxBytes = 256 << 20;

    /// <inheritdoc cref="MaxBytes"/>
    public const int MaxEntries = 10_000;

    public string Root => root;

    public SortedSet<string> Files { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> Folders { get; } = new(StringComparer.Ordinal);

    public SortedDictionary<string, string> Links { get; } = new(StringComparer.Ordinal);

    /// <summary>Adds the files that a job names. The ignore file and the limits do not apply to them.</summary>
    public void AddNamed(CommandSpec spec)
    {
        var inputs = spec.Each.File is { } each ? new FileGlob(CommandPlan.Fill(each, spec)).Find(root) : [];
        Files.UnionWith(inputs);
        var tasks = inputs.Select(path => Placeholders.OfFile(path, spec)).DefaultIfEmpty([]).ToList();
        var globs = spec.SharedFiles.Append(spec.Gang?.Checkpoint).OfType<string>().SelectMany(glob => Expand(glob, spec, tasks));
        foreach (var glob in globs.Distinct().Where(glob => FileGlob.Fault(glob) is null))
            Files.UnionWith(new FileGlob(glob).Find(root));
    }

    /// <summary>Adds all else. False if that exceeds the limits; nothing is added then.</summary>
    public bool TryAddFolder()
    {
        var ignore = IgnoreFile.Read(root);
        var parents = Files.SelectMany(LocalFiles.Ancestors).ToHashSet();
        var found = new FileSelection(root);
        var bytes = 0L;
        var open = new Stack<string>([""]);
        while (open.TryPop(out var folder))
        {
            foreach (var (path, entry) in List(folder))
            {
                if (Files.Contains(path) || ignore.IsIgnored(path, entry is DirectoryInfo))
                    continue;
                if (entry.LinkTarget is { } target && !OperatingSystem.IsWindows() && LocalFiles.IsInnerLink(path, target))
                {
                    if (!parents.Contains(path))
                        found.Links[path] = target;
                }
                else if (entry is DirectoryInfo { LinkTarget: null } && LocalFiles.IsReadable(entry.FullName))
                {
                    found.Folders.Add($"{path}/");
                    open.Push($"{path}/");
                }
                else if (IsRegularFile(entry) && LocalFiles.IsReadable(entry.FullName))
                {
                    found.Files.Add(path);
                    bytes += LocalFiles.Resolve(entry.FullName).Length;
                }
                if (bytes > MaxBytes || found.Files.Count + found.Folders.Count + found.Links.Count > MaxEntries)
                    return false;
            }
        }
        Files.UnionWith(found.Files);
        Folders.UnionWith(found.Folders);
        foreach (var (path, target) in found.Links)
            Links[path] = target;
        return true;
    }

    /// <summary>What is not sent, the nearest first. A folder of which nothing is sent counts once.</summary>
    public List<string> ListLeftBehind()
    {
        var entered = Files.Concat(Folders).SelectMany(LocalFiles.Ancestors).ToHashSet();
        var left = entered.Select(folder => $"{folder}/").Prepend("").SelectMany(List)
            .Where(item => !Files.Contains(item.Path) && !Links.ContainsKey(item.Path) && !entered.Contains(item.Path))
            .Select(item => item.Entry is DirectoryInfo ? $"{item.Path}/" : item.Path);
        return [.. left.OrderBy(path => path.AsSpan().Count('/')).ThenBy(path => path[0] == '.').ThenBy(p => p, StringComparer.Ordinal)];
    }

    // The globs of all tasks. A value that only the app knows becomes a wildcard.
    private static IEnumerable<string> Expand(string glob, CommandSpec spec, List<Dictionary<string, string>> tasks)
    {
        if (!glob.Contains('{', StringComparison.Ordinal))
            return [glob];
        var globs = tasks.Select(values => Placeholders.Fill(glob, values.GetValueOrDefault)).Distinct();
        foreach (var (own, list) in spec.Each.Values)
            globs = globs.SelectMany(text => list.Select(value => Placeholders.Fill(text, name => name == own ? value : null))).Distinct();
        return globs.Take(CommandFields.MaxTasks).Select(text => Placeholders.Fill(CommandPlan.Fill(text, spec), Placeholders.WildcardOf));
    }

    private static bool IsRegularFile(FileSystemInfo entry) => RealPath.Of(entry.FullName) is { } real && FileStatus.Read(real).IsFile;

    // It has the app's keys and data.
    private static bool IsAppFolder(FileSystemInfo entry) =>
        entry is DirectoryInfo && (entry.Name == ".pipeline" || File.Exists(Path.Combine(entry.FullName, "app.lock")));

    private IEnumerable<(string Path, FileSystemInfo Entry)> List(string folder) => new DirectoryInfo(Path.Combine(root, folder))
        .EnumerateFileSystemInfos().Where(entry => !IsAppFolder(entry)).Select(entry => (folder + entry.Name, entry));
}
