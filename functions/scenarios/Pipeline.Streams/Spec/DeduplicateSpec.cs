namespace Pipeline.Streams;

/// <summary>
/// How events that their senders repeat are recognised: such an event has the key of one that was kept, and a time less than <paramref name="Within"/> away from
/// it. Events without a value in any of the columns are all different.
/// </summary>
/// <param name="By">The columns that tell events apart.</param>
/// <param name="Within">For how long of event time an event is remembered; <see cref="TimeSpan.MaxValue"/> for ever.</param>
internal sealed record DeduplicateSpec(IReadOnlyList<string> By, TimeSpan Within);
