namespace Pipeline.Streams;

/// <summary>The part of an input partition's log that earlier generations have read.</summary>
/// <param name="Last">Its last event.</param>
/// <param name="Counted">Up to this event, the results that the generation does not compute again have all events.</param>
/// <param name="IsCorrection">Whether it is read only for the sake of late events, so that the counters have it already.</param>
internal sealed record Reread(long Last, long Counted, bool IsCorrection);
