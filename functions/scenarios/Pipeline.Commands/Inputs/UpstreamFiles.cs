using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The files that earlier jobs have returned, such as the steps before one in a workflow.</summary>
internal sealed class UpstreamFiles(IObjectStore store, JobPlans plans)
{
    private readonly Dictionary<string, InputFile> _files = [];
    private readonly HashSet<string> _inputs = [];
    private readonly Dictionary<string, FileGlob> _outputs = [];
    private readonly List<string> _overwritten = [];

    public IReadOnlyCollection<InputFile> Files => _files.Values;

    /// <summary>The datasets and models from which they were made.</summary>
    public HashSet<string> Sources { get; } = [];

    /// <inheritdoc cref="CommandPlan.ResultSources"/>
    public HashSet<DataSource> ResultSources { get; } = [];

    /// <exception cref="SpecException">The job has not completed, or was deleted.</exception>
    public async Task AddAsync(string job, CancellationToken ct)
    {
        if (await store.FindRunAsync(job, ct) is not { } run || await store.FindAsync(JobFiles.Container, run.Output(), ct) is null)
            throw new SpecException("/filesFrom", $"There is no completed command job '{job}'. Run it again.");
        var plan = await plans.ReadAsync<CommandPlan>(run, ct);
        var inputs = plan.Shared.Concat(plan.Tasks.SelectMany(task => task.Files)).Select(file => file.Path).ToHashSet();
        var results = await store.FindAsync<List<TaskResult>>(run.FinalResults(), ct) ?? [];
        var files = await TaskArchive.ListAsync(store, run, results.Where(result => result.Exit.Error is null), ct);
        var collide = files.DistinctBy(entry => entry.File.Path).Count() < files.Count;
        foreach (var (task, file) in files)
        {
            var path = collide ? $"{TaskArchive.FolderOf(task)}/{file.Path}" : file.Path;
            if (_files.ContainsKey(path) && !inputs.Contains(path))
                _overwritten.Add(path);
            _files[path] = file with { Path = path };
        }
        _inputs.UnionWith(inputs);
        Sources.UnionWith(plan.Sources ?? []);
        ResultSources.UnionWith(plan.ResultSources ?? []);
        foreach (var glob in plan.Spec.NamedOutputs.Append(plan.Spec.Stdout).OfType<string>().Select(plan.Widen))
            _outputs[glob] = new FileGlob(glob);
    }

    /// <summary>Returns these files and the local ones, without those that an earlier run of the same steps may have left.</summary>
    public FileIndex Overlay(IEnumerable<InputFile> local, CommandSpec spec, List<string> warnings)
    {
        var inputs = spec.SharedFiles.Select(FileGlob.Normalize).Except(_outputs.Keys).Concat(_inputs).ToHashSet();
        var isStale = local.Where(file => !_files.ContainsKey(file.Path))
            .ToLookup(file => !file.IsFolder && !inputs.Contains(file.Path) && _outputs.Values.Any(glob => glob.IsMatch(file.Path)));
        if (isStale[true].Select(file => file.Path).ToList() is { Count: > 0 } stale)
            warnings.Add($"Local files are not used where they match the outputs of an earlier step: {NameList.Format(stale)}.");
        if (_overwritten.Count > 0)
            warnings.Add($"Several earlier steps have written {NameList.Format(_overwritten)}. The last one's files are used.");
        return new FileIndex(_files.Values.Concat(isStale[false]));
    }
}
