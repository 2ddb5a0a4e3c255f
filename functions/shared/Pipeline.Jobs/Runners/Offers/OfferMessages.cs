namespace Pipeline.Jobs;

/// <summary>The call of an activity that a runner is to execute.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Id">Identifies the call. A repeated turn of the orchestration derives the same id.</param>
/// <param name="InstanceId">The orchestration that waits for the result.</param>
/// <param name="Activity">The activity.</param>
/// <param name="Input">The activity's input, as JSON.</param>
/// <param name="Labels">The labels that a runner needs.</param>
public sealed record OfferedTask(string JobId, string Id, string InstanceId, string Activity, string Input, IReadOnlyList<string> Labels)
{
    /// <summary>Whether the task is for the members of the cluster, and not for pools.</summary>
    public bool IsForMembers { get; init; }

    /// <summary>The version of the orchestration. An older member leaves the task to others.</summary>
    public string Version { get; init; } = "";

    /// <summary>Counts the orchestration's offers.</summary>
    public int Number { get; init; }

    /// <summary>The job's priority among those of its owner.</summary>
    public int Priority { get; init; }

    /// <summary>The cores that the task reserves.</summary>
    public int Cpus { get; init; }

    /// <summary>The bytes of memory that the task reserves.</summary>
    public long Memory { get; init; }

    /// <summary>Whether only a runner on Linux can run the task.</summary>
    public bool NeedsLinux { get; init; }

    /// <summary>When the offer is withdrawn, unless a runner has taken it.</summary>
    public DateTime? Deadline { get; init; }

    /// <summary>The label of the one runner that may take the task; null if any may.</summary>
    internal string? Runner => Labels.FirstOrDefault(label => label.StartsWith('@'));

    internal Resources Needs => new(Cpus, Memory);
}

/// <summary>How far an offer is.</summary>
public enum OfferState
{
    /// <summary>It waits for a runner.</summary>
    Open,

    /// <summary>A runner has its lease.</summary>
    Taken,

    /// <summary>It has a result or an error.</summary>
    Ended,

    /// <summary>It was withdrawn while no runner had it.</summary>
    Withdrawn,

    /// <summary>It is not stored. Unless its result arrives first, it is made again.</summary>
    Missing,
}

/// <summary>What an orchestration learns of an offer. It holds no output of a program, as the task hub follows no data policy.</summary>
/// <param name="Id">The offer.</param>
/// <param name="State">How far it is.</param>
/// <param name="Result">The activity's result, as JSON.</param>
/// <param name="Error">Why the job cannot continue.</param>
public sealed record OfferUpdate(string Id, OfferState State, string? Result = null, JobError? Error = null)
{
    /// <summary>The external event that carries an update.</summary>
    internal const string Event = "Offer";
}

/// <summary>The offers that an orchestration waits for.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Ids">The offers.</param>
/// <param name="Withdraws">Whether those that no runner has are no longer wanted.</param>
public sealed record OfferCheck(string JobId, IReadOnlyList<string> Ids, bool Withdraws);
