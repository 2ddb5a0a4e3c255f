namespace Pipeline.Jobs;

/// <summary>How often a model's input had one kind of unusual value in the scored rows, and in its training rows.</summary>
public sealed class ColumnDrift
{
    /// <summary>The column or expression, or <c>(prediction)</c>; empty for the kind <c>invalid</c>.</summary>
    public required string Column { get; init; }

    /// <summary><c>missing</c>, <c>unseen</c>, <c>out-of-range</c>, <c>extreme</c>, <c>distribution</c> or <c>invalid</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>The number of scored rows with such a value.</summary>
    public long Rows { get; init; }

    /// <summary>Their share of the scored rows, from 0 to 1.</summary>
    public double Share { get; init; }

    /// <summary>The share of such values in the training rows.</summary>
    public double TrainingShare { get; init; }

    /// <summary>A message if the difference exceeds the tolerance; otherwise null.</summary>
    public string? Warning { get; init; }
}
