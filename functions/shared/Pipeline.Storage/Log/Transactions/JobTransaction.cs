using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The transaction that a job is a statement of. It is in the job's input, and in that of each of its tasks.</summary>
/// <param name="Id">The transaction.</param>
/// <param name="Stages">Whether the job's commits are staged; otherwise it only reads those of earlier statements.</param>
internal sealed partial record JobTransaction(string Id, bool Stages)
{
    /// <summary>That of a job of version 1.4, which had it at the end of its id; null for other jobs.</summary>
    public static JobTransaction? OfReleasedJob(string jobId) => ReleasedSuffix().Match(jobId) is { Success: true, Groups: var groups }
        ? new(groups["id"].Value, Stages: groups["mode"].Value == "w") : null;

    [GeneratedRegex("(?:^[0-9]{8}-[0-9]{6}-[0-9a-z]{8}|--statement[0-9]+)-t(?<mode>[wr])(?<id>[0-9a-f]{16})$")]
    private static partial Regex ReleasedSuffix();
}
