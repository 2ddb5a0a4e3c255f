namespace Pipeline.Benchmarks.Live;

/// <summary>Counts the objects that are written to the states and datasets of a local store. Each is moved into place.</summary>
internal sealed class WriteCounter : IDisposable
{
    private readonly List<FileSystemWatcher> _watchers = [];
    private long _count;

    public WriteCounter(string store)
    {
        foreach (var container in (string[])["stream-state", "datasets"])
        {
            var watcher = new FileSystemWatcher(Path.Combine(store, container)) { IncludeSubdirectories = true };
            watcher.Created += Add;
            watcher.Renamed += Add;
            watcher.EnableRaisingEvents = true;
            _watchers.Add(watcher);
        }
    }

    public long Count => Interlocked.Read(ref _count);

    public void Dispose() => _watchers.ForEach(watcher => watcher.Dispose());

    private void Add(object sender, FileSystemEventArgs file)
    {
        if (Path.GetExtension(file.FullPath) is ".json" or ".parquet" or ".pack") Interlocked.Increment(ref _count);
    }
}
