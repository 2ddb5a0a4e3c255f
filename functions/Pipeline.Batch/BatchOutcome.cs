using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>What the final task tells its orchestration.</summary>
/// <param name="Report">Its figures.</param>
/// <param name="Columns">The columns of the result.</param>
/// <param name="Files">Paths of the result's files.</param>
/// <param name="Container">Their container; null for <c>results</c>.</param>
/// <param name="ModelVersion">The version of the model that scored the rows; null where none did.</param>
/// <param name="IsWrittenBefore">Whether earlier tasks wrote the result, so that its rows and bytes are in their figures.</param>
public sealed record BatchOutcome(
    TaskReport Report, IReadOnlyList<ResultColumn> Columns, IReadOnlyList<string> Files, string? Container = null, int? ModelVersion = null, bool IsWrittenBefore = false);
