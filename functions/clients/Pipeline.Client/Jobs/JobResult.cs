using System.Text.Json;

namespace Pipeline.Jobs;

/// <summary>A job's result (<c>GET /api/jobs/{id}/result</c>).</summary>
/// <param name="Columns">The columns, in order.</param>
/// <param name="Rows">The first rows, each an array of JSON values in column order. Integers beyond 2^53 and decimals are JSON numbers with
/// full precision; dates and times are ISO 8601 strings; binary values are base64.</param>
/// <param name="RowCount">The total number of rows; more than <paramref name="Rows"/> contains if the result was truncated by
/// <c>top</c>.</param>
/// <param name="Files">The files that contain the full result, as <c>container/path</c>.</param>
/// <param name="ContinuationToken">The token for the next page; null on the last page.</param>
public sealed record JobResult(
    IReadOnlyList<ResultColumn> Columns,
    IReadOnlyList<JsonElement> Rows,
    long RowCount,
    IReadOnlyList<string> Files,
    string? ContinuationToken = null)
{
    /// <summary>The response header with a warning of a query, percent-encoded. It occurs once for each.</summary>
    internal const string WarningHeader = "Pipeline-Warning";

    /// <summary>
    /// For a query that ran without a job, what was guessed, skipped or changed in its files. For a grid job that has not completed, that
    /// its rows are incomplete. Otherwise null.
    /// </summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>True if a query was answered from the cache of results; otherwise null.</summary>
    public bool? Cached { get; init; }

    /// <summary>For a described statement, the SQL types of <c>$1</c>, <c>$2</c> and so on; null unless they were requested.</summary>
    public IReadOnlyList<string>? ParameterTypes { get; init; }
}

/// <summary>A column of a result.</summary>
/// <param name="Name">The column name.</param>
/// <param name="Type">The SQL type, for example <c>DECIMAL(18,2)</c>.</param>
public sealed record ResultColumn(string Name, string Type);
