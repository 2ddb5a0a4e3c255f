using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// A job's shared files on the local disk, for one task at a time. Each attempt gets a new folder with hard links to them.
/// </summary>
internal sealed class Workspace(CommandPlan plan, InputStager stager) : IDisposable
{
    private readonly TaskFolder _root = TaskFolder.Create();
    private readonly Dictionary<string, (long, DateTime)> _stamps = [];

    private string Shared => _root.File("shared");

    /// <summary>Creates the working folder of an attempt, with its inputs and the folders of its outputs.</summary>
    public async Task<WorkingFolder> CreateAsync(int task, CancellationToken ct)
    {
        // An earlier task may have written to a shared file through its link.
        var stale = plan.Shared.Where(file =>
            !_stamps.TryGetValue(file.Path, out var stamp) || stamp != LocalFiles.StampOf(Path.Combine(Shared, file.Path))).ToList();
        await stager.StageAsync(plan, stale, Shared, ct);
        stale.ForEach(file => _stamps[file.Path] = LocalFiles.StampOf(Path.Combine(Shared, file.Path)));

        var folder = _root.CreateChild();
        foreach (var file in plan.Shared)
        {
            var (source, target) = (Path.Combine(Shared, file.Path), folder.File(file.Path));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            if (Posix.Link(source, target) != 0)
                File.Copy(source, target);
        }
        var own = plan.Tasks[task].Files.Where(file => !_stamps.ContainsKey(file.Path)).ToList();
        await stager.StageAsync(plan, own, folder.Path, ct);

        var spec = plan.Spec;
        var outputs = spec.Artifacts.Append(spec.Output?.Files).OfType<string>().Select(glob => new FileGlob(glob).Folder);
        foreach (var path in outputs.Concat(plan.Columns.Keys.Select(table => $"tables/{table}")))
            Directory.CreateDirectory(folder.File(path));
        var inputs = own.ToDictionary(file => file.Path, file => LocalFiles.StampOf(folder.File(file.Path)));
        return new WorkingFolder(folder, path => inputs.TryGetValue(path, out var stamp) ? stamp : _stamps.GetValueOrDefault(path));
    }

    public void Dispose() => _root.Dispose();
}

/// <summary>The folder in which a program runs.</summary>
/// <param name="folder">The folder.</param>
/// <param name="stampOfInput">How an input was when it was staged; the default for other paths.</param>
internal sealed class WorkingFolder(TaskFolder folder, Func<string, (long, DateTime)> stampOfInput) : IDisposable
{
    public string Path => folder.Path;

    public string File(string path) => folder.File(path);

    /// <summary>The files that match and that the program has written.</summary>
    /// <exception cref="InvalidDataException">One is a link to elsewhere, which may be a file of the app.</exception>
    public List<string> FindOutputs(IEnumerable<string> globs)
    {
        List<string> files = [.. globs.SelectMany(glob => new FileGlob(glob).Find(Path)).Distinct()];
        files.RemoveAll(path => stampOfInput(path) == LocalFiles.StampOf(File(path)));
        var root = files.Count == 0 ? "" : $"{Posix.RealPath(Path)}/";
        return files.Find(path => Posix.RealPath(File(path))?.StartsWith(root, StringComparison.Ordinal) != true) is { } link
            ? throw new InvalidDataException($"The output '{link}' is a link that leads out of the working folder.")
            : files;
    }

    public void Dispose() => folder.Dispose();
}
