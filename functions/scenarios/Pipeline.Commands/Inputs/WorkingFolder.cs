namespace Pipeline.Commands;

/// <summary>The folder in which a program runs, and what the program has done to it.</summary>
/// <param name="root">The folder.</param>
/// <param name="before">Its entries before the program started.</param>
internal sealed class WorkingFolder(string root, IReadOnlyDictionary<string, FileStatus> before)
{
    private readonly Dictionary<string, FileStatus> _foreign = [];

    public string Path => root;

    public IReadOnlyDictionary<string, FileStatus> Before => before;

    /// <summary>Its entries after the program has ended. They are read once.</summary>
    public IReadOnlyDictionary<string, FileStatus> After => field ??= FileStatus.Scan(root);

    /// <summary>The paths that are new or changed.</summary>
    public IEnumerable<string> Changed => After.Keys.Where(IsChanged).Order(StringComparer.Ordinal);

    public IEnumerable<string> Deleted => before.Keys.Where(path => !After.ContainsKey(path) && !IsDeletedByAnotherHost(path));

    /// <summary>The user's own folder. It may be huge, so only the named outputs are tracked.</summary>
    public static WorkingFolder InPlace(string root, IEnumerable<string> outputs) => new(root, outputs
        .Where(glob => FileGlob.Fault(glob) is null).SelectMany(glob => new FileGlob(glob).Find(root)).Distinct()
        .ToDictionary(path => path, path => FileStatus.Read(System.IO.Path.Combine(root, path))));

    public string File(string path) => System.IO.Path.Combine(root, path);

    /// <summary>Leaves the current state of some full paths to the other hosts of a gang. Only a further change counts here.</summary>
    public void MarkForeign(IEnumerable<string> files)
    {
        foreach (var file in files)
            _foreign[System.IO.Path.GetRelativePath(root, file)] = FileStatus.Read(file);
    }

    public bool IsChanged(string path) => IsWritten(path, After.GetValueOrDefault(path));

    public bool WasAccessed(string path) => After.GetValueOrDefault(path).Accessed != before.GetValueOrDefault(path).Accessed;

    /// <summary>The files that match and that the program has written.</summary>
    /// <exception cref="InvalidDataException">A task's values have made the glob invalid.</exception>
    public List<string> FindWritten(string glob) => FileGlob.Fault(glob) is { } error
        ? throw new InvalidDataException(error)
        : new FileGlob(glob).Find(root).FindAll(path => IsWritten(path, FileStatus.Read(File(path))));

    /// <summary>The same for files whose content will be stored.</summary>
    /// <exception cref="InvalidDataException">One is a link to elsewhere, which may be a file of the app.</exception>
    public List<string> FindOutputs(string glob)
    {
        var files = FindWritten(glob);
        var inside = files.Count == 0 ? root : RealPath.Of(root) ?? root;
        return files.Find(path => RealPath.Of(File(path)) is not { } real || !RealPath.IsWithin(real, inside)) is { } link
            ? throw new InvalidDataException($"The output '{link}' is a link that leads out of the working folder.")
            : files;
    }

    private bool IsWritten(string path, FileStatus status) =>
        !status.IsSame(before.GetValueOrDefault(path)) && !status.IsSame(_foreign.GetValueOrDefault(path));

    private bool IsDeletedByAnotherHost(string path) => _foreign.TryGetValue(path, out var status) && status == default;
}
