using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A shuffle object is not there as its task wrote it. The task can write it again.</summary>
internal sealed class LostShuffleException : StorageException
{
    public LostShuffleException(BatchTaskRef task, string how, Exception? innerException = null)
        : base($"The shuffle output of task {task}, '{BatchFiles.Shuffle(task)}' in container '{JobFiles.Container}', is {how}.", innerException)
    {
        Task = task;
        IsTransient = true;
    }

    /// <summary>The task that wrote it.</summary>
    public BatchTaskRef Task { get; }
}
