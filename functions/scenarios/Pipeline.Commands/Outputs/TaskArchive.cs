using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A tar file with a folder for each task of an activity. The entry <c>FOLDER.deleted</c> lists what a task deleted.</summary>
internal sealed class TaskArchive(IObjectStore store, JobRun run) : IAsyncDisposable
{
    public const string DeletedSuffix = ".deleted";

    private readonly Lazy<TaskFolder> _folder = new(TaskFolder.Create);
    private TarWriter? _tar;
    private string? _name;

    public static string FolderOf(int task) => string.Create(CultureInfo.InvariantCulture, $"task-{task}");

    /// <summary>The regular files of some tasks, as inputs of another job.</summary>
    public static async Task<List<(int Task, InputFile File)>> ListAsync(
        IObjectStore store, JobRun run, IEnumerable<TaskResult> results, CancellationToken ct)
    {
        var files = new ConcurrentBag<(int, InputFile)>();
        var archives = results.Where(result => result.Archive is not null).GroupBy(result => result.Archive!.Split('/')[0]);
        await Parallel.ForEachAsync(archives, CommandFiles.Concurrently(ct), async (archive, token) =>
        {
            var tasks = archive.ToDictionary(result => result.Archive!.Split('/')[1], result => result.Task);
            var blob = await store.FindAsync(JobFiles.Results, run.Archives() + archive.Key, token)
                ?? throw new SpecException("/filesFrom", $"The files of job '{run.JobId}' were deleted. Run it again.");
            await using var tar = new TarReader(new ObjectStream(store, blob));
            while (await tar.GetNextEntryAsync(copyData: false, token) is { } entry)
            {
                if (entry.EntryType != TarEntryType.RegularFile || entry.Name.Split('/', 2) is not [var folder, var path]
                    || !tasks.TryGetValue(folder, out var task))
                    continue;
                // A task that is reused keeps the name of its archive.
                files.Add((task, new InputFile(path, blob, entry.DataOffset, entry.Length)
                {
                    Checksum = $"{archive.Key}/{folder}",
                    Modified = entry.ModificationTime.UtcDateTime,
                    Mode = entry.Mode & LocalFiles.Permissions,
                }));
            }
        });
        return [.. files];
    }

    /// <summary>Adds what a task has done.</summary>
    /// <param name="task">The task.</param>
    /// <param name="folder">Its working folder.</param>
    /// <param name="contents">Paths whose content is stored, also if they are links.</param>
    /// <param name="changes">Files, folders and links that are stored as they are.</param>
    /// <param name="deleted">The inputs that are gone.</param>
    /// <param name="ct">Cancels it.</param>
    /// <returns>See <see cref="TaskResult.Archive"/>.</returns>
    public async Task<string?> AddAsync(
        int task, WorkingFolder folder, IReadOnlyList<string> contents, IReadOnlyList<string> changes, IReadOnlyList<string> deleted,
        CancellationToken ct)
    {
        if (contents.Count + changes.Count + deleted.Count == 0)
            return null;
        _name ??= $"{CommandFiles.Number(task)}-{Guid.NewGuid().ToString("n")[..12]}.tar";
        _tar ??= new TarWriter(File.Create(_folder.Value.File(_name)));
        var prefix = FolderOf(task);
        foreach (var path in contents.Concat(changes.Where(path => folder.After[path].IsFile)))
        {
            var file = LocalFiles.Resolve(folder.File(path));
            await using var content = LocalFiles.OpenRead(file.FullName);
            await _tar.WriteEntryAsync(FileEntry($"{prefix}/{path}", file, content), ct);
        }
        foreach (var path in changes.Where(path => !folder.After[path].IsFile))
            await _tar.WriteEntryAsync(FolderOrLinkEntry($"{prefix}/{path}", folder.File(path)), ct);
        if (deleted.Count > 0)
            await _tar.WriteEntryAsync(ListEntry(prefix + DeletedSuffix, deleted), ct);
        return $"{_name}/{prefix}";
    }

    public static TarEntry FileEntry(string name, FileInfo file, Stream content)
    {
        // Only pax has fractions of seconds, but .NET cannot read its names if they have a line break.
        TarEntry entry = name.Contains('\n', StringComparison.Ordinal)
            ? new GnuTarEntry(TarEntryType.RegularFile, name)
            : new PaxTarEntry(TarEntryType.RegularFile, name);
        entry.DataStream = content;
        entry.Mode = LocalFiles.ModeOf(file);
        entry.ModificationTime = file.LastWriteTimeUtc > DateTime.UnixEpoch ? file.LastWriteTimeUtc : DateTime.UnixEpoch;
        return entry;
    }

    public static GnuTarEntry FolderOrLinkEntry(string name, string path) => name.EndsWith('/')
        ? new(TarEntryType.Directory, name)
        : new(TarEntryType.SymbolicLink, name) { LinkName = new FileInfo(path).LinkTarget ?? throw new FileNotFoundException() };

    public static PaxTarEntry ListEntry(string name, IEnumerable<string> paths) =>
        new(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(paths)) };

    public static async Task<string[]> ReadListAsync(TarEntry entry, CancellationToken ct) =>
        await JsonSerializer.DeserializeAsync<string[]>(entry.DataStream ?? Stream.Null, cancellationToken: ct) ?? [];

    /// <summary>Stores it. Call this before storing the results that name it.</summary>
    public async Task SaveAsync(CancellationToken ct)
    {
        if (_tar is null)
            return;
        await _tar.DisposeAsync();
        await using var content = PortableFile.OpenRead(_folder.Value.File(_name!));
        await store.WriteAsync(JobFiles.Results, run.Archives() + _name, content, WriteCondition.None, ct);
    }

    public async ValueTask DisposeAsync()
    {
        if (_tar is not null)
            await _tar.DisposeAsync();
        if (_folder.IsValueCreated)
            _folder.Value.Dispose();
    }
}
