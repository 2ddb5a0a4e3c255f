namespace Pipeline.Streams;

/// <summary>A state was written for another plan of its query, so it cannot continue.</summary>
internal sealed class StateLayoutException(string message) : Exception(message), IConflict;

/// <summary>
/// The columns and the partitioning of a generation's state, as each checkpoint records them. A planner that lays the same spec out in
/// another way need not imitate this one: the difference is noticed, and the stream is replayed.
/// </summary>
/// <param name="SpecVersion">The <see cref="StreamDefinition.SpecVersion"/> that was planned.</param>
/// <param name="Columns">The columns of the state.</param>
/// <param name="PartitionKeys">What decides a row's partition of the shuffle.</param>
internal sealed record StoredLayout(int SpecVersion, IReadOnlyList<string> Columns, IReadOnlyList<string> PartitionKeys)
{
    public const string Mismatch = "The checkpoint was written for another plan of the query. Rewind the stream to 'earliest'.";

    // Version 1.5 would drop what a checkpoint says of changelogs, and then count rows twice. This key makes it reject the checkpoint.
    private const string OfChangelogs = "(changelogs)";

    public static StoredLayout Of(ActiveStream stream)
    {
        var query = stream.Query;
        // The types in a reference table may be widened while the stream runs.
        var columns = (query.State?.StateColumns ?? []).Select(c => query.References.Count > 0 ? c.Name : $"{c.Name} {c.Type}");
        var by = query.Shuffle(stream.Spec.PartitionKey);
        var keys = by == ShuffleBy.Keys ? query.State!.Partitioning.Select(key => key.State.Name) : [$"({by})"];
        var ofEvents = query.Sources.Select((_, source) => query.HistoryKeys(source)).SelectMany(own => own);
        string[] fence = stream.Compiled.View is not null || stream.Compiled.ReadsViews ? [OfChangelogs] : [];
        return new StoredLayout(stream.Definition.SpecVersion, [.. columns], [.. keys, .. ofEvents, .. fence]);
    }

    /// <summary>Checks a state against the current plan. Whoever changed the spec has compared the plans of its two versions.</summary>
    /// <exception cref="StateLayoutException">They differ.</exception>
    public static void EnsureContinues(ActiveStream stream, PartitionState state)
    {
        var planned = stream.Layout;
        var differs = state.Layout is { } stored && stored.SpecVersion == planned.SpecVersion
            && !(stored.Columns.SequenceEqual(planned.Columns) && stored.Keys().SequenceEqual(planned.Keys()));
        if (differs || (stream.Compiled.IsShuffled && stream.Definition.ShufflePartitions == 0))
            throw new StateLayoutException(Mismatch);
    }

    private IEnumerable<string> Keys() => PartitionKeys.Where(key => key != OfChangelogs);
}
