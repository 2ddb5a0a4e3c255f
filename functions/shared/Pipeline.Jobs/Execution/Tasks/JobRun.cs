using System.Text;
using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Names one run of a job. A job that is started anew runs in another folder, so that it cannot mistake old files for its own.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run.</param>
/// <param name="StartedAt">When the run began, told to its first task alone: see <see cref="JobCancellation.ForgetAsync"/>.</param>
public sealed record JobRun(string JobId, string Run, DateTime? StartedAt = null)
{
    /// <summary>For the tasks that plan and end a run: see <see cref="OrchestrationInput.Restarts"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Restarts { get; init; }

    /// <summary>The transaction that the job is a statement of; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobTransaction? Transaction { get; init; }

    /// <summary>The folder, in the container of jobs, of what the run keeps between its tasks.</summary>
    internal string Folder => JobFiles.Work(JobId, Run);

    /// <summary>The job's transaction, for one of its tasks; null for none.</summary>
    internal OpenTransaction? OpenTransaction() =>
        (Transaction ?? JobTransaction.OfReleasedJob(JobId)) is { } own ? Storage.OpenTransaction.ForJob(JobId, own) : null;
}

/// <summary>Names the last run of a job in a blob, so that what it leaves is found without looking through all that the job keeps.</summary>
internal static class LastRun
{
    /// <summary>Notes a run, at its beginning.</summary>
    public static async Task NoteAsync(IObjectStore store, string jobId, string run, CancellationToken cancellationToken)
    {
        DataFlow.EnterJob(jobId);
        await store.WriteAsync(JobFiles.Container, JobFiles.LastRun(jobId), new MemoryStream(Encoding.UTF8.GetBytes(run)), WriteCondition.None, cancellationToken);
    }

    /// <summary>The last run; null where none has begun, or nothing of it is kept.</summary>
    public static async Task<string?> FindAsync(IObjectStore store, string jobId, CancellationToken cancellationToken) =>
        await store.TryReadAllAsync(JobFiles.Container, JobFiles.LastRun(jobId), cancellationToken) is { } run ? Encoding.UTF8.GetString(run) : null;
}
