using System.Formats.Tar;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The rows of a job whose commit has failed, as an archive of Parquet files that is made while it is sent.</summary>
internal sealed class UncommittedRows(IObjectStore store, JobRun run, List<TaskResult> results) : IActionResult
{
    public const string Archive = "rows.tar";

    public IEnumerable<ArchivedTask> Tasks => results.Select(result =>
        new ArchivedTask(result.Task, HasFailed: false, result.Exit.Code, $"{Archive}/{TaskArchive.FolderOf(result.Task)}"));

    /// <summary>Null unless the job has failed after its tasks had succeeded.</summary>
    public static async Task<UncommittedRows?> FindAsync(IObjectStore store, JobView job, CancellationToken ct)
    {
        if (job.Status != JobStatus.Failed || await store.FindRunAsync(job.Id, ct) is not { } run) return null;
        var results = await store.FindAsync<List<TaskResult>>(run.FinalResults(), ct) ?? [];
        return results.FindAll(result => result is { Staged.Count: > 0, Fallback: null }) is [_, ..] some ? new(store, run, some) : null;
    }

    public async Task ExecuteResultAsync(ActionContext context)
    {
        var (response, ct) = (context.HttpContext.Response, context.HttpContext.RequestAborted);
        response.ContentType = "application/octet-stream";
        await using var tar = new TarWriter(response.Body, leaveOpen: true);
        foreach (var (task, file) in results.SelectMany(result => result.Staged.Select(file => (result.Task, file))))
        {
            var blob = await store.FindAsync(JobFiles.Container, run.Staged() + file.Name, ct)
                ?? throw new ObjectNotFoundException(JobFiles.Container, run.Staged() + file.Name);
            var extension = file.Path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)
                ? "" : DatasetFolders.Extension;
            await using var content = new ObjectStream(store, blob);
            var name = $"{TaskArchive.FolderOf(task)}/{file.Path}{extension}";
            await tar.WriteEntryAsync(new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = content }, ct);
        }
    }
}
