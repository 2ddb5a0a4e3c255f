using System.Text.Json.Serialization;

namespace Pipeline.Grid.Scheduling;

/// <summary>The outcome of a task on its host.</summary>
/// <param name="ResultId">The result.</param>
/// <param name="Success">Whether the task produced a result file.</param>
/// <param name="Error">The error, if it did not.</param>
/// <param name="CpuSeconds">CPU time used.</param>
/// <param name="ElapsedSeconds">Elapsed time.</param>
/// <param name="ClaimedCredit">Not used: credit follows the CPU time.</param>
/// <param name="ResultSha256">SHA-256 of the uploaded file, in lower-case hexadecimal.</param>
/// <param name="ResultBytes">Size of the uploaded file in bytes.</param>
public sealed record ResultReport(
    string ResultId,
    bool Success,
    string? Error,
    double CpuSeconds,
    double ElapsedSeconds,
    double ClaimedCredit,
    string? ResultSha256,
    long ResultBytes)
{
    /// <summary>The result itself, instead of an upload, if it is within <c>maxInlineResultBytes</c> of the work response.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Content { get; init; }
}
