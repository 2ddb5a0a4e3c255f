using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A spec that was found sound, and what was made of it.</summary>
/// <param name="Spec">The spec.</param>
/// <param name="Query">Its query.</param>
/// <param name="Scorer">What scores its rows; null where nothing does.</param>
/// <param name="Sinks">Its sinks, in the spec's order.</param>
/// <param name="LateSink">What takes its late events; null without a side output.</param>
internal sealed record CompiledStream(StreamSpec Spec, StreamQuery Query, IRowScorer? Scorer, IReadOnlyList<IStreamSink> Sinks, IStreamSink? LateSink) : IAsyncDisposable
{
    /// <summary>The columns of what goes to the sinks: the query's, and those of the model.</summary>
    public IReadOnlyList<ColumnSchema> Result { get; } = Scorer is null ? Query.Result : [.. Query.Result, .. Scorer.Columns];

    /// <summary>The model's version that it works with; null where it has none.</summary>
    public ModelPin? Model => Scorer is null ? null : new ModelPin(Spec.Score!.Model, Scorer.Version, Scorer.Fingerprint);

    /// <summary>Whether events that belong together may come through any partition, so that they must be brought together: repeated ones, or those of a join.</summary>
    public bool GathersEvents { get; init; } = !Spec.Rules.HasViewWatermark
        && ((Spec.Deduplicate is not null && Spec.PartitionKey.Count == 0) || Query.GathersEvents(Spec.PartitionKey));

    /// <summary>Whether groups, or events, are brought together through the shuffle.</summary>
    public bool IsShuffled => GathersEvents
        || (Query.IsWindowed && !Spec.Rules.HasViewWatermark && !ReadsViewsTogether && Query.NeedsShuffle(Spec.PartitionKey));

    /// <summary>
    /// Whether one partition reads all inputs, which are views, at the same positions of their sources. A query that an earlier version
    /// stored keeps a partition for each view.
    /// </summary>
    public bool ReadsViewsTogether { get; } = !Spec.Rules.HasEarlierSemantics && Spec.Sources.All(source => ViewHub.Is(source.Hub));

    /// <summary>Whether one of its inputs is a live view.</summary>
    public bool ReadsViews { get; } = Spec.Sources.Any(source => ViewHub.Is(source.Hub));

    /// <summary>The live view that the stream writes, with its first sink; null if the stream is that of a sink or a spec.</summary>
    public string? View => Spec.DefinedBy?.Name is { } name && Sinks is [{ Dataset: var table }, ..] && table == name ? name : null;

    /// <summary>Whether an output may well replace earlier rows that only the table of its first sink knows.</summary>
    public bool ChangesOnlyInTable =>
        !Query.IsTotal && (Sinks is [UpsertSink, ..] || (Query.IsWindowed && Spec.Late.Allowed > TimeSpan.Zero));

    /// <summary>
    /// Whether the query, or a bound of its state, depends on the times of a source's events. A table's rows have them as their versions.
    /// </summary>
    public bool NeedsTime(StreamSpec source) => Query is { HasHistory: true } or { IsWindowed: true, IsTotal: false }
        || Spec.State.Ttl is not null || source.Deduplicate?.Within < TimeSpan.MaxValue || source.Rules.HasDeletes
        || Query.State?.Table is not null;

    /// <summary>Whether an event can come too late for it.</summary>
    public bool HasLateness => Query is { HasHistory: true } or { IsWindowed: true, IsTotal: false };

    /// <summary>Whether all of its output may wait for the commit interval of datasets.</summary>
    public bool WritesOnlyDatasets => Sinks.Count > 0 && Sinks.All(sink => sink is DatasetSink or UpsertSink);

    /// <summary>
    /// Whether it is a view of running totals without a key. Each output rewrites all of its rows, so they are few, and one partition
    /// merges them.
    /// </summary>
    public bool IsSmallView => Spec.DefinedBy is not null && !GathersEvents && Sinks is [DatasetSink]
        && Query is { IsTotal: true, HasHistory: false, State.Table: null };

    /// <summary>The positions of the sinks that cannot replace a row, such as hubs, webhooks and alerts.</summary>
    public IReadOnlyList<int> AppendOnlySinks =>
        [.. Sinks.Index().Where(sink => sink.Item is AlertSink or { Dataset: null, Key: null }).Select(sink => sink.Index)];

    /// <summary>The keys of its sinks, as positions in the result.</summary>
    public IReadOnlyList<IReadOnlyList<int>> SinkKeys =>
        [.. Sinks.Where(sink => sink.Key is { Count: > 0 }).Select(sink => TotalsChanges.PositionsOf(sink.Key!, Result))];

    /// <summary>A stream, as logs and rules call it.</summary>
    public static string OwnerOf(string name) => $"stream {name}";

    /// <summary>Whether some of its data has a policy.</summary>
    public bool IsConfidential { get; init; }

    /// <summary>What decodes the events of sources that have a schema registry.</summary>
    public ISchemaRegistries? Registries { get; init; }

    /// <summary>The events of one of its sources as JSON, if the source has a schema registry; otherwise the same.</summary>
    public ValueTask<IReadOnlyList<StreamEvent>> DecodeAsync(
        StreamSpec source, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken) =>
        source.Registry is { } registry ? Registries!.DecodeAsync(registry, events, cancellationToken) : new(events);

    /// <summary>What the stream reads and writes, for the rules about data.</summary>
    public DataUse Use(string name)
    {
        IReadOnlyList<IStreamSink> all = LateSink is null ? Sinks : [.. Sinks, LateSink];
        var use = new DataUse(
            OwnerOf(name),
            [
                .. Spec.Tables.Select(table => DataUse.Dataset(table.Value)).Union(Spec.Sources.Select(one => ViewHub.SubjectOf(one.Hub))),
                .. Spec.Score is { } score ? [DataUse.Model(score.Model)] : Array.Empty<string>(),
            ],
            [.. all.Select(sink => sink.Dataset).OfType<string>().Select(DataUse.Dataset).Concat(all.SelectMany(sink => sink.Hubs).Select(DataUse.Hub)).Distinct(StringComparer.Ordinal)])
        {
            IsConfidential = IsConfidential,
            Action = "STREAM",
            LeavesBy = [.. all.Select(sink => sink.LeavesBy).OfType<string>().Distinct(StringComparer.Ordinal)],
        };
        return DefinedBy.AddTo(use, Spec.DefinedBy);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Scorer?.Dispose();
        foreach (var sink in Sinks)
            await sink.DisposeAsync();
        if (LateSink is not null)
            await LateSink.DisposeAsync();
    }
}
