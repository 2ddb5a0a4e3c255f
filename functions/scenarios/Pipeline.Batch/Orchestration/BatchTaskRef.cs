using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Names a task of a batch job; the task itself stands in the plan.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run of the job: one that is restarted plans and works anew.</param>
/// <param name="Stage">The number of the stage.</param>
/// <param name="Level">0 for a task of the stage itself; from 1 on, the level of a merge of its states.</param>
/// <param name="Index">The number of the task in its stage or level.</param>
/// <param name="StageName">What people call the stage or level, for instance <c>scan 1 merge 2</c>.</param>
public sealed record BatchTaskRef(string JobId, string Run, int Stage, int Level, int Index, string StageName)
{
    internal JobRun JobRun => new(JobId, Run) { Transaction = Transaction };

    /// <summary>The transaction that the job is a statement of; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal JobTransaction? Transaction { get; init; }

    /// <summary>
    /// Whether it starts without a request for the output of an earlier attempt. That is rare, and <see cref="OvertakenTask"/> finds it.
    /// </summary>
    internal bool SkipsLookup { get; init; }

    /// <summary>Whether it reports its stage's <see cref="StageBundles"/>, and decides them if no other task has.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsProbe { get; init; }

    /// <summary>Whether it is a task of its stage's <see cref="RelayLayout"/>; for a layout, whether those have ended.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsRelay { get; init; }

    /// <inheritdoc cref="BatchShapeStage.ReadsOutline"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool ReadsOutline { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"{StageName}/{Index}";
}
