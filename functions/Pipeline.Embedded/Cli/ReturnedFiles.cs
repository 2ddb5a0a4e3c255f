using System.Formats.Tar;
using Pipeline.Commands;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli;

/// <summary>
/// Saves the files that a job's tasks returned, under their paths in the tasks' folders. If two tasks wrote the same path, each task gets a
/// folder of its own.
/// </summary>
internal sealed class ReturnedFiles(CliContext context, PipelineClient client, string id, string folder)
{
    private const int PageRows = 100_000;

    private readonly List<(string Task, string Path, string File)> _files = [];

    /// <exception cref="CliException">The job is of a kind that returns none, or a file cannot be written.</exception>
    public async Task SaveAsync()
    {
        var root = Path.GetFullPath(folder, context.Environment.WorkingFolder);
        // On the same disk, so that files are moved into place.
        var scratch = Path.Combine(root, $".pipeline-{Guid.NewGuid():n}");
        try
        {
            Directory.CreateDirectory(scratch);
            await FetchAsync(scratch);
            var paths = _files.Select(file => file.Path).ToHashSet(StringComparer.OrdinalIgnoreCase);
            var collide = paths.Count < _files.Count || paths.Any(path => Ancestors(path).Any(paths.Contains));
            foreach (var (task, path, file) in _files)
            {
                var target = Path.Combine(root, collide ? task : "", path);
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                File.Move(file, target, overwrite: true);
            }
            context.Note(_files.Count == 0 ? "The job returned no files." : $"Saved {Shown.Count(_files.Count, "file")} to {folder}"
                + (collide ? ", in a folder for each task, as several wrote the same path" : ""));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot save the files: {e.Message}", $"Try: result {id} --files FOLDER"), e);
        }
        finally
        {
            if (Directory.Exists(scratch))
                Directory.Delete(scratch, recursive: true);
        }
    }

    private static IEnumerable<string> Ancestors(string path) => path.Index().Where(c => c.Item == '/').Select(c => path[..c.Index]);

    private async Task FetchAsync(string scratch)
    {
        var job = await client.GetJobAsync(id, context.Interrupted);
        var isGrid = job is { Kind: "grid", Output.Columns: [_, { Name: "file" }, { Name: "content", Type: "BLOB" }] };
        if (job.Kind != CommandSpec.Kind && !isGrid)
            throw new CliException(CliFault.Usage("--files applies to command jobs, and to grid jobs with an outputFolder."));
        var archived = new List<(string Task, string[] Place)>();
        string? token = null;
        do
        {
            var page = await client.GetResultAsync(id, isGrid ? 100 : PageRows, token, context.Interrupted);
            foreach (var row in page.Rows)
            {
                if (isGrid)
                    await AddAsync($"{row[0]}", $"{row[1]}", new MemoryStream(row[2].GetBytesFromBase64()), scratch);
                else if (row[page.Columns.Count - 1].GetString() is { } archive)
                    archived.Add(($"task-{row[0]}", archive.Split('/')));
            }
            token = page.ContinuationToken;
        }
        while (token is not null);
        foreach (var archive in archived.GroupBy(task => task.Place[0]))
            await ExtractAsync(archive.Key, archive.ToDictionary(task => task.Place[1], task => task.Task), scratch);
    }

    // An archive may hold tasks that do not count: another attempt's result was stored first.
    private async Task ExtractAsync(string archive, Dictionary<string, string> tasks, string scratch)
    {
        using var temporary = TaskFolder.Create();
        await using var content = File.Create(temporary.File("archive"));
        await client.SaveArtifactAsync(id, archive, content, context.Interrupted);
        content.Position = 0;
        await using var tar = new TarReader(content);
        while (await tar.GetNextEntryAsync(copyData: false, context.Interrupted) is { } entry)
        {
            if (entry.Name.Split('/', 2) is not [var prefix, var path] || !tasks.TryGetValue(prefix, out var task))
                continue;
            var file = await AddAsync(task, path, entry.DataStream ?? Stream.Null, scratch);
            if (entry.Mode.HasFlag(UnixFileMode.UserExecute) && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(file, File.GetUnixFileMode(file) | UnixFileMode.UserExecute);
        }
    }

    private async Task<string> AddAsync(string task, string path, Stream content, string scratch)
    {
        if (FileGlob.Fault($"{task}/{path}") is not null || FileGlob.Fault(path) is not null
            || (OperatingSystem.IsWindows() && path.AsSpan().ContainsAny('\\', ':')))
            throw new InvalidDataException($"'{Shown.Text(path)}' is no path within the folder.");
        var file = Path.Combine(scratch, $"{_files.Count}");
        await using var target = File.Create(file);
        await content.CopyToAsync(target, context.Interrupted);
        _files.Add((task, path, file));
        return file;
    }
}
