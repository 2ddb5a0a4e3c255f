using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>What the final task tells its orchestration.</summary>
/// <param name="Report">Its figures.</param>
/// <param name="Columns">The columns of the result; none if they are passed by reference.</param>
/// <param name="Files">Paths of the result's files; at most the first 100.</param>
/// <param name="Container">Their container; null for <c>results</c>.</param>
/// <param name="ModelVersion">The version of the model that scored the rows; null where none did.</param>
/// <param name="IsWrittenBefore">Whether earlier tasks wrote the result, so that its rows and bytes are in their figures.</param>
public sealed record BatchOutcome(
    TaskReport Report, IReadOnlyList<ResultColumn> Columns, IReadOnlyList<string> Files, string? Container = null,
    int? ModelVersion = null, bool IsWrittenBefore = false)
{
    /// <summary>How many paths a job's output lists.</summary>
    internal const int MaxFiles = 100;

    /// <summary>The number of files; null in histories where <see cref="Files"/> lists all of them.</summary>
    public int? FileCount { get; init; }

    /// <inheritdoc cref="JobOutput.Drift"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<ColumnDrift>? Drift { get; init; }

    /// <inheritdoc cref="JobOutput.VersionsRead"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyDictionary<string, long>? VersionsRead { get; init; }

    /// <summary>What a statement did; null for a query.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal StatementEffect? Effect { get; init; }

    /// <summary>Whether the job has committed, but storage failed afterwards. A statement then has no result.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsUnfinished { get; init; }
}
