using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A staged job's folder on the local disk, for one task at a time. Before each, what the last one changed is undone.</summary>
internal sealed class Workspace(CommandPlan plan, InputStager stager) : IDisposable
{
    private readonly TaskFolder _root = TaskFolder.Create();
    private readonly HashSet<string> _shared =
        [.. plan.Shared.SelectMany(file => LocalFiles.Ancestors(file.Path).Select(folder => $"{folder}/").Append(file.Path))];

    private TaskFolder? _folder;
    private WorkingFolder? _last;

    private WorkspacePaths Paths => field ??= new WorkspacePaths(plan, new NameProbe(_root.File("names")));

    /// <summary>Prepares the working folder of an attempt, with its inputs and the folders of its outputs.</summary>
    /// <param name="task">The task.</param>
    /// <param name="context">Has the folder if the job runs in place. That is left as it is.</param>
    /// <param name="ct">Cancels it.</param>
    public async Task<WorkingFolder> CreateAsync(int task, UserContext? context, CancellationToken ct)
    {
        if (context is not null)
            return WorkingFolder.InPlace(context.Folder, plan.Spec.NamedOutputs.Select(glob => plan.Fill(glob, task)));
        var outputFolders = OutputFoldersOf(task);
        Paths.Check(task, outputFolders.Concat(StdoutOf(task)));
        var intact = _last is null ? null : TryReset(_last);
        _last = null;
        if (intact is null || _folder is null)
        {
            _folder?.Dispose();
            _folder = _root.CreateChild();
        }
        var own = plan.Tasks[task].Files.Where(file => !_shared.Contains(file.Path));
        await stager.StageAsync(plan, [.. plan.Shared.Where(file => intact?.Contains(file.Path) != true), .. own], _folder.Path, ct);

        foreach (var path in outputFolders)
            Directory.CreateDirectory(_folder.File(path));
        return _last = new WorkingFolder(_folder.Path, FileStatus.Scan(_folder.Path));
    }

    public void Dispose()
    {
        _folder?.Dispose();
        _root.Dispose();
    }

    private List<string> OutputFoldersOf(int task)
    {
        var outputs = plan.Spec.Artifacts.Append(plan.Spec.Output?.Files).OfType<string>().Select(glob => plan.Fill(glob, task))
            .Where(glob => FileGlob.Fault(glob) is null).Select(glob => new FileGlob(glob).Folder);
        return [.. outputs, .. plan.Columns.Keys.Select(table => $"tables/{table}")];
    }

    private string[] StdoutOf(int task) =>
        plan.Spec.Stdout is { } template && plan.Fill(template, task) is var path && FileGlob.Fault(path) is null
            ? [FileGlob.Normalize(path)]
            : [];

    // Returns the shared paths that are as they were staged; null if it takes a new folder.
    private HashSet<string>? TryReset(WorkingFolder last)
    {
        var intact = new HashSet<string>();
        try
        {
            // A folder comes after its entries.
            foreach (var (path, status) in last.After.OrderByDescending(entry => entry.Key, StringComparer.Ordinal))
            {
                if (status == default)
                    return null;
                if (_shared.Contains(path) && !last.IsChanged(path))
                    intact.Add(path);
                else if (status.IsFolder)
                    Directory.Delete(last.File(path));
                else
                    PortableFile.Delete(last.File(path));
            }
            foreach (var path in intact.Where(path => last.After[path].IsFile && last.WasAccessed(path)))
                ReadSet.MarkUnread(last.File(path));
            return FileStatus.Read(last.Path).IsFolder ? intact : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
