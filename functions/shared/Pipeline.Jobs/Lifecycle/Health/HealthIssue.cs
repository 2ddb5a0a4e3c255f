using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>How far a table's rows can be trusted, from best to worst.</summary>
internal enum HealthState
{
    Fresh,

    /// <summary>It lacks changes of its sources, or misses its freshness target.</summary>
    Stale,

    /// <summary>Rows are missing or doubtful, in it or in a source.</summary>
    Degraded,

    /// <summary>The subscription or the scheduled load that writes it has failed.</summary>
    Failed,
}

/// <summary>A kind of <see cref="HealthIssue"/>.</summary>
/// <param name="State">What it makes of its table.</param>
/// <param name="Effect">What the rows may be.</param>
/// <param name="Predicate">Describes a table with it, without any name or value.</param>
internal sealed record HealthCause(HealthState State, string Effect, string Predicate)
{
    public static readonly HealthCause UnloadedFiles = new(HealthState.Degraded, "missing", "has copied files that are not loaded");
    public static readonly HealthCause Quarantine = new(HealthState.Degraded, "missing", "has rows that a check has set aside");
    public static readonly HealthCause DefectiveFiles = new(HealthState.Degraded, "wrong", "has incomplete or duplicate files");
    public static readonly HealthCause FailedCheck = new(HealthState.Degraded, "wrong", "does not pass a check");
    public static readonly HealthCause DistrustedHosts = new(HealthState.Degraded, "wrong", "has rows from caught or banned hosts");
    public static readonly HealthCause WaitingFiles = new(HealthState.Stale, "missing", "has copied files that wait to be loaded");
    public static readonly HealthCause Behind = new(HealthState.Stale, "out of date", "is behind its sources");
    public static readonly HealthCause MissedTarget = new(HealthState.Stale, "out of date", "misses its freshness target");
    public static readonly HealthCause Unreadable = new(HealthState.Stale, "out of date", "cannot be checked");
    public static readonly HealthCause FailedSubscription = new(HealthState.Failed, "out of date", "has a subscription that has failed");
    public static readonly HealthCause FailedLoad = new(HealthState.Failed, "missing", "has a scheduled load that has failed");
}

/// <summary>One reason not to trust the rows of a table, or of what is made from it.</summary>
/// <param name="Table">The table that has it.</param>
/// <param name="Cause">Its kind.</param>
/// <param name="Detail">What is wrong and what to do, for those who may read that table. It names no other table.</param>
internal sealed record HealthIssue(string Table, HealthCause Cause, string Detail)
{
    /// <summary>What each warning starts with.</summary>
    public const string WarningStart = "Rows may be ";

    /// <summary>Whether it sums up the files in its table's folder that cannot be loaded, whose periods may be known.</summary>
    [JsonIgnore]
    public bool IsOfRejectedFiles { get; init; }

    /// <summary>The state of a table with some issues of its own and of its sources. The failure of a source only makes it stale.</summary>
    public static HealthState StateOf(string table, IEnumerable<HealthIssue> issues) => issues
        .Select(issue => issue.Cause.State == HealthState.Failed && issue.Table != table ? HealthState.Stale : issue.Cause.State)
        .DefaultIfEmpty().Max();

    /// <summary>Its warning. Without details, that tells nothing about its table.</summary>
    public string ToWarning(bool hasDetails) => $"{WarningStart}{Cause.Effect}: "
        + (hasDetails ? Detail : $"a source {Cause.Predicate}. 'pipeline datasets' shows the details to its readers.");
}
