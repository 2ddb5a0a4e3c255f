using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Starts the jobs that import the files of a dataset that wait. The same files have one job, however often they are asked for.</summary>
public sealed class Imports(ImportReceipts receipts, JobService jobs, IObjectStore store)
{
    private const string BatchPrefix = "import-copied-";

    // How long a note may precede its job.
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Starts a job.</summary>
    /// <param name="client">The task hub.</param>
    /// <param name="dataset">The dataset.</param>
    /// <param name="replace">Whether the files take the place of all that it has.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The job's id; null where no file waits.</returns>
    public async Task<string?> StartAsync(DurableTaskClient client, string dataset, bool replace, CancellationToken cancellationToken)
    {
        var files = await receipts.FindAsync(dataset, cancellationToken);
        if (files.Count == 0) return null;
        var id = IdOf(dataset, files);
        try
        {
            await jobs.SubmitAsync(client, ImportJobKind.Spec(id, dataset, replace), id, cancellationToken);
        }
        catch (ConflictException)
        {
            // The same files have a job already.
        }

        // Once the job is sure to start: whoever fails before asks for the same job again.
        foreach (var (file, _) in files) await receipts.NoteStartAsync(file, id, cancellationToken);
        return id;
    }

    /// <summary>
    /// Assigns the copied files that are ready to a new batch, whose job the inbox starts: activities have no task hub. A file's note
    /// names its batch, so that only one job reads it.
    /// </summary>
    /// <returns>Whether any batch is on its way.</returns>
    internal async Task<bool> RequestAsync(ArrivalFolder folder, CancellationToken ct)
    {
        var batch = $"{BatchPrefix}{Guid.NewGuid():n}";
        var ready = folder.Ready.Where(file => !DatasetFolders.IsDataFile(file.Path)).ToList();
        var assigned = await Concurrent.SelectAsync(ready, file => AssignAsync(folder, file, batch, ct), ct);
        var batches = folder.Importing.Select(one => one.Note.Job).Where(IsBatch).ToHashSet();
        if (assigned.Contains(true)) batches.Add(batch);
        foreach (var id in batches) await EnsureSpecAsync(folder.Dataset, id!, ct);
        return batches.Count > 0;
    }

    /// <summary>Finds the files whose job has ended without them. After a failure they are listed, and otherwise wait again.</summary>
    internal async Task RecoverAsync(DurableTaskClient client, ArrivalFolder folder, CancellationToken ct)
    {
        foreach (var files in folder.Importing.GroupBy(one => one.Note.Job, one => one.File))
        {
            var id = IsBatch(files.Key) ? InboxFunctions.JobIdOf(await EnsureSpecAsync(folder.Dataset, files.Key!, ct)) : files.Key;
            var job = id is null ? null : await jobs.FindAsync(client, id, ct);
            var noted = files.Max(file => folder.Objects[ImportReceipts.WaitingPathOf(file.Path)].LastModified);
            if (job is { Status: JobStatus.Failed or JobStatus.Canceled })
            {
                var failure = $"Its import job {job.Id} {(job.Error is { } error ? $"failed: {error.Message}" : "was cancelled.")}";
                await ChangeAsync(files, note => note with { Failure = failure });
            }
            else if (job is null ? folder.Now - noted > s_startTimeout : job.Status == JobStatus.Completed)
            {
                await ChangeAsync(files, note => note with { Started = null, Job = null, Failure = null });
            }
        }

        Task ChangeAsync(IGrouping<string?, ObjectInfo> files, Func<WaitingFile, WaitingFile> change) => Concurrent.ForEachAsync(
            files, file => receipts.TryChangeAsync(file.Path, note => note.Job == files.Key ? change(note) : null, ct), ct);
    }

    // One request is enough for a note that has not changed since the inspection.
    private async Task<bool> AssignAsync(ArrivalFolder folder, ObjectInfo file, string batch, CancellationToken ct)
    {
        var stored = folder.Objects.GetValueOrDefault(ImportReceipts.WaitingPathOf(file.Path));
        if (folder.Notes.GetValueOrDefault(file.Path) is { } note
            && await receipts.TryWriteAsync(file.Path, note.StartedBy(batch, file), stored!.ETag, ct))
            return true;
        return await receipts.NoteAsync(file.Path, ct) && await receipts.NoteStartAsync(file, batch, ct);
    }

    private static bool IsBatch(string? job) => job?.StartsWith(BatchPrefix, StringComparison.Ordinal) == true;

    private static string IdOf(string dataset, IReadOnlyList<(ObjectInfo File, WaitingFile Note)> files) =>
        $"import-{Fingerprint.Of([dataset, .. files.Select(f => $"{f.File.Path} {f.File.ETag}")])}";

    // Each version of a spec in the inbox is a job, so it is written once.
    private async Task<ObjectInfo> EnsureSpecAsync(string dataset, string batch, CancellationToken ct)
    {
        var path = $"{InboxFunctions.Folder}{batch}.json";
        if (await store.FindAsync(JobFiles.Container, path, ct) is { } stored) return stored;
        try
        {
            using var spec = new MemoryStream(ImportJobKind.SpecOfBatch(dataset, batch));
            return await store.WriteAsync(JobFiles.Container, path, spec, WriteCondition.IfAbsent, ct);
        }
        catch (ConditionFailedException)
        {
            return await EnsureSpecAsync(dataset, batch, ct);
        }
    }
}
