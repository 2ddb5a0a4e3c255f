using System.Text.Json.Serialization;

namespace Pipeline.Grid.Wire;

/// <summary>Work for a host.</summary>
/// <param name="Assignments">The tasks; empty if none are available.</param>
/// <param name="RetryAfterSeconds">When to ask again.</param>
/// <param name="ServerTime">The server's time, which deadlines refer to.</param>
internal sealed record WorkAnswer(IReadOnlyList<SignedAssignment> Assignments, double RetryAfterSeconds, DateTimeOffset ServerTime)
{
    /// <summary>The size up to which a report may contain its result; 0 if all results must be uploaded.</summary>
    public int MaxInlineResultBytes { get; init; }

    /// <summary>Why the host gets no work, for its volunteer to read; null if there is nothing to say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }
}
