using System.Security.Cryptography;
using Pipeline.Grid.Applications;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Fetches what a task needs, each file once, a broken one from where it broke; nothing is used before its hash is right.</summary>
internal sealed class WorkFiles(GridClient client, VolunteerFolder folder, VolunteerSettings settings) : IDisposable
{
    private readonly SemaphoreSlim _gate = new(1);
    private readonly SemaphoreSlim _verifying = new(1);

    /// <summary>Downloads the files that are missing. A task that has them all does not wait for the downloads of others.</summary>
    /// <param name="task">The task, which was found trustworthy.</param>
    /// <param name="needed">Returns the hashes of the shared files that any task here needs.</param>
    /// <param name="cancellationToken">Stops; what has come is kept.</param>
    /// <exception cref="UntrustedWorkException">What came is not what was signed.</exception>
    public async Task DownloadAsync(HeldTask task, Func<IReadOnlySet<string>> needed, CancellationToken cancellationToken)
    {
        if (FilesOf(task).All(file => File.Exists(file.LocalPath)))
            return;
        await _gate.WaitAsync(cancellationToken);
        try
        {
            var work = task.Assignment;
            folder.Trim(settings.DiskBytes - Math.Max(work.DiskBytes, work.SharedFiles.Sum(file => file.Length)), needed());
            foreach (var file in FilesOf(task).Where(file => !File.Exists(file.LocalPath)))
                await FetchAsync(file.RemotePath, file.LocalPath, file.Sha256, file.MaxBytes, cancellationToken);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Verifies a task's files, as a disk may have corrupted them since their download, and reads its input.</summary>
    /// <inheritdoc cref="DownloadAsync"/>
    public async Task<UnitPayload> OpenAsync(HeldTask task, Func<IReadOnlySet<string>> needed, CancellationToken cancellationToken)
    {
        await DeleteCorruptAsync(task, cancellationToken);
        await DownloadAsync(task, needed, cancellationToken);
        var (work, paths) = (task.Assignment, new Dictionary<string, string>(StringComparer.Ordinal));
        foreach (var file in work.SharedFiles)
        {
            paths[file.Name] = folder.FilePath(file.Sha256);
            File.SetLastAccessTimeUtc(paths[file.Name], settings.Time.GetUtcNow().UtcDateTime);
        }
        return new UnitPayload(work.UnitName, await PortableFile.ReadAllBytesAsync(task.InputPath, cancellationToken), paths)
        {
            MemoryBytes = work.MemoryBytes,
            MaxResultBytes = work.MaxResultBytes,
            DiskBytes = work.DiskBytes,
            ScratchFolder = Path.Combine(task.Folder, "scratch"),
        };
    }

    public void Dispose()
    {
        _gate.Dispose();
        _verifying.Dispose();
    }

    private IEnumerable<(string RemotePath, string LocalPath, string Sha256, long MaxBytes)> FilesOf(HeldTask task) =>
        task.Assignment.SharedFiles.Select(file => (file.Path, folder.FilePath(file.Sha256), file.Sha256, file.Length))
            .Append((task.Assignment.InputPath, task.InputPath, task.Assignment.InputSha256, settings.MaxInputBytes));

    // One task at a time, so that none deletes the copy that another has just replaced.
    private async Task DeleteCorruptAsync(HeldTask task, CancellationToken cancellationToken)
    {
        await _verifying.WaitAsync(cancellationToken);
        try
        {
            foreach (var file in FilesOf(task).Where(file => File.Exists(file.LocalPath)))
            {
                if (await HashAsync(file.LocalPath, cancellationToken) != file.Sha256)
                    PortableFile.Delete(file.LocalPath);
            }
        }
        finally
        {
            _verifying.Release();
        }
    }

    private async Task FetchAsync(string from, string to, string sha256, long limit, CancellationToken cancellationToken)
    {
        var part = to + ".part";
        var resumed = File.Exists(part);
        await using (var file = new FileStream(part, FileMode.OpenOrCreate, FileAccess.ReadWrite, PortableFile.WithAll))
        {
            if (file.Length > limit)
                file.SetLength(0);
            await client.DownloadAsync(from, file, limit, cancellationToken);
            file.Flush(flushToDisk: true);
        }
        if (await HashAsync(part, cancellationToken) == sha256)
        {
            PortableFile.Replace(part, to);
            return;
        }
        PortableFile.Delete(part);
        // What was here before may be to blame: once more from the beginning.
        if (!resumed)
            throw new UntrustedWorkException($"'{from}' does not match its signed hash.");
        await FetchAsync(from, to, sha256, limit, cancellationToken);
    }

    private static async Task<string> HashAsync(string path, CancellationToken cancellationToken)
    {
        await using var stream = PortableFile.OpenRead(path);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(stream, cancellationToken));
    }
}
