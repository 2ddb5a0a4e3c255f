namespace Pipeline.Jobs;

/// <summary>The queue of a task hub in this process. Only the local host registers it.</summary>
internal interface ITaskQueue
{
    /// <summary>Returns a job with a note on what it waits for, if its tasks wait and none runs.</summary>
    JobView Explain(JobView job);
}
