using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Tracks the columns that no event of a partition has had. A misspelt name would otherwise be null without a word.</summary>
internal sealed class EmptyColumns
{
    private readonly List<EventColumn> _columns;
    private bool _hasEvents;

    public EmptyColumns(StreamSpec spec, EventBatch batch, PartitionState state)
    {
        _hasEvents = state.EmptyColumns is not null;
        var names = state.EmptyColumns ?? spec.Columns.Select(column => column.Name).Concat(spec.Properties.Select(column => column.Key))
            .Where(name => name is not (Retractions.Gone or Retractions.ChangedAt or ChangingSources.DeletedField));
        _columns = [.. batch.Columns.IntersectBy(names, column => column.Name)];
    }

    /// <summary>Their names; null before the first event.</summary>
    public IReadOnlyList<string>? Names => _hasEvents ? _columns.ConvertAll(column => column.Name) : null;

    /// <summary>A warning for each column that is empty in all partitions of its source.</summary>
    public static IEnumerable<string> Warnings(StreamDefinition stream, IReadOnlyDictionary<StreamPlace, PartitionState> states) =>
        from state in states
        where state.Value.EmptyColumns is not null
        group state.Value.EmptyColumns!.AsEnumerable() by HubPartition.Of(state.Key.Partition).Source into source
        from column in source.Aggregate(Enumerable.Intersect)
        select $"No event of '{stream.Hubs[source.Key]}' has had a value for the column '{column}'. Check its name or path.";

    /// <summary>Looks at the events that the batch has now.</summary>
    public void Update(EventBatch batch)
    {
        _hasEvents |= batch.Count > 0;
        _columns.RemoveAll(column => column.HasValue());
    }
}
