using Microsoft.Data.Sqlite;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Embedded.Http;
using Pipeline.Embedded.Triggers;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>
/// The state of an app's folder at one moment, as a crash would leave it, which every part of the app recovers from. While the store is
/// frozen, its files get hard links (objects are replaced, never changed), each database starts a read transaction, and the lengths of
/// the event logs are noted. The other parts keep running, so each is taken before those that it may refer to: trigger receipts before
/// the task hub, and the shuffle hub before the hubs that its messages come from.
/// </summary>
internal sealed class FolderSnapshot : IDisposable
{
    /// <summary>The folder of objects, in the app's folder.</summary>
    public const string Store = "store";

    /// <summary>The folder of event hubs, in the app's folder.</summary>
    public const string EventHubs = "eventhubs";

    // That of an app whose store is in an account.
    private const string AccountStaging = ".backup";

    private readonly string _root;
    private readonly FileStream _lock;
    private readonly List<SnapshotEntry> _entries = [];
    private readonly List<SqliteConnection> _databases = [];

    private FolderSnapshot(string root, string staging, FileStream held) => (_root, Staging, _lock) = (root, staging, held);

    /// <summary>The folder of its links and copies.</summary>
    public string Staging { get; }

    /// <summary>Its files.</summary>
    public IReadOnlyList<SnapshotEntry> Entries => _entries;

    /// <summary>Takes a snapshot.</summary>
    /// <param name="root">The app's folder.</param>
    /// <param name="shuffleHub">The name of the shuffle hub.</param>
    /// <param name="pseudonymKeys">Whether to include them.</param>
    /// <param name="ct">Cancels it.</param>
    /// <exception cref="CliException">Another backup is running.</exception>
    public static Task<FolderSnapshot> TakeAsync(string root, string shuffleHub, bool pseudonymKeys, CancellationToken ct) =>
        TakeAsync(root, StagingOf(root), async snapshot =>
        {
            await new DirectoryObjectStore(Path.Combine(root, Store)).FreezeAsync(() =>
            {
                snapshot.AddObjects(pseudonymKeys, ct);
                snapshot.OpenDatabases();
                snapshot.AddEventHubs(shuffleHub);
            }, ct);
            snapshot.CopyDatabases();
            snapshot.Add($"{Store}/{RestoredFiles.Path}");
        });

    /// <summary>Takes a snapshot of an app whose store is not in its folder.</summary>
    /// <param name="root">The app's folder, which need not exist.</param>
    /// <param name="fill">Adds everything but the keys.</param>
    /// <exception cref="CliException">Another backup is running.</exception>
    public static Task<FolderSnapshot> TakeAsync(string root, Func<FolderSnapshot, Task> fill) =>
        TakeAsync(root, Path.Combine(Directory.CreateDirectory(root).FullName, AccountStaging), fill);

    /// <summary>Adds a file that lies in <see cref="Staging"/>.</summary>
    public void AddStaged(string path, string file, DateTimeOffset modifiedAt) =>
        _entries.Add(new SnapshotEntry(path, file, new FileInfo(file).Length, modifiedAt.UtcDateTime));

    /// <summary>Removes what was added.</summary>
    public void Clear()
    {
        _entries.ForEach(entry => PortableFile.Delete(entry.Source));
        _entries.Clear();
    }

