namespace Pipeline.Embedded.Durable;

/// <summary>What the task hub must know of an app's work to share the slots fairly.</summary>
internal interface ITaskClassifier
{
    /// <summary>The job that an orchestration is; null if it is none, and so counts for its parent.</summary>
    JobShare? ShareOf(string instanceId, string? input);

    /// <summary>An activity's class, and what it reserves.</summary>
    (TaskClass Class, Resources Needs) Classify(string activity, string? input);
}
