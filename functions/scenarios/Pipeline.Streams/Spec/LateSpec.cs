namespace Pipeline.Streams;

/// <summary>What becomes of late events.</summary>
/// <param name="Allowed">How long after its end a window is emitted again to all sinks.</param>
/// <param name="Dataset">The dataset that takes the events that are later than that; null for none.</param>
internal sealed record LateSpec(TimeSpan Allowed, string? Dataset)
{
    /// <summary>Late events correct the result, or are reported.</summary>
    public static LateSpec Default { get; } = new(TimeSpan.Zero, null);

    /// <summary>Whether the spec says to drop later events.</summary>
    internal bool Drops { get; init; }

    /// <summary>Whether the result must have every event, however late.</summary>
    internal bool Corrects => !Drops && Dataset is null;
}
