namespace Pipeline.Storage;

/// <summary>Names a dataset, and the moment of it that is meant.</summary>
/// <param name="Name">The dataset.</param>
/// <param name="Number">One of its versions; null where none is named.</param>
/// <param name="AsOf">A time: the version that was the latest then; null where none is named.</param>
public sealed record DatasetVersion(string Name, long? Number = null, DateTimeOffset? AsOf = null)
{
    /// <summary>For an incremental read, the name of its position; empty for the job's name. Null reads all rows.</summary>
    internal string? Checkpoint { get; init; }

    /// <summary>For an incremental read in a workflow's step, identifies the workflow; otherwise empty.</summary>
    internal string Workflow { get; init; } = "";

    /// <summary>Whether it is not simply the latest.</summary>
    internal bool IsPast => Number is not null || AsOf is not null;
}
