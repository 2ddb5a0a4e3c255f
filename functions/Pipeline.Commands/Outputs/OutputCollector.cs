using System.Formats.Tar;
using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Stores the outputs of the tasks of one activity. Their artifacts share one tar file.</summary>
internal sealed class OutputCollector(IObjectStore store, DatasetOutput dataset, JobRun run, CommandSpec spec) : IAsyncDisposable
{
    private readonly string _id = Guid.NewGuid().ToString("n")[..12];
    private readonly Lazy<TaskFolder> _folder = new(TaskFolder.Create);
    private KnownColumns? _columns;
    private TarWriter? _tar;
    private string? _archive;

    /// <summary>Adds the outputs of a task that has succeeded. If they are not valid, it has failed after all.</summary>
    public async Task<TaskResult> CollectAsync(TaskResult result, WorkingFolder folder, string? stdout, CancellationToken ct)
    {
        List<string> artifacts;
        try
        {
            artifacts = folder.FindOutputs(spec.Artifacts);
            if (stdout is not null && !artifacts.Contains(stdout))
                artifacts.AddRange(folder.FindOutputs([stdout]));
            if (spec.Output is { } output)
                result = result with { Staged = await StageAsync(result.Task, output, folder, ct) };
        }
        catch (Exception e) when (e is InvalidDataException or DamagedFileException or CorruptParquetException
            or InvalidObjectNameException)
        {
            return result with { Exit = result.Exit with { Error = e.Message } };
        }
        if (artifacts.Count == 0)
            return result;

        _archive ??= $"{CommandFiles.Number(result.Task)}-{_id}.tar";
        _tar ??= new TarWriter(File.Create(_folder.Value.File(_archive)));
        var prefix = string.Create(CultureInfo.InvariantCulture, $"task-{result.Task}");
        foreach (var path in artifacts)
        {
            await using var content = LocalFiles.OpenRead(folder.File(path));
            var entry = new GnuTarEntry(TarEntryType.RegularFile, $"{prefix}/{path}") { DataStream = content };
            if (!OperatingSystem.IsWindows())
                entry.Mode |= File.GetUnixFileMode(folder.File(path)) & UnixFileMode.UserExecute;
            await _tar.WriteEntryAsync(entry, ct);
        }
        return result with { Files = artifacts.Count, Archive = $"{_archive}/{prefix}" };
    }

    /// <summary>Stores the tar file. Call it before storing the results that name it.</summary>
    public async Task SaveAsync(CancellationToken ct)
    {
        if (_tar is null)
            return;
        await _tar.DisposeAsync();
        await using var content = File.OpenRead(_folder.Value.File(_archive!));
        await store.WriteAsync(JobFiles.Results, run.Archives() + _archive, content, WriteCondition.None, ct);
    }

    public async ValueTask DisposeAsync()
    {
        if (_tar is not null)
            await _tar.DisposeAsync();
        if (_folder.IsValueCreated)
            _folder.Value.Dispose();
    }

    private async Task<List<StagedFile>> StageAsync(int task, OutputSpec output, WorkingFolder folder, CancellationToken ct)
    {
        var staged = new List<StagedFile>();
        foreach (var path in folder.FindOutputs([output.Files]).Where(path => new FileInfo(folder.File(path)).Length > 0))
        {
            using var scratch = TaskFolder.Create();
            var file = folder.File(path);
            if (output.Dataset is not null)
                file = await DatasetOutput.ToParquetAsync(file, path, _columns ??= await dataset.ColumnsAsync(output, ct), scratch, ct);
            var name = $"{CommandFiles.Number(task)}-{_id}-{staged.Count}.{(output.Dataset is null ? "onnx" : "parquet")}";
            await using var content = LocalFiles.OpenRead(file);
            await store.WriteAsync(JobFiles.Container, run.Staged() + name, content, WriteCondition.None, ct);
            staged.Add(new StagedFile(path, name));
        }
        return staged;
    }
}
