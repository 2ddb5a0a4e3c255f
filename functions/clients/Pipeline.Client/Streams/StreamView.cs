using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>A stream.</summary>
/// <param name="Name">The stream's name.</param>
/// <param name="Status">Whether the stream is running or paused.</param>
/// <param name="Generation">The generation, which identifies the current pass over the event log.</param>
/// <param name="Hub">The hub that it reads.</param>
/// <param name="CreatedAt">When the stream was created.</param>
/// <param name="UpdatedAt">When the stream was last updated.</param>
/// <param name="Columns">The columns of its result; null in a list.</param>
/// <param name="Plan">A human-readable execution plan; null in a list.</param>
/// <param name="Spec">The spec as submitted; null in a list.</param>
/// <param name="Change">How the submitted update affects the stream's windows and position; otherwise null.</param>
public sealed record StreamView(
    string Name, StreamStatus Status, int Generation, string Hub, DateTimeOffset CreatedAt, DateTimeOffset UpdatedAt,
    IReadOnlyList<Jobs.ResultColumn>? Columns = null, IReadOnlyList<string>? Plan = null, JsonElement? Spec = null, string? Change = null)
{
    /// <summary>Who created it, such as <c>user:anna</c>; null if that is unknown.</summary>
    public string? Owner { get; init; }

    /// <summary>What may go wrong with its plan, such as a state that grows without bound, and the remedy; null if nothing.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }
}
