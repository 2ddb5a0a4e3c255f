namespace Pipeline.Streams;

/// <summary>What became of a batch of events.</summary>
/// <param name="Duplicates">Events that were dropped because they came before.</param>
/// <param name="Refused">Events over which the query failed; they changed nothing.</param>
/// <param name="Late">The places in the batch of events whose session had been closed; they changed nothing.</param>
internal sealed record ApplyOutcome(int Duplicates, IReadOnlyList<RefusedEvent> Refused, IReadOnlyList<int> Late);
