using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Stores the outputs of the tasks of one activity.</summary>
internal sealed class OutputCollector(IObjectStore store, DatasetOutput dataset, JobRun run, CommandPlan plan) : IAsyncDisposable
{
    private readonly string _id = Guid.NewGuid().ToString("n")[..12];
    private readonly TaskArchive _returned = new(store, run);
    private readonly TaskArchive _fallback = new(store, run);
    private readonly ColumnAgreement _agreement = new(store, run);
    private KnownColumns? _columns;

    private CommandSpec Spec => plan.Spec;

    /// <summary>Adds the outputs of a task that has succeeded. If they are not valid, it has failed after all.</summary>
    public async Task<TaskResult> CollectAsync(TaskResult result, WorkingFolder folder, string? stdout, CancellationToken ct)
    {
        // The hosts of a gang are one task, and its outputs may come from any of them.
        var task = Spec.Gang is null ? result.Task : 0;
        List<string> artifacts;
        try
        {
            result = result with { Missing = [.. Spec.NamedOutputs.Where(glob => folder.FindWritten(plan.Fill(glob, task)).Count == 0)] };
            if (Spec.Gang is null && result.Missing.Intersect(Spec.RequiredArtifacts).FirstOrDefault() is { } required)
                throw new InvalidDataException($"The program did not write the required output '{plan.Fill(required, task)}'.");
            if (Spec.InPlace)
                return result;
            result = result with { Reads = ReadSet.Record(plan, folder) };
            var globs = Spec.NamedOutputs.Select(glob => plan.Fill(glob, task)).Append(stdout).OfType<string>();
            artifacts = [.. globs.SelectMany(folder.FindOutputs).Distinct()];
            if (Spec.Output is { } output)
                result = result with { Staged = await StageAsync(result.Task, output, plan.Fill(output.Files, task), folder, ct) };
        }
        catch (Exception e) when (e is InvalidDataException or DamagedFileException or CorruptParquetException
            or InvalidObjectNameException)
        {
            return result with { Exit = result.Exit with { Error = e.Message } };
        }
        if (Spec.Output?.Model is not null)
            result = result with { Fallback = (await ArchiveAsync(_fallback, result, folder, [], withChanges: true, ct)).Archive };
        return await ArchiveAsync(_returned, result, folder, artifacts, Spec.ReturnChanges, ct);
    }

    /// <summary>Adds all that a failed task has changed in its folder.</summary>
    public async Task<TaskResult> CollectFailedAsync(TaskResult result, WorkingFolder folder, CancellationToken ct) =>
        Spec.InPlace ? result : await ArchiveAsync(_returned, result, folder, [], withChanges: true, ct);

    /// <inheritdoc cref="TaskArchive.SaveAsync"/>
    public async Task SaveAsync(CancellationToken ct)
    {
        await _returned.SaveAsync(ct);
        await _fallback.SaveAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _returned.DisposeAsync();
        await _fallback.DisposeAsync();
    }

    private async Task<TaskResult> ArchiveAsync(
        TaskArchive archive, TaskResult result, WorkingFolder folder, List<string> artifacts, bool withChanges, CancellationToken ct)
    {
        var others = folder.Changed.Except(artifacts).ToList();
        var changes = others.FindAll(path => withChanges && CanTravel(folder, path) && !IsCacheOfEveryTask(path));
        var left = others.Except(changes).Except(result.Staged.Select(file => file.Path)).Where(path => !path.EndsWith('/')).ToList();
        return result with
        {
            Archive = await archive.AddAsync(result.Task, folder, artifacts, changes, withChanges ? [.. folder.Deleted] : [], ct),
            Files = artifacts.Count + changes.Count(path => !path.EndsWith('/')),
            LeftBehind = [.. left.Take(NameList.MaxNames)],
            LeftBehindCount = left.Count,
        };
    }

    // Each task would come back with a folder for its copy.
    private bool IsCacheOfEveryTask(string path) => plan.Tasks.Count > 1 && path.Split('/').Contains("__pycache__");

    private static bool CanTravel(WorkingFolder folder, string path) => folder.After[path] switch
    {
        { IsLink: true } when OperatingSystem.IsWindows() => false,
        { IsLink: true } => new FileInfo(folder.File(path)).LinkTarget is { } target && LocalFiles.IsInnerLink(path, target),
        { IsFile: true } => LocalFiles.IsReadable(folder.File(path)),
        var other => other.IsFolder,
    };

    private async Task<List<StagedFile>> StageAsync(int task, OutputSpec output, string glob, WorkingFolder folder, CancellationToken ct)
    {
        var staged = new List<StagedFile>();
        foreach (var path in folder.FindOutputs(glob).Where(path => new FileInfo(folder.File(path)).Length > 0))
        {
            using var scratch = TaskFolder.Create();
            var file = folder.File(path);
            var isEmpty = false;
            if (output.Dataset is not null)
            {
                _columns ??= plan.OutputColumns is { } planned ? new KnownColumns(planned) : await dataset.ColumnsAsync(output, ct);
                if (await DatasetOutput.ToParquetAsync(file, path, _columns, scratch, ct) is not { } rows)
                    continue;
                if (output.SameColumns)
                    await _agreement.CheckAsync(task, rows.Footer, ct);
                (file, isEmpty) = (rows.File, rows.Footer.Rows == 0);
            }
            var name = $"{CommandFiles.Number(task)}-{_id}-{staged.Count}.{(output.Dataset is null ? "onnx" : "parquet")}";
            await using var content = LocalFiles.OpenRead(file);
            await store.WriteAsync(JobFiles.Container, run.Staged() + name, content, WriteCondition.None, ct);
            staged.Add(new StagedFile(path, name) { IsEmpty = isEmpty });
        }
        return staged;
    }
}
