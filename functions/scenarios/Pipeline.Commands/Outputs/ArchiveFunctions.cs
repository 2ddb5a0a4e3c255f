using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Returns the files of command jobs, however they have ended.</summary>
public sealed class ArchiveFunctions(JobService jobs, IObjectStore store)
{
    /// <summary>Lists the tar files with what a command job's tasks have written, also if it has failed or was cancelled.</summary>
    [Function("ListJobArchives")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(JobArchives))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/archives")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var job = await jobs.GetAsync(client, id, CommandSpec.Kind, cancellationToken);
        if (await store.FindRunAsync(id, cancellationToken) is not { } run)
            return Responses.Ok(new JobArchives([], [], null, IsStopping: false));
        // In this order: a task stores its result before it removes its marker.
        var isStopping = job.Status == JobStatus.Canceled
            && await store.ListAsync(JobFiles.Container, run.Running(), cancellationToken).AnyAsync(cancellationToken);
        var results = await ReadResultsAsync(run, cancellationToken);
        var tasks = results.Select(result => new ArchivedTask(result.Task, result.Exit.Error is not null, result.Exit.Code,
            job.Status == JobStatus.Completed ? result.Archive : result.Fallback ?? result.Archive));
        tasks = tasks.Concat((await UncommittedRows.FindAsync(store, job, cancellationToken))?.Tasks ?? []);
        var leftCount = results.Sum(result => (long)result.LeftBehindCount);
        var left = leftCount == 0 ? null : NameList.Format([.. results.SelectMany(result => result.LeftBehind).Distinct()], leftCount);
        var checkpoint = await ListCheckpointAsync(run, cancellationToken);
        return Responses.Ok(new JobArchives([.. tasks], [.. checkpoint.Select(NameOfSnapshot)], left, isStopping));
    }

    /// <summary>Returns a tar file of a command job.</summary>
    [Function("GetJobArchive")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Export)]
    [Answers(200, "application/octet-stream")]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/archives/{file}")] HttpRequest request,
        string id,
        string file,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var job = await jobs.GetAsync(client, id, CommandSpec.Kind, cancellationToken);
        if (file == UncommittedRows.Archive && await UncommittedRows.FindAsync(store, job, cancellationToken) is { } rows)
            return rows;
        var blob = await FindAsync(id, file, cancellationToken) ?? throw new NotFoundException($"Job '{id}' has no archive '{file}'.");
        return new FileStreamResult(await store.OpenReadAsync(blob.Container, blob.Path, cancellationToken), "application/octet-stream");
    }

    private static string NameOfSnapshot(string path) => $"checkpoint-{CommandPlan.Hash(path)}.tar";

    private async Task<ObjectInfo?> FindAsync(string id, string file, CancellationToken ct)
    {
        if (!ObjectName.IsSegment(file) || await store.FindRunAsync(id, ct) is not { } run)
            return null;
        if (await store.FindAsync(JobFiles.Results, run.Archives() + file, ct) is { } archive)
            return archive;
        var snapshot = (await ListCheckpointAsync(run, ct)).Find(path => NameOfSnapshot(path) == file);
        return snapshot is null ? null : await store.FindAsync(JobFiles.Container, snapshot, ct);
    }

    private async Task<List<string>> ListCheckpointAsync(JobRun run, CancellationToken ct) =>
        [.. ((await Checkpoint.FindLatestAsync(store, run, ct))?.Layers ?? []).SelectMany(layer => layer.Reverse()).OfType<string>()];

    private async Task<List<TaskResult>> ReadResultsAsync(JobRun run, CancellationToken ct) =>
        await store.FindAsync<List<TaskResult>>(run.FinalResults(), ct) ?? await TaskResult.ReadAllAsync(store, run.Results(), ct);
}

/// <summary>The files of a command job.</summary>
/// <param name="Tasks">The tasks, or the hosts of a gang, that have ended; after a failed commit, again with their rows.</param>
/// <param name="Checkpoint">The tar files of an unfinished gang's last checkpoint, in the order in which to extract them.</param>
/// <param name="LeftBehind">Names some files that were written but not stored; absent if there are none.</param>
/// <param name="IsStopping">Whether tasks of a cancelled job have yet to store their files.</param>
internal sealed record JobArchives(
    IReadOnlyList<ArchivedTask> Tasks, IReadOnlyList<string> Checkpoint, string? LeftBehind, bool IsStopping);

/// <summary>The files of a task.</summary>
/// <param name="Task">Its number.</param>
/// <param name="HasFailed">Whether it has failed. Its files are then all that it has changed in its folder.</param>
/// <param name="ExitCode">The program's exit code; absent if it was stopped.</param>
/// <param name="Archive">The tar file and the task's folder in it, as NAME.tar/FOLDER; absent if it has no files.</param>
internal sealed record ArchivedTask(int Task, bool HasFailed, int? ExitCode, string? Archive);
