using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>What a part of a job's result holds.</summary>
/// <param name="File">Its file in the container <c>results</c>; null where none of its units has rows.</param>
/// <param name="Rows">Rows.</param>
/// <param name="Bytes">Bytes.</param>
/// <param name="Columns">The columns; null where there is no file.</param>
/// <param name="Failures">A list of the units that were given up, in the container <c>results</c>; null where none was.</param>
/// <param name="Error">Why it could not be made.</param>
/// <param name="Reason">Why results of such a unit failed, in a host's words; null where none has said.</param>
public sealed record PartReport(
    string? File, long Rows, long Bytes, IReadOnlyList<ResultColumn>? Columns, string? Failures = null, JobError? Error = null,
    string? Reason = null)
{
    /// <summary>The numbers of its units. Only the stored report has them, since version 1.5.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<int>? Units { get; init; }

    /// <summary>Where the rows of each valid unit come from. Only the stored report has it, and not that of version 1.5.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<Assimilation.Provenance>? Provenances { get; init; }

    /// <summary>The report without its long lists, for an orchestration.</summary>
    internal PartReport Summary() => this with { Units = null, Provenances = null };
}
