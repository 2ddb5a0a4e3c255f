using System.Formats.Tar;
using System.Globalization;
using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// Saves what a host has written outside its checkpoint, before each commit of that. After a failure, the program finds its outputs at
/// least as far as its checkpoint, as it would on a disk of its own. A series starts with all changes; each further tar file has the
/// changes since, and only the new end of a file that has grown.
/// </summary>
internal sealed class OutputJournal(IObjectStore store, GangTask task, WorkingFolder folder, string checkpoint)
{
    private const string Deleted = "deleted";
    private const long MinCompactionBytes = 64 << 20;

    private readonly Dictionary<string, (long Length, byte[] Hash)> _contents = [];
    private Dictionary<string, FileStatus> _saved = [];
    private int _series;
    private int _next;
    private long _bytes;

    /// <summary>Gives a new job the latest series of an earlier one. It sorts before all that the job will write.</summary>
    public static async Task CopyAsync(IObjectStore store, JobRun from, JobRun to, int host, CancellationToken ct)
    {
        foreach (var path in await ListLatestAsync(store, from, host, ct))
            await store.CopyAsync((JobFiles.Container, path), (JobFiles.Container, SeriesOf(to, host, 0, 0) + Path.GetFileName(path)), ct);
    }

    /// <returns>Whether there was a series.</returns>
    public async Task<bool> RestoreAsync(CancellationToken ct)
    {
        var series = await ListLatestAsync(store, task.Run, task.Host, ct);
        foreach (var path in series)
        {
            await using var tar = new TarReader(await store.OpenReadAsync(JobFiles.Container, path, ct));
            while (await tar.GetNextEntryAsync(copyData: false, ct) is { } entry)
                await RestoreAsync(entry, ct);
        }
        return series.Count > 0;
    }

    public async Task SaveAsync(CancellationToken ct)
    {
        var current = FileStatus.Scan(folder.Path).Where(entry => IsOutput(entry.Key)).ToDictionary();
        var startsSeries = _series == 0 || _bytes > MinCompactionBytes + (2 * current.Values.Sum(status => status.Length));
        if (startsSeries)
            StartSeries();
        var deleted = _saved.Keys.Except(current.Keys).ToList();
        var changed = current.Where(entry => !entry.Value.IsSame(_saved.GetValueOrDefault(entry.Key))).ToList();
        if (!startsSeries && deleted.Count + changed.Count == 0)
            return;

        using var scratch = TaskFolder.Create();
        await using var file = File.Create(scratch.File("changes"));
        await using (var tar = new TarWriter(file, leaveOpen: true))
        {
            await tar.WriteEntryAsync(TaskArchive.ListEntry(Deleted, deleted), ct);
            deleted.ForEach(path => _contents.Remove(path));
            foreach (var (path, status) in changed)
                await AddAsync(tar, path, status, scratch, ct);
        }
        var series = SeriesOf(task.Run, task.Host, task.Attempt, _series);
        _bytes += file.Length;
        _saved = current;
        file.Position = 0;
        await store.WriteAsync(JobFiles.Container, $"{series}{CommandFiles.Number(_next++)}.tar", file, WriteCondition.None, ct);
        // After a stop, the next attempt may be reading the series before.
        if (startsSeries && !await new GangAttempt(store, task.Run, task.Attempt).IsStoppedAsync(ct))
            await store.DeleteAllAsync(JobFiles.Container, RootOf(task.Run, task.Host), old => string.CompareOrdinal(old, series) < 0, ct);
    }

    public static string RootOf(JobRun run, int host) => $"{run.Gang()}outputs/{CommandFiles.Number(host)}/";

    private static string SeriesOf(JobRun run, int host, int attempt, int series) =>
        $"{RootOf(run, host)}{CommandFiles.Number(attempt)}-{CommandFiles.Number(series)}/";

