using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A table that a statement can write to straight from a local file, with no copy in the container of results.</summary>
internal interface ISmallWriteTarget
{
    /// <summary>The bytes that the statement reads, and that it may have to write again.</summary>
    long BytesOf(BatchPlan plan);

    /// <summary>Writes the data files to the table's folder, from a local file with the query's result.</summary>
    Task<FileChanges> WriteFilesAsync(BatchPublisher publisher, SmallWrite write, string rows, CancellationToken ct);

    /// <summary>Commits them. It may run twice.</summary>
    Task<SmallCommit> CommitFilesAsync(
        BatchPublisher publisher, BatchPlan plan, JobRun run, RelationCatalog resolved, CancellationToken ct);
}

/// <summary>One attempt at a small write.</summary>
/// <param name="Plan">The plan.</param>
/// <param name="Run">The job.</param>
/// <param name="Files">Stores its data files.</param>
/// <param name="Resolved">The job's catalog.</param>
/// <param name="UsesCache">Whether the plan was just made with that, so that its files may be read from the cache.</param>
internal sealed record SmallWrite(BatchPlan Plan, JobRun Run, AttemptFiles Files, RelationCatalog Resolved, bool UsesCache)
{
    /// <summary>The name of a data file, which no stage or final task of the run gives.</summary>
    public string NameOf(int index) => BatchFiles.Name(Run, BatchFiles.FirstOfSmallWrite + index);
}

/// <summary>What a plan records of the files that were written while it was made. Storing the plan decides that these count.</summary>
/// <param name="Changes">The files.</param>
/// <param name="Report">The metrics and warnings of their query.</param>
internal sealed record WrittenRows(FileChanges Changes, TaskReport Report);

/// <summary>The outcome of a small write's commit.</summary>
/// <param name="Summary">The values of the statement's result, as SQL.</param>
/// <param name="Notifies">Whether the table's subscribers are to be notified.</param>
internal sealed record SmallCommit(string[] Summary, bool Notifies);

/// <summary>What the attempt that has stored a plan knows for its commit, which no other attempt can have made yet.</summary>
/// <param name="Resolved">Has the target, as of the moment when the plan was stored.</param>
/// <param name="Marker">The target's <c>_SUCCESS</c> at that moment; null for none.</param>
internal sealed record FirstAttempt(RelationCatalog Resolved, ObjectInfo? Marker)
{
    /// <summary>The rows of its query, which its caller disposes; null if it has not run one.</summary>
    public AttemptResult? Result { get; init; }
}