    private static async Task<FolderSnapshot> TakeAsync(string root, string staging, Func<FolderSnapshot, Task> fill)
    {
        var snapshot = new FolderSnapshot(root, staging, TryLock(root) ?? throw new CliException(
            CliFault.Conflict($"Another backup of {root} is running.", "Try again when it has finished.")));
        try
        {
            GitIgnore.EnsureForApp(root);
            DeleteStaging(root);
            OwnerOnly.Restrict(Directory.CreateDirectory(staging).FullName);
            await fill(snapshot);
            snapshot.Add(HostKeys.FileName);
            snapshot.Add(EventHubsKey.FileName);
            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <summary>Deletes the links of a backup that was killed. They would keep deleted and erased data on the disk.</summary>
    public static void DeleteAbandoned(string root)
    {
        if (!StagingsOf(root).Any()) return;
        try
        {
            using var held = TryLock(root);
            if (held is not null) DeleteStaging(root);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next backup reports it.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _databases.ForEach(database => database.Dispose());
        using (_lock) DeleteStaging(_root);
    }

    // Inside the store, which may be a mount of its own: links do not cross file systems.
    private static string StagingOf(string root) => Path.Combine(root, Store, ".store", "backup");

    private static IEnumerable<string> StagingsOf(string root) =>
        new[] { StagingOf(root), Path.Combine(root, AccountStaging) }.Where(Directory.Exists);

    private static void DeleteStaging(string root)
    {
        foreach (var staging in StagingsOf(root)) PortableFile.DeleteFolder(staging);
    }

    private static FileStream? TryLock(string root)
    {
        try
        {
            return new FileStream(Path.Combine(root, "backup.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (RootClaim.IsLocked(e))
        {
            return null;
        }
    }

    private void AddObjects(bool pseudonymKeys, CancellationToken ct)
    {
        foreach (var container in new DirectoryInfo(Path.Combine(_root, Store)).GetDirectories())
        {
            if (container.Name.StartsWith('.') || (container.Name == PseudonymKeys.Container && !pseudonymKeys)) continue;
            foreach (var (path, _) in DirectoryListing.Files(container.FullName, "", ct)) Add($"{Store}/{container.Name}/{path}");
        }
    }

    private void OpenDatabases()
    {
        foreach (var path in Directory.GetFiles(_root, TriggerState.FileName).Concat(Directory.GetFiles(_root, "taskhub-*.db")))
        {
            _databases.Add(StoreDatabase.Open(path, readOnly: false));
            StoreDatabase.Run(_databases[^1], "BEGIN; SELECT count(*) FROM sqlite_master");
        }
    }

    private void CopyDatabases()
    {
        foreach (var database in _databases)
        {
            var copy = new FileInfo(NextStagedPath());
            using (var target = StoreDatabase.Open(copy.FullName, readOnly: false)) database.BackupDatabase(target);
            _entries.Add(new SnapshotEntry(Path.GetFileName(database.DataSource), copy.FullName, copy.Length, copy.LastWriteTimeUtc));
            database.Close();
        }
    }

    /// <summary>Adds the embedded event hubs as they are now.</summary>
    public void AddEventHubs(string shuffleHub)
    {
        if (new DirectoryInfo(Path.Combine(_root, EventHubs)) is not { Exists: true } folder) return;
        Add($"{EventHubs}/id");
        var hubs = folder.GetDirectories().Where(hub => !hub.Name.StartsWith('.'));
        foreach (var hub in hubs.OrderBy(hub => !hub.Name.Equals(shuffleHub, StringComparison.OrdinalIgnoreCase)))
        {
            var files = DirectoryListing.Files(hub.FullName, "", CancellationToken.None)
                .Select(file => $"{EventHubs}/{hub.Name}/{file.Path}").Where(path => !path.EndsWith(".tmp", StringComparison.Ordinal))
                .ToLookup(path => path.EndsWith(LogSegment.Extension, StringComparison.Ordinal));
            // Consumer groups' offsets first, so that none is past the end of its log.
            foreach (var path in files[false]) Add(path);
            foreach (var partition in files[true].Select(Path.GetDirectoryName).Distinct()) AddPartition(partition!);
        }
    }

    // Retention deletes the oldest segments first, so going backwards leaves no gap. A torn last write is truncated at the next start.
    private void AddPartition(string folder)
    {
        foreach (var segment in Directory.GetFiles(Path.Combine(_root, folder), $"*{LogSegment.Extension}")
            .OrderDescending(StringComparer.Ordinal))
        {
            if (!Add(Path.GetRelativePath(_root, segment).Replace(Path.DirectorySeparatorChar, '/'))) return;
        }
    }

    // False if there is no such file.
    private bool Add(string path)
    {
        var staged = NextStagedPath();
        try
        {
            var file = new FileInfo(Path.Combine(_root, path));
            if (file.LinkTarget is not null) file = new FileInfo(file.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
            if (!file.Exists) return false;
            if (!DurableFolder.TryLink(file.FullName, staged)) File.Copy(file.FullName, staged);
            _entries.Add(new SnapshotEntry(path, staged, new FileInfo(staged).Length, file.LastWriteTimeUtc));
            return true;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException && Directory.Exists(Staging))
        {
            return false;
        }
    }

    private string NextStagedPath() => Path.Combine(Staging, $"{_entries.Count}");
}

/// <summary>A file of a snapshot.</summary>
/// <param name="Path">Its path in the app's folder, with '/' between segments.</param>
/// <param name="Source">Where to read it.</param>
/// <param name="Length">How many of its bytes belong to the snapshot: event logs keep growing.</param>
/// <param name="ModifiedAt">Its time, which is part of an object's ETag.</param>
internal sealed record SnapshotEntry(string Path, string Source, long Length, DateTime ModifiedAt);