    private static async Task<List<string>> ListLatestAsync(IObjectStore store, JobRun run, int host, CancellationToken ct)
    {
        var paths = await store.ListAsync(JobFiles.Container, RootOf(run, host), ct).Select(blob => blob.Path).ToListAsync(ct);
        paths.Sort(StringComparer.Ordinal);
        return paths.FindAll(path => Path.GetDirectoryName(path) == Path.GetDirectoryName(paths[^1]));
    }

    private static async Task CopyAsync(Stream source, long count, IncrementalHash hash, Stream target, CancellationToken ct)
    {
        var buffer = new byte[64 << 10];
        while (count > 0 && await source.ReadAsync(buffer.AsMemory(0, (int)Math.Min(count, buffer.Length)), ct) is > 0 and var read)
        {
            hash.AppendData(buffer, 0, read);
            await target.WriteAsync(buffer.AsMemory(0, read), ct);
            count -= read;
        }
    }

    private bool IsOutput(string path) => path != checkpoint && !path.StartsWith($"{checkpoint}/", StringComparison.Ordinal);

    private void StartSeries()
    {
        _series++;
        _next = 0;
        _bytes = 0;
        _contents.Clear();
        _saved = folder.Before.Where(entry => IsOutput(entry.Key)).ToDictionary();
    }

    // An entry is named OFFSET/PATH.
    private async Task AddAsync(TarWriter tar, string path, FileStatus status, TaskFolder scratch, CancellationToken ct)
    {
        _contents.Remove(path, out var earlier);
        await using var copy = File.Create(scratch.File("copy"));
        TarEntry? entry = null;
        try
        {
            if (status.IsFile)
                entry = await ReadFileAsync(path, earlier, copy, ct);
            else if (status.IsFolder || status.IsLink)
                entry = TaskArchive.FolderOrLinkEntry($"0/{path}", folder.File(path));
        }
        catch (IOException) when (!FileStatus.Read(folder.File(path)).IsSame(status))
        {
            // The program has removed or replaced it. The next tar file will say so.
        }
        if (entry is not null)
            await tar.WriteEntryAsync(entry, ct);
    }

    // The file is copied first, as its length may change while it is read.
    private async Task<TarEntry> ReadFileAsync(string path, (long Length, byte[] Hash) earlier, Stream copy, CancellationToken ct)
    {
        await using var source = Posix.OpenUnlocked(folder.File(path));
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await CopyAsync(source, earlier.Length, hash, Stream.Null, ct);
        if (!hash.GetCurrentHash().AsSpan().SequenceEqual(earlier.Hash))
        {
            _ = hash.GetHashAndReset();
            source.Position = 0;
        }
        var offset = source.Position;
        await CopyAsync(source, source.Length - offset, hash, copy, ct);
        _contents[path] = (source.Position, hash.GetCurrentHash());
        copy.Position = 0;
        return TaskArchive.FileEntry($"{offset}/{path}", new FileInfo(folder.File(path)), copy);
    }

    private async Task RestoreAsync(TarEntry entry, CancellationToken ct)
    {
        if (entry.Name.Split('/', 2) is not [var position, var path])
        {
            foreach (var deleted in (await TaskArchive.ReadListAsync(entry, ct)).OrderDescending(StringComparer.Ordinal))
                LocalFiles.Delete(folder.File(deleted));
            return;
        }
        var target = folder.File(path);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        if (entry.EntryType == TarEntryType.Directory)
            return;
        var offset = long.Parse(position, CultureInfo.InvariantCulture);
        if (offset == 0)
            PortableFile.Delete(target);
        else
            LocalFiles.SetMetadata(target, UnixFileMode.UserWrite, entry.ModificationTime.UtcDateTime);
        if (entry.EntryType == TarEntryType.SymbolicLink)
        {
            File.CreateSymbolicLink(target, entry.LinkName);
            return;
        }
        await using (var file = new FileStream(target, FileMode.Append, FileAccess.Write, PortableFile.WithAll))
            await (entry.DataStream ?? Stream.Null).CopyToAsync(file, ct);
        LocalFiles.SetMetadata(target, entry.Mode, entry.ModificationTime.UtcDateTime);
    }
}
