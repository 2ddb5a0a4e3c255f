using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The blobs that a task's token reaches. The app derives them from the job's plan.</summary>
internal sealed class TaskScope
{
    private readonly Dictionary<(string Container, string Path), string?> _inputs = [];
    private readonly List<(string Container, string Prefix)> _readable = [];
    private readonly List<(string Container, string Prefix)> _writable = [];
    private readonly List<(string Container, string Prefix)> _drops = [];

    /// <summary>Lets the task read one blob: one version of it, or with null any.</summary>
    public void AddInput(string container, string path, string? etag = null) => _inputs[(container, path)] = etag;

    /// <summary>Lets the task list and read the blobs whose paths have a prefix.</summary>
    public void AddReadable(string container, string prefix) => _readable.Add((container, prefix));

    /// <summary>Lets the task write and delete them too.</summary>
    public void AddWritable(string container, string prefix) => _writable.Add((container, prefix));

    /// <summary>Lets the task create blobs there. It cannot read, replace or delete them, as other tasks write there too.</summary>
    public void AddDropFolder(string container, string prefix) => _drops.Add((container, prefix));

    public bool MayCreate(string container, string path) => Covers(_drops, container, path) || MayWrite(container, path);

    public bool MayRead(string container, string path) => _inputs.ContainsKey((container, path)) || MayList(container, path);

    public bool MayList(string container, string prefix) => Covers(_readable, container, prefix) || MayWrite(container, prefix);

    public bool MayWrite(string container, string path) => Covers(_writable, container, path);

    /// <summary>The only version of a blob that the task may read; null for any.</summary>
    public string? VersionOf(string container, string path) => _inputs.GetValueOrDefault((container, path));

    // A path with '..' has no prefix in that sense, and every store rejects it.
    private static bool Covers(IEnumerable<(string Container, string Prefix)> prefixes, string container, string path)
    {
        ObjectName.CheckPrefix(path, allowsColons: true);
        return prefixes.Any(one => one.Container == container && path.StartsWith(one.Prefix, StringComparison.Ordinal));
    }
}
