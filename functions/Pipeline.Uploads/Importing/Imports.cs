using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Starts the jobs that import the files of a dataset that wait. The same files have one job, however often they are asked for.</summary>
public sealed class Imports(ImportReceipts receipts, JobService jobs, IObjectStore store)
{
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

        await NoteStartAsync(files, cancellationToken);
        return id;
    }

    /// <summary>Has a job started by the inbox: activities know no task hub.</summary>
    /// <returns>Whether any file waits.</returns>
    internal async Task<bool> RequestAsync(string dataset, CancellationToken cancellationToken)
    {
        var files = await receipts.FindAsync(dataset, cancellationToken, alsoStarted: false);
        if (files.Count == 0) return false;
        var id = IdOf(dataset, files);
        await store.WriteAsync(JobFiles.Container, $"inbox/{id}.json", new MemoryStream(ImportJobKind.Spec(id, dataset, replace: false)), WriteCondition.None, cancellationToken);
        await NoteStartAsync(files, cancellationToken);
        return true;
    }

    private static string IdOf(string dataset, IReadOnlyList<(ObjectInfo File, WaitingFile Note)> files) =>
        $"import-{Fingerprint.Of([dataset, .. files.Select(f => $"{f.File.Path} {f.File.ETag}")])}";

    // Once the job is sure to start: whoever fails before asks for the same job again.
    private async Task NoteStartAsync(IReadOnlyList<(ObjectInfo File, WaitingFile Note)> files, CancellationToken cancellationToken)
    {
        foreach (var (file, _) in files) await receipts.NoteStartAsync(file, cancellationToken);
    }
}
